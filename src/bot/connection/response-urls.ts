import { LRUCache } from 'lru-cache';
import type { Clock } from '../../core/clock.ts';

/** Slack accepts a response_url for 30 min and up to 5 times. We use each URL for one answer. */
const LIFETIME_MS = 30 * 60_000;
/** Above it the oldest are forgotten: the answer then goes by chat.postEphemeral. */
const REMEMBERED_MAX = 2000;

/** Where an interaction can be answered, kept in the process that received it. They are secrets: never logged or stored. */
export interface ResponseUrls {
  remember(key: string, responseUrl: string): void;
  take(key: string): string | undefined;
}

/** An empty store, which forgets a URL when Slack does. */
export function createResponseUrls(clock: Clock): ResponseUrls {
  const perf = { now: () => clock.nowMs() };
  const known = new LRUCache<string, string>({ max: REMEMBERED_MAX, ttl: LIFETIME_MS, ttlResolution: 0, perf });
  return {
    remember: (key, responseUrl) => void known.set(key, responseUrl),
    take(key) {
      const responseUrl = known.get(key);
      known.delete(key);
      return responseUrl;
    },
  };
}

/** A payload's response_url if it leads to Slack, else empty: a forged one must not make the bot post elsewhere. */
export function slackUrl(url: unknown, apiUrl: string): string {
  if (typeof url !== 'string' || !URL.canParse(url)) return '';
  const [given, api] = [new URL(url), new URL(apiUrl)];
  const isBelow = given.protocol === 'https:' && given.hostname.endsWith(`.${api.hostname}`);
  return given.origin === api.origin || isBelow ? url : '';
}
