import { LRUCache } from 'lru-cache';
import { CommandError, DefectError } from '../../core/errors.ts';
import { hashJson } from '../../core/hash.ts';
import { parseJson } from '../../core/json.ts';
import { wellFormed } from '../../core/text.ts';
import { EventBody, RunEvent } from '../run/events.ts';
import { KEPT_DAYS } from '../run/expiry.ts';
import { applyEvent } from '../run/reduce.ts';
import type { RunState } from '../run/state.ts';
import { tryAppend, type LogStore } from './append.ts';
import { readEntries, type LogEntry } from './log-entries.ts';

export type { LogStore } from './append.ts';

/**
 * Returns the event to append to a state, or several events in order. It returns undefined if there is nothing to
 * append.
 */
export type Propose = (state: RunState) => EventBody | readonly EventBody[] | undefined;

/** Returns the event that follows from a state alone. It is written together with the events that led to that state. */
type Follow = (state: RunState) => EventBody | undefined;

/** One write holds at most this many events. If more events follow, the next write appends them. */
const EVENTS_AT_ONCE_MAX = 20;

/** One run's log as one process sees it. */
export interface RunLog {
  runId: string;
  /** Reads what others appended and returns the newest state. Throws CommandError when there is no such run. */
  refresh(): Promise<RunState>;
  /** The newest state that this process knows, without asking Redis. An append still finds out if it is outdated. */
  newest(): Promise<RunState>;
  /**
   * Appends what `propose` returns for the newest state, and what follows from that. `propose` is called again whenever
   * another writer was first.
   */
  append(propose: Propose): Promise<RunState>;
}

/** Parses a stream entry; throws DefectError when it is not an event of ours. */
function parseEntry(runId: string, entry: LogEntry): RunEvent {
  const parsed = RunEvent.safeParse(parseJson(entry.json));
  if (parsed.success) return parsed.data;
  throw new DefectError(`Can't read entry ${entry.seq}-0 in the log of run ${runId}.`, {
    code: 'KEYBUZZ_LOG_BROKEN',
    fix: 'Update this process: a newer version may have written it. Otherwise compare the log with a backup.',
    cause: parsed.error,
  });
}

function assertReadable(body: EventBody): EventBody {
  const parsed = EventBody.safeParse(body);
  if (parsed.success) return body;
  throw new DefectError(`The event ${body.type} is invalid and was not saved.`, {
    code: 'KEYBUZZ_EVENT_INVALID',
    fix: 'The log of this process has the details.',
    cause: parsed.error,
  });
}

/** All events, oldest first. */
export async function readEvents(store: LogStore, runId: string): Promise<RunEvent[]> {
  return (await readEntries(store, runId, 1)).map((entry) => parseEntry(runId, entry));
}

/** Returns the sequence number of the log's newest event, or 0 if the run has no log. */
export async function readLastSeq({ redis, keys }: LogStore, runId: string): Promise<number> {
  const [newest] = await redis.xrevrange(keys.log(runId), '+', '-', 'COUNT', 1);
  return newest === undefined ? 0 : Number.parseInt(newest[0], 10);
}

/**
 * True if the run has a log and is no longer among the open runs. The newest event can't tell, because the review of a
 * break-glass run follows its end.
 */
export async function hasEnded(store: LogStore, runId: string): Promise<boolean> {
  // The log is read first, because a run's first event and its place among the open runs are one write.
  if ((await readLastSeq(store, runId)) === 0) return false;
  return (await store.redis.zscore(store.keys.open, runId)) === null;
}

/**
 * Builds the event that follows `state`, with its hash. Without a state, it builds the first event. Text that was cut
 * in the middle of a character is repaired, because it could not be hashed. An invalid body throws DefectError, so that
 * the log stays readable whatever a host sends.
 */
export function nextEvent(state: RunState | undefined, body: EventBody, nowMs: number): RunEvent {
  const open = {
    seq: (state?.seq ?? 0) + 1,
    at: new Date(nowMs).toISOString(),
    previous: state?.head ?? '',
    body: assertReadable(wellFormed(body)),
  };
  return { ...open, hash: hashJson(open) };
}

function unknownRun(runId: string): CommandError {
  return new CommandError(`There is no run ${runId}.`, {
    code: 'KEYBUZZ_RUN_UNKNOWN',
    fix: `Read-only runs are kept for ${KEPT_DAYS} days. Type \`runs\` to list the runs.`,
  });
}

/** The events for these bodies and all that follow from them, with the resulting state. */
function buildEvents(
  store: LogStore,
  state: RunState,
  bodies: readonly EventBody[],
  follow: Follow,
): { events: RunEvent[]; after: RunState } {
  const events: RunEvent[] = [];
  let after = state;
  const add = (body: EventBody) => {
    const event = nextEvent(after, body, store.clock.nowMs());
    events.push(event);
    after = applyEvent(state.runId, after, event);
  };
  bodies.forEach(add);
  while (events.length < EVENTS_AT_ONCE_MAX) {
    const body = follow(after);
    if (body === undefined) break;
    add(body);
  }
  return { events, after };
}

/** A process caches this many logs, which is more than people look at within a minute. */
const LOGS_KEPT = 60;

/**
 * Caches the logs used last, so that reading one again only fetches new events. For readers only: each writer opens its
 * own log.
 */
export function cacheLogs(store: LogStore): (runId: string) => RunLog {
  const kept = new LRUCache<string, RunLog>({ max: LOGS_KEPT });
  return (runId) => {
    const log = kept.get(runId) ?? openLog(store, runId);
    kept.set(runId, log);
    return log;
  };
}

/** Opens a log without reading it yet. Its reads and appends run one after the other. */
export function openLog(store: LogStore, runId: string, follow: Follow = () => undefined): RunLog {
  let state: RunState | undefined;
  let queue: Promise<unknown> = Promise.resolve();

  async function read(): Promise<RunState> {
    await store.clock.sync();
    const entries = await readEntries(store, runId, state?.seq ?? 1);
    if (state !== undefined) {
      const known = entries.shift();
      // Redis was restored from an older backup. The stored log is the truth, so the cached state is dropped.
      if (known?.hash !== state.head) {
        state = undefined;
        return read();
      }
    }
    for (const entry of entries) state = applyEvent(runId, state, parseEntry(runId, entry));
    if (state === undefined) throw unknownRun(runId);
    return state;
  }

  async function appendNow(propose: Propose): Promise<RunState> {
    let current = state ?? (await read());
    for (;;) {
      const bodies = [propose(current) ?? []].flat();
      if (bodies.length === 0) return current;
      const { events, after } = buildEvents(store, current, bodies, follow);
      if (await tryAppend(store, runId, events, after)) {
        state = after;
        return after;
      }
      current = await read();
    }
  }

  function inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = queue.then(work, work);
    queue = result.catch(() => undefined);
    return result;
  }

  return {
    runId,
    refresh: () => inTurn(read),
    newest: () => inTurn(() => (state === undefined ? read() : Promise.resolve(state))),
    append: (propose) => inTurn(() => appendNow(propose)),
  };
}
