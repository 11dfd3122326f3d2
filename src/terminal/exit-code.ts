import { viewRun, type Reply } from '../commands/index.ts';
import { CommandError, ConfigError, RedisAccessError, RefusedError } from '../core/errors.ts';
import type { RunState } from '../jobs/index.ts';
import { hasMissedModule } from '../jobs/run/left-out.ts';
import { isPassing } from '../modules/contract/checks.ts';
import { needsAttention } from '../presenters/platform.ts';
import { hasLostWrites } from '../presenters/run/restart-result.ts';
import { worstOfRun } from '../presenters/run/results.ts';
import { listMissed } from '../presenters/run/rolling.ts';

/** Exit codes of the operator verbs; docs/terminal.md has them for people. */
export const EXIT = {
  ok: 0,
  failed: 1,
  usageError: 2,
  waiting: 3,
  refused: 4,
  /** EX_CONFIG of sysexits.h. */
  configuration: 78,
  /** 128 + SIGINT: the person stopped watching; the run goes on, so its outcome is not known here. */
  detached: 130,
} as const;

/** The exit code that a thrown error means. */
export function exitCodeOfError(error: unknown): number {
  if (error instanceof CommandError) return EXIT.usageError;
  if (error instanceof RefusedError) return EXIT.refused;
  if (error instanceof ConfigError || error instanceof RedisAccessError) return EXIT.configuration;
  return EXIT.failed;
}

function isComplete(state: RunState): boolean {
  return listMissed(state).length === 0 && !hasMissedModule(state);
}

/** True between a rejection and the run's end, which a worker records later. */
function isRejected({ approval }: RunState): boolean {
  return approval?.decision === 'rejected' || approval?.decision === 'expired';
}

/** The exit code for a run's current state. It is only 0 if the run has ended well and its result is healthy. */
export function exitCodeOfRun(state: RunState): number {
  if (state.status === 'waiting-approval') return isRejected(state) ? EXIT.refused : EXIT.waiting;
  switch (state.ending?.ending) {
    case 'ok':
      return isPassing(worstOfRun(viewRun(state))) && !hasLostWrites(state) && isComplete(state)
        ? EXIT.ok
        : EXIT.failed;
    case 'rejected':
    case 'expired':
    case 'refused':
      return EXIT.refused;
    case 'failed':
    case 'cancelled':
    case 'abandoned':
    case undefined:
      return EXIT.failed;
  }
}

/** The exit code of a reply without a run: a tampered log or a module that needs attention is a failure. */
export function exitCodeOfReply(reply: Reply): number {
  const isFailure =
    (reply.kind === 'audit-verified' && reply.verified.faults.length > 0) ||
    (reply.kind === 'platform' && reply.platform.modules.some(needsAttention));
  return isFailure ? EXIT.failed : EXIT.ok;
}
