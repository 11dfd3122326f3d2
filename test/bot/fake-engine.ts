import { CommandError, ExternalError } from '../../src/core/errors.ts';
import { hashJson } from '../../src/core/hash.ts';
import {
  type Interaction,
  type RunEvent,
  type RunState,
  reduce,
  UNDELIVERED,
  type DeliveryState,
  type MessageRefs,
} from '../../src/jobs/index.ts';
import type { MonitoredEngine } from '../../src/monitoring/index.ts';

type Body = RunEvent['body'];

/** An engine in memory: the parts of the interface that the bot uses, with the same guarantees. */
export interface FakeEngine extends MonitoredEngine {
  append(runId: string, ...bodies: Body[]): void;
  recorded: Interaction[];
  /** From now on every write of an interaction fails, or never answers. */
  breakRecording(how: 'fails' | 'hangs' | 'works' | Error): void;
  /** From now on a write waits until the function is called. */
  holdRecording(): () => void;
  /** Resolves when the next write is requested. */
  nextWrite(): Promise<void>;
  /** Every error a report threw. */
  reportErrors: unknown[];
  /** Resolves when nothing is waiting to be reported or executed. */
  idle(): Promise<void>;
}

const unreachable = () => new ExternalError('Redis is unreachable.', { code: 'KEYBUZZ_REDIS', fix: 'Try again.' });
const unused = () => Promise.reject(new Error('not part of this test'));

/** One queue with the engine's rules: one call per id at a time, again after it threw. */
function createQueue(onError: (error: unknown) => void) {
  let handler: ((id: string) => Promise<void>) | undefined;
  const dirty = new Set<string>();
  const active = new Map<string, Promise<void>>();
  let isClosed = false;

  async function work(id: string): Promise<void> {
    while (dirty.has(id) && !isClosed) {
      dirty.delete(id);
      try {
        await handler?.(id);
      } catch (error) {
        onError(error);
        dirty.add(id);
        await new Promise((resolve) => setImmediate(resolve));
      }
    }
  }
  const enqueue = (id: string) => {
    if (handler === undefined || isClosed || active.has(id)) return;
    active.set(
      id,
      work(id).finally(() => active.delete(id)),
    );
  };
  return {
    add(id: string) {
      dirty.add(id);
      enqueue(id);
    },
    consume(handle: (id: string) => Promise<void>) {
      handler = handle;
      for (const id of dirty) enqueue(id);
      return async () => {
        isClosed = true;
        await Promise.all(active.values());
      };
    },
    async idle() {
      while (active.size > 0) await Promise.all(active.values());
    },
  };
}

function createMessageRefs(): MessageRefs {
  const stored = new Map<string, DeliveryState>();
  return {
    load: (id) => Promise.resolve(stored.get(id) ?? UNDELIVERED),
    save(id, state) {
      const isNext = state.revision === (stored.get(id)?.revision ?? 0) + 1;
      if (isNext) stored.set(id, state);
      return Promise.resolve(isNext);
    },
  };
}

function createRuns(appended: (runId: string) => void) {
  const logs = new Map<string, RunEvent[]>();
  const run = async (runId: string): Promise<RunState> => {
    const state = reduce(runId, logs.get(runId) ?? []);
    await Promise.resolve();
    if (state !== undefined) return state;
    throw new CommandError(`There is no run ${runId}.`, { code: 'KEYBUZZ_RUN_UNKNOWN', fix: 'Type `runs`.' });
  };
  return {
    run,
    events: (runId: string) => Promise.resolve([...(logs.get(runId) ?? [])]),
    firstBrokenEvent: () => Promise.resolve(undefined),
    append(runId: string, ...bodies: Body[]) {
      const log = logs.get(runId) ?? [];
      for (const body of bodies) {
        const open = { seq: log.length + 1, at: new Date(1_767_225_600_000 + log.length * 1000).toISOString(), body };
        const previous = log.at(-1)?.hash ?? '';
        log.push({ ...open, previous, hash: hashJson({ ...open, previous }) });
      }
      logs.set(runId, log);
      appended(runId);
    },
    messageRefs: createMessageRefs(),
  };
}

/** There are no alerts, and monitoring is off. */
const quietAlerts: MonitoredEngine['alerts'] = {
  open: () => Promise.resolve([]),
  subject: (subject) => Promise.resolve({ subject, opened: 0, watches: {}, unreachable: {}, suppressedBy: '' }),
  alert: unused,
  events: unused,
  subjects: unused,
  feed: unused,
  poll: () => () => Promise.resolve(),
  acknowledge: unused,
  silence: unused,
  unsilence: unused,
  tick: () => Promise.resolve(),
  latestResults: () => Promise.resolve([]),
  pager: { register: unused, record: unused, warning: () => Promise.resolve('') },
  checkWritable: unused,
  monitored: () => Promise.resolve([]),
  consume: () => () => Promise.resolve(),
  messageRefs: createMessageRefs(),
};

export function createFakeEngine(): FakeEngine {
  const recorded: Interaction[] = [];
  const reportErrors: unknown[] = [];
  const reports = createQueue((error) => reportErrors.push(error));
  const interactions = createQueue(() => undefined);
  const runs = createRuns((runId) => reports.add(runId));
  let broken: 'fails' | 'hangs' | 'works' | Error = 'works';
  let onWrite: () => void = () => undefined;
  let held: Promise<void> = Promise.resolve();
  return {
    ...runs,
    recorded,
    reportErrors,
    breakRecording: (how) => {
      broken = how;
    },
    holdRecording() {
      let release: () => void = () => undefined;
      held = new Promise((resolve) => (release = resolve));
      return release;
    },
    idle: async () => {
      await interactions.idle();
      await reports.idle();
    },
    nextWrite: () => new Promise((resolve) => (onWrite = resolve)),
    prepareInteractions: () => Promise.resolve(),
    async persistInteraction(interaction) {
      onWrite();
      await held;
      if (broken === 'hangs') return new Promise(() => undefined);
      if (broken instanceof Error) throw broken;
      if (broken === 'fails') {
        throw unreachable();
      }
      if (recorded.some(({ key }) => key === interaction.key)) return;
      recorded.push(interaction);
      interactions.add(interaction.key);
    },
    // With one process the rate limits count correctly by themselves.
    throttle: () => Promise.resolve(0),
    consumeInteractions: (handle) =>
      interactions.consume(async (key) => {
        const found = recorded.find((each) => each.key === key);
        if (found !== undefined) await handle(found);
      }),
    consumeReports: (handle) => reports.consume(handle),
    startRun: unused,
    approve: unused,
    reject: unused,
    cancel: unused,
    resume: unused,
    abandon: unused,
    review: unused,
    unreviewed: unused,
    totp: { check: unused, enroll: unused, confirm: unused, forget: unused, listLocked: unused },
    record: () => Promise.resolve(),
    recordPolicy: () => Promise.resolve(),
    audit: { entries: unused, lines: unused, verify: unused },
    frozen: () => Promise.resolve(undefined),
    freeze: unused,
    unfreeze: unused,
    locks: () => Promise.resolve([]),
    lock: unused,
    unlock: unused,
    runs: () => Promise.resolve([]),
    output: () => Promise.resolve(''),
    adopted: () => Promise.resolve([]),
    management: () => Promise.resolve('adopted'),
    knownNames: () => Promise.resolve([]),
    sendHello: () => Promise.resolve(false),
    exclusively: (_, work) => work(),
    hasWorker: () => Promise.resolve(true),
    watch: () => {
      throw new Error('not part of this test');
    },
    alerts: quietAlerts,
    digests: {
      proofs: unused,
      messageRefs: quietAlerts.messageRefs,
      consume: () => () => Promise.resolve(),
    },
    nowMs: Date.now,
    ping: () => Promise.resolve(),
    close: () => Promise.resolve(),
  };
}
