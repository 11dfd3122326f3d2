import { LRUCache } from 'lru-cache';
import type { Clock } from '../../core/clock.ts';

/** Slack accepts a response_url for 30 min and up to 5 times. We use each URL for one answer. */
const LIFETIME_MS = 30 * 60_000;
/** Above this number, the oldest URLs are forgotten. Their answers are then sent with chat.postEphemeral. */
const REMEMBERED_MAX = 2000;

/**
 * The response URLs of the interactions that this process has received. The URLs are secrets, so they are never logged
 * or stored.
 */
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

/**
 * Returns a payload's response_url if it leads to Slack, and otherwise an empty string. A forged URL must not make the
 * bot post elsewhere.
 */
export function slackUrl(url: unknown, apiUrl: string): string {
  if (typeof url !== 'string' || !URL.canParse(url)) return '';
  const [given, api] = [new URL(url), new URL(apiUrl)];
  const isBelow = given.protocol === 'https:' && given.hostname.endsWith(`.${api.hostname}`);
  return given.origin === api.origin || isBelow ? url : '';
}
