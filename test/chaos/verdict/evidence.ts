import type { RunEvent } from '../../../src/jobs/index.ts';
import type { Body, EventBody } from '../../../src/jobs/run/events.ts';
import type { LedgerLine } from '../hosts/ledger.ts';

/** Everything known about a run when it is over. */
export interface Evidence {
  runId: string;
  events: readonly RunEvent[];
  /** The event at which the log's hash chain breaks, if it does. */
  firstBrokenEvent: number | undefined;
  /** The run's ledger lines from all hosts. */
  ledger: readonly LedgerLine[];
  /** Each host's boot id at the end. */
  boots: ReadonlyMap<string, string>;
  /** Hosts that were unreachable at some time during the run. */
  disturbedHosts: readonly string[];
  /** Hosts on which the run's service isn't running at the end. */
  stopped: readonly string[];
  /** People whose click on Approve was acked, once per click. */
  approvers: readonly string[];
  /** Locks still held, and runs still waiting for one. */
  locks: readonly string[];
  slack: {
    /** The text of each of the run's own messages in the channel, and the text that its only one should have. */
    roots: readonly string[];
    wantedRoot: string;
    /** Keys of the messages in its thread, and the keys that should be there according to the log. */
    notes: readonly string[];
    wantedNotes: readonly string[];
  };
}

/** The bodies of all events of one type, in order. */
export function listBodies<T extends EventBody['type']>(events: readonly RunEvent[], type: T): Body<T>[] {
  return events.flatMap(({ body }) => (body.type === type ? [body as Body<T>] : []));
}

/** Keys that occur more than once. */
export function duplicates(keys: readonly string[]): string[] {
  return [...new Set(keys.filter((key, index) => keys.indexOf(key) !== index))];
}
