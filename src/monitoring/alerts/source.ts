import type { AlarmRule, Observation } from './alarm-rules.ts';
import type { Severity, SubjectState } from './state.ts';

/**
 * When an unacknowledged alert pages somebody. Except with `at-once`, the alert first waits for the policy's `pageAfter`.
 *
 * - `at-once`, `always`: while any of its checks fails.
 * - `critical`: while its severity is critical.
 * - `outage`: while applications can't use a module.
 * - `on-request`: only if the policy's `pageFor` names the subject. `pageFor` also overrides `critical` and `outage`.
 * - `never`: `pageFor` can't name the subject.
 */
export type Paging = 'at-once' | 'always' | 'critical' | 'outage' | 'on-request' | 'never';

/** The results that a source has observed at one time. */
export interface Report {
  observations: readonly Observation[];
  rule: AlarmRule;
  /**
   * The checks that the report is about. If one of these checks has no observation, the check no longer exists and leaves
   * the alert. With `listed`, every check without an observation keeps its state.
   */
  covers: 'all' | 'listed' | ((key: string) => boolean);
  /** Reasons why failures may not count. Only the checks of a module have them. */
  excuses?: { unreachable: readonly string[]; suppressedBy: string; isRecheck: boolean };
}

/** What `feed` tells a source, so that the source needs neither a clock nor the store. */
export interface Poll {
  /** The stored state of the source's subject. */
  state: SubjectState;
  /** The current time by the clock that all processes share, ISO 8601, UTC. */
  at: string;
  /** The keys of the failures that an acknowledgement ends in this poll. The source reports each of them a last time if it still fails. */
  confirmed: readonly string[];
  /**
   * How long this process has polled the source without a pause, a jump of the clock or an outage of Redis, ms. It is 0
   * for a source that has no timer.
   */
  uninterruptedMs: number;
}

/** Where the alerts of one subject come from. `Input` is what the source needs in order to observe. */
export interface AlertSource<Input> {
  /** The name of its alerts: the subject `disk` has the alerts `disk-1`, `disk-2` and so on. */
  subject: string;
  pages: Paging;
  /** The headline of its alerts. If omitted, the presenters derive a headline from the failing checks. */
  title?: string;
  /** Selects the failures that no check can resolve. Each stays in the alert until a person acknowledges the alert. */
  endsOnAck?: (key: string) => boolean;
  /** Set if each machine reports its own check. The text explains why the check of a silent machine leaves the alert. */
  abandonedBecause?: string;
  /** Yields what the source has observed. `feed` stores each report in Redis before it asks the source for the next report. */
  observe(input: Input, poll: Poll): Iterable<Report> | AsyncIterable<Report>;
}

/** The observation of a check that fails. */
export function failure(key: string, text: string, severity: Severity = 'critical'): Observation {
  return { key, answer: 'fail', value: '', text, severity };
}

/** The observation of a check that passes. */
export function success(key: string): Observation {
  return { key, answer: 'pass', value: '', text: '', severity: 'critical' };
}
