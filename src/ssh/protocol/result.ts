import type { ReadOutput } from './output.ts';

/** How a script ended. `unknown`: it may have succeeded, failed or still be running. */
export interface ScriptEnding {
  outcome: 'ok' | 'failed' | 'unknown';
  /** Null if it never started, was killed, or the outcome is unknown. */
  exitCode: number | null;
  /** `KEYBUZZ_...`; empty if ok. */
  code: string;
  /** A sentence; empty if ok. */
  reason: string;
  /** What to do next, a sentence; empty if ok. */
  fix: string;
}

/** Result of one script on one host. */
export interface ScriptResult extends ScriptEnding, ReadOutput {}

/** Exit codes with a fixed meaning. */
const EXITS: Record<number, { code: string; because: string; fix: string }> = {
  64: {
    code: 'KEYBUZZ_SCRIPT_USAGE',
    because: ' because of invalid arguments',
    fix: 'Something went wrong in KeyBuzz. Its log has the details.',
  },
  69: {
    code: 'KEYBUZZ_SCRIPT_MISSING',
    because: ' because something it needs is missing',
    fix: 'See its output for what is missing, install it, then try again.',
  },
  75: {
    code: 'KEYBUZZ_SCRIPT_BUSY',
    because: ' because something it needs is in use',
    fix: 'Wait until it is free, then try again.',
  },
  124: {
    code: 'KEYBUZZ_SCRIPT_TIMEOUT',
    because: ' because it timed out',
    fix: 'See its output for what it was waiting for, then try again.',
  },
};

const FAILED = { code: 'KEYBUZZ_SCRIPT_FAILED', because: '', fix: 'See its output for the cause, then try again.' };

const OK: ScriptEnding = { outcome: 'ok', exitCode: 0, code: '', reason: '', fix: '' };

/** What an exit code means in the script protocol. */
export function endingOfExit(exitCode: number, host: string): ScriptEnding {
  if (exitCode === 0) return OK;
  const { code, because, fix } = EXITS[exitCode] ?? FAILED;
  const reason = `The script on ${host} failed${because} (exit ${exitCode}).`;
  return { outcome: 'failed', exitCode, code, reason, fix };
}

/** The ending of a script that was killed. */
export function endingOfSignal(signal: string, host: string): ScriptEnding {
  return {
    outcome: 'failed',
    exitCode: null,
    code: 'KEYBUZZ_SCRIPT_KILLED',
    reason: `The script on ${host} was killed by ${signal}.`,
    fix: `See the journal of ${host} for the cause, such as a lack of memory, then try again.`,
  };
}

/** The ending of a script that its host stopped at the time limit. */
export function endingOfTimeout(seconds: number | undefined, host: string): ScriptEnding {
  const limit = seconds === undefined ? '' : ` after ${seconds} s`;
  return { ...endingOfExit(124, host), reason: `The script on ${host} timed out${limit}.` };
}

/** An unknown outcome, explained by this error. */
export function endingUnknown(why: { code: string; message: string; fix: string }): ScriptEnding {
  return { outcome: 'unknown', exitCode: null, code: why.code, reason: why.message, fix: why.fix };
}

/** The caller's signal was aborted. */
export const ABORTED: ScriptEnding = endingUnknown({
  code: 'KEYBUZZ_SSH_ABORTED',
  message: 'KeyBuzz stopped waiting for the script.',
  fix: 'Try again.',
});

/** Combines ending and output. The facts `reason` and `fix` of a failed script override those of its exit code. */
export function toScriptResult(ending: ScriptEnding, output: ReadOutput): ScriptResult {
  const result = { ...ending, ...output };
  if (ending.outcome !== 'failed') return result;
  const facts = output.lines.filter((line) => line.kind === 'fact');
  const findFact = (key: string): string => facts.findLast((fact) => fact.key === key)?.value ?? '';
  return { ...result, reason: findFact('reason') || result.reason, fix: findFact('fix') || result.fix };
}
