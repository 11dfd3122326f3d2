import { LRUCache } from 'lru-cache';
import type { Clock } from '../../core/clock.ts';
import type { SlackMessage } from '../views/slack-message.ts';

/** Slack's own bounds of a response_url are 30 min and 5 uses; we use each once. */
const LIFETIME_MS = 30 * 60_000;
/** Above it the oldest are forgotten: the answer then goes by chat.postEphemeral. */
const REMEMBERED_MAX = 2000;
const TIMEOUT_MS = 5000;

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

/** Posts an ephemeral message through a response_url. False when that failed: expired, used up, unreachable. */
export async function postToResponseUrl(
  responseUrl: string,
  message: SlackMessage & { thread_ts?: string },
): Promise<boolean> {
  try {
    const response = await fetch(responseUrl, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ ...message, response_type: 'ephemeral', replace_original: false }),
      signal: AbortSignal.timeout(TIMEOUT_MS),
      redirect: 'error',
    });
    await response.arrayBuffer();
    return response.ok;
  } catch {
    return false;
  }
}
