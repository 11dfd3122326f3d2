import { inspect } from 'node:util';
import { type Logger, LogLevel } from '@slack/bolt';
import { WebClient, type WebClientOptions } from '@slack/web-api';
import type { Logger as Pino } from 'pino';
import { type Secret, createRedact } from '../../core/secret.ts';

/** No call to Slack takes longer than this. */
export const TIMEOUT_MS = 15_000;
/** The timeout of calls for which a person is waiting. */
export const INTERACTIVE_TIMEOUT_MS = 5000;

/** One client for each kind of call, with its own timeout and retries. */
export interface SlackClients {
  /** Modals and ephemeral answers: a person is waiting. */
  interactive: WebClient;
  /** Edits and reads, which are safe to repeat. */
  background: WebClient;
  /** Posts and uploads. The SDK must not retry them: if only the answer was lost, the message exists. */
  posting: WebClient;
}

export interface ClientParts {
  token: Secret;
  apiUrl: string;
  logger: Logger;
}

/**
 * All of them pass a 429 to the caller at once, whose rate limits then pause: the SDK would block the whole client
 * instead. Each has its own options object, since the SDK modifies it.
 */
export function createClients({ token, apiUrl, logger }: ClientParts): SlackClients {
  const client = (options: WebClientOptions) =>
    new WebClient(token.reveal(), { slackApiUrl: apiUrl, logger, rejectRateLimitedCalls: true, ...options });
  return {
    interactive: client({ retryConfig: { retries: 1, minTimeout: 200 }, timeout: INTERACTIVE_TIMEOUT_MS }),
    background: client({ retryConfig: { retries: 2, minTimeout: 500 }, timeout: TIMEOUT_MS }),
    posting: client({ retryConfig: { retries: 0 }, timeout: TIMEOUT_MS }),
  };
}

/** The SDK logs whole answers and URLs: these secrets in them are redacted. */
const SECRET_URLS = [
  /(https?:\/\/hooks\.slack\.com\/)\S+/g,
  /(\/(?:response|link)\/)[^\s"']+/g,
  /("?(?:trigger_id|response_url|ticket)"?[=:]\s*"?)[^\s"'&,}]+/g,
];

const redactTokens = createRedact();

function joinLogParts(parts: readonly unknown[]): string {
  const text = parts.map((part) => (typeof part === 'string' ? part : inspect(part, { depth: 3, breakLength: 200 })));
  const clean = redactTokens(text.join(' '));
  return SECRET_URLS.reduce((sentence, pattern) => sentence.replace(pattern, '$1[REDACTED]'), clean);
}

/** Passes Bolt's log to ours, without the SDK's debug lines: they contain whole payloads. */
export function boltLogger(logger: Pino): Logger {
  const child = logger.child({ part: 'slack' });
  return {
    debug: () => undefined,
    info: (...parts: unknown[]) => child.debug(joinLogParts(parts)),
    warn: (...parts: unknown[]) => child.warn(joinLogParts(parts)),
    error: (...parts: unknown[]) => child.error(joinLogParts(parts)),
    setLevel: () => undefined,
    getLevel: () => LogLevel.INFO,
    setName: () => undefined,
  };
}
