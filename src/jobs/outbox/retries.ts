import { LRUCache } from 'lru-cache';
import { RefusedError } from '../../core/errors.ts';

/** Longest pause between two tries of a failed report. The pause doubles each time. */
const PAUSE_MS_MAX = 30_000;

/** Unlike an outage, a refusal lasts until somebody changes something. It is retried less often, and then given up. */
const REFUSED_PAUSE_MS_MAX = 5 * 60_000;
const REFUSALS_MAX = 8;

/** The memory is bounded because a bot never learns that another bot has sent a report, or that a run has expired. */
const FAILURES_KEPT = 10_000;

interface Failure {
  /** The newest event of the failed report. */
  seq: string;
  tries: number;
  refusals: number;
  notBeforeMs: number;
}

/** Decides when a process retries failed reports. */
interface ReportRetries {
  /** Whether to try the report now. `seq` is the newest event that the report would show. */
  isDue(id: string, seq: string): boolean;
  succeeded(id: string): void;
  /** Returns true if the report is now given up. This process then tries again only after a new event. */
  failed(id: string, seq: string, error: unknown): boolean;
}

/**
 * Gives each report its own backoff. A report that fails with RefusedError eight times in a row, which takes about ten
 * minutes with the default sweep, is given up until its next event or the next process.
 *
 * BullMQ's backoff is not used, because it is shared by all bots and follows the wall clock (decision 0101).
 */
export function createReportRetries(
  firstPauseMs: number,
  nowMs: () => number = () => performance.now(),
): ReportRetries {
  const failures = new LRUCache<string, Failure>({ max: FAILURES_KEPT });
  const isGivenUp = ({ refusals }: Failure) => refusals >= REFUSALS_MAX;
  return {
    isDue(id, seq) {
      const failure = failures.get(id);
      if (failure === undefined) return true;
      if (isGivenUp(failure) && failure.seq === seq) return false;
      return nowMs() >= failure.notBeforeMs;
    },
    succeeded(id) {
      failures.delete(id);
    },
    failed(id, seq, error) {
      const isRefused = error instanceof RefusedError;
      const before = failures.get(id);
      const tries = (before?.tries ?? 0) + 1;
      const pauseMsMax = isRefused ? REFUSED_PAUSE_MS_MAX : PAUSE_MS_MAX;
      const pauseMs = Math.min(firstPauseMs * 2 ** Math.min(tries - 1, 20), pauseMsMax);
      const failure = {
        seq,
        tries,
        refusals: isRefused ? (before?.refusals ?? 0) + 1 : 0,
        notBeforeMs: nowMs() + pauseMs,
      };
      failures.set(id, failure);
      return failure.refusals >= REFUSALS_MAX;
    },
  };
}
