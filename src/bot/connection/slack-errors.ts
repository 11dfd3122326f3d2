import { WebAPIPlatformError, WebAPIRateLimitedError } from '@slack/web-api';
import * as z from 'zod';
import { ExternalError, RefusedError } from '../../core/errors.ts';

/**
 * How a call to Slack went wrong: Slack refused it (nothing happened), asked to wait (nothing happened), or we don't know
 * whether it happened (a timeout, a reset, an HTTP error).
 */
export type SlackErrorKind =
  { kind: 'refused'; code: string } | { kind: 'limited'; retryAfterMs: number } | { kind: 'unknown' };

const ErrorCode = z.string().regex(/^\w+$/);

/** Trouble on Slack's side. The last two mean that the workspace is being migrated to Enterprise Grid. */
const TEMPORARY: ReadonlySet<string> = new Set([
  'internal_error',
  'fatal_error',
  'service_unavailable',
  'request_timeout',
  'org_login_required',
  'team_added_to_org',
]);

/** Classifies an error. After `internal_error` and the like the call may still have worked. */
export function classifySlackError(error: unknown): SlackErrorKind {
  if (error instanceof WebAPIRateLimitedError) return { kind: 'limited', retryAfterMs: error.retryAfter * 1000 };
  if (error instanceof WebAPIPlatformError) {
    const { error: code } = error.data;
    if (code === 'ratelimited' || code === 'rate_limited') return { kind: 'limited', retryAfterMs: 1000 };
    // The SDK passes a body that isn't JSON, such as a proxy's error page, as the code.
    return TEMPORARY.has(code) || !ErrorCode.safeParse(code).success ? { kind: 'unknown' } : { kind: 'refused', code };
  }
  return { kind: 'unknown' };
}

/** Returns Slack's error code, such as `not_in_channel`, if the error is a refusal. Otherwise returns undefined. */
export function refusalCode(error: unknown): string | undefined {
  const failure = classifySlackError(error);
  return failure.kind === 'refused' ? failure.code : undefined;
}

/** The message is gone or can't be edited any more: a new one is needed. */
export const GONE: ReadonlySet<string> = new Set([
  'message_not_found',
  'edit_window_closed',
  'cant_update_message',
  'thread_not_found',
]);

/** Slack rejects the blocks: a bug in a view. */
export const INVALID_BLOCKS: ReadonlySet<string> = new Set([
  'invalid_blocks',
  'invalid_blocks_format',
  'msg_blocks_too_long',
  'msg_too_long',
  'too_many_attachments',
]);

/** Refusals that would be the same in any channel: of the message, of our token, of the whole workspace. */
const REFUSED_ANYWHERE: ReadonlySet<string> = new Set([
  ...INVALID_BLOCKS,
  'no_text',
  'invalid_arguments',
  'invalid_metadata_format',
  'invalid_metadata_schema',
  'metadata_too_large',
  'invalid_auth',
  'not_authed',
  'token_expired',
  'token_revoked',
  'account_inactive',
  'missing_scope',
  'accesslimited',
  'message_limit_exceeded',
]);

/** True when the message may get through elsewhere. Unknown codes count: Slack keeps adding ways to restrict a channel. */
export function isPlaceRefused(code: string): boolean {
  return !REFUSED_ANYWHERE.has(code) && !GONE.has(code);
}

/** The innermost message: the SDK and fetch wrap "getaddrinfo EAI_AGAIN slack.com" in "fetch failed". */
function describeCause(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return (error.cause instanceof Error && describeCause(error.cause)) || error.message;
}

/** For a call that failed or whose outcome is unknown: it is tried again. */
export function slackError(what: string, cause: unknown): ExternalError {
  return new ExternalError(`Slack did not ${what}: ${describeCause(cause)}.`, {
    code: 'KEYBUZZ_SLACK_UNAVAILABLE',
    fix: "KeyBuzz tries again. If that doesn't help, see status.slack.com and the bot's log.",
    cause,
  });
}

/** For a call that Slack refuses until somebody changes something there. */
export function slackRefusal(what: string, code: string): RefusedError {
  return new RefusedError(`Slack refuses to ${what}: ${code}.`, {
    code: 'KEYBUZZ_REPORT_REFUSED',
    fix: "Correct that in Slack. The report follows with the run's next event, or when the bot restarts.",
  });
}
