import { LRUCache } from 'lru-cache';
import { RefusedError } from '../../core/errors.ts';

/** Longest pause between two tries of a failed report. The pause doubles each time. */
const PAUSE_MS_MAX = 30_000;

/** A refusal, unlike an outage, lasts until somebody changes something: it is retried less often, then given up. */
const REFUSED_PAUSE_MS_MAX = 5 * 60_000;
const REFUSALS_MAX = 8;

/** This process never learns that another one has sent a report, or that its run has expired. */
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
  /** Whether to try the report now; `seq` is the newest event it would show. */
  isDue(id: string, seq: string): boolean;
  succeeded(id: string): void;
  /** True when the report is now given up: this process only tries again after a new event. */
  failed(id: string, seq: string, error: unknown): boolean;
}

/**
 * Each run has its own backoff. A report that is refused (RefusedError) eight times in a row, which takes about ten
 * minutes with the usual sweep, is given up until the run's next event or the next process.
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
