import * as z from 'zod';
import { HostError } from '../../core/errors.ts';
import { safeText } from '../../core/text.ts';
import type { ScriptEnd } from '../connection/exec-script.ts';
import { channelRefused, connectionLost, timedOut } from '../connection/host-errors.ts';
import { endingOfExit, endingOfSignal, endingOfTimeout, endingUnknown, type ScriptEnding } from '../protocol/result.ts';
import type { SshTarget } from '../protocol/target.ts';

/** Far more bytes than any disk holds, and still exact as a JavaScript number. */
const Count = z
  .string()
  .regex(/^\d{1,15}$/)
  .transform(Number);

/** A value that systemd reports when a unit ends, such as `exit-code`, `TERM` or `0`. */
const Word = z.string().regex(/^[A-Za-z0-9+-]{1,40}$/);

/** The answer line of follow.sh. `service`, `code`, `status`: systemd's SERVICE_RESULT, EXIT_CODE, EXIT_STATUS. */
export const FollowReply = z.object({
  state: z.enum(['absent', 'unsafe', 'prepared', 'running', 'done', 'lost', 'rebooted', 'unknown']),
  size: Count,
  offset: Count,
  length: Count,
  service: Word,
  code: Word,
  status: Word,
  /** `systemctl is-system-running` when the unit ended; `stopping` means that the host was shutting down. */
  system: Word,
});
export type FollowReply = z.infer<typeof FollowReply>;

/** Undefined if the words are not a valid answer. */
export function parseFollowReply(words: readonly string[]): FollowReply | undefined {
  const [state, size, offset, length, service, code, status, system] = words;
  const parsed = FollowReply.safeParse({ state, size, offset, length, service, code, status, system });
  return parsed.success && words.length === 8 ? parsed.data : undefined;
}

/** How the work ended. Only a successful service with exit code 0 is `ok`. */
export function endingOfReply(answer: FollowReply, target: SshTarget): ScriptEnding | 'running' {
  switch (answer.state) {
    case 'running':
      return 'running';
    case 'done':
      return endingOfResult(answer, target);
    case 'rebooted':
      return rebooted(target);
    case 'lost':
      return endingUnknown({
        code: 'KEYBUZZ_WORK_LOST',
        message: `The step on ${target.host} was killed.`,
        fix: `See the journal of ${target.host} for the cause, then resume.`,
      });
    case 'absent':
    case 'prepared':
      return endingUnknown({
        code: 'KEYBUZZ_WORK_NOT_STARTED',
        message: `The step did not start on ${target.host}.`,
        fix: 'Resume to start it.',
      });
    case 'unsafe':
    case 'unknown':
      return endingUnknown({
        code: 'KEYBUZZ_HOST_ANSWER_MISSING',
        message: reasonOfState(answer.state, target),
        fix: `Log in to ${target.host} and check /var/lib/keybuzz/runs and \`systemctl is-system-running\`.`,
      });
  }
}

function endingOfResult(answer: FollowReply, target: SshTarget): ScriptEnding {
  const { service, code, status, system } = answer;
  if (service === 'refused') {
    return failed('KEYBUZZ_WORK_NOT_STARTED', `The step was not started on ${target.host}.`, 'Resume to start it.');
  }
  if (service === 'timeout') return endingOfTimeout(undefined, target.host);
  const isExit = code === 'exited' && /^\d{1,3}$/.test(status);
  if (isExit && (service === 'success' || status !== '0')) return endingOfExit(Number(status), target.host);
  if (system === 'stopping') return rebooted(target);
  if (code === 'killed' || code === 'dumped') return endingOfSignal(`SIG${status}`, target.host);
  return failed(
    'KEYBUZZ_SCRIPT_KILLED',
    `systemd ended the step on ${target.host}: ${service} ${code} ${status}.`,
    `See the journal of ${target.host} for the cause, then resume.`,
  );
}

function failed(code: string, reason: string, fix: string): ScriptEnding {
  return { outcome: 'failed', exitCode: null, code, reason, fix };
}

function rebooted(target: SshTarget): ScriptEnding {
  return endingUnknown({
    code: 'KEYBUZZ_HOST_REBOOTED',
    message: `${target.host} rebooted during the step.`,
    fix: `Check ${target.host}, then resume. The preflight checks run again first.`,
  });
}

/** Why a control script gave no answer line. */
export function errorOfEnd(end: ScriptEnd, target: SshTarget): HostError {
  if (end.kind === 'not-started') return end.error;
  if (end.kind === 'cut') return connectionLost(target);
  if (end.kind === 'refused') return channelRefused(target, end.cause);
  if (end.kind === 'timeout') return timedOut(target);
  return new HostError(`${target.host} sent no valid response.`, {
    code: 'KEYBUZZ_HOST_ANSWER_MISSING',
    fix: 'Log in and check that bash, systemd and util-linux work, then resume.',
  });
}

/** Of an unexpected answer. */
const SHOWN_CHARACTERS_MAX = 100;

/** Explains an answer that gives no usable state of the work. */
export function reasonOfState(state: string, target: SshTarget): string {
  const reasons: Record<string, string> = {
    unsafe: `The permissions of /var/lib/keybuzz on ${target.host} were changed.`,
    unknown: `systemd on ${target.host} is not responding.`,
    busy: `Another step has been starting on ${target.host} for 20 s.`,
    'read-only': `The disk of ${target.host} is read-only.`,
    full: `The disk of ${target.host} is full.`,
    unwritable: `The disk of ${target.host} can't be written to.`,
    running: `The step is still running on ${target.host}.`,
  };
  const known = Object.hasOwn(reasons, state) ? reasons[state] : undefined;
  return known ?? `${target.host} sent an invalid response: ${safeText(state).slice(0, SHOWN_CHARACTERS_MAX)}.`;
}
