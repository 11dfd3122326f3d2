import { randomUUID } from 'node:crypto';
import type { RedisEndpoint } from '../config/index.ts';
import { CommandError, DefectError } from '../core/errors.ts';
import type { Secret } from '../core/secret.ts';
import type { Management } from '../modules/contract/module.ts';
import { type FreezeSwitch, openFreeze } from './approvals/change-freeze.ts';
import {
  type Decision,
  abandonEvent,
  approvalEvent,
  cancelEvent,
  rejectionEvent,
  resumeEvent,
  reviewEvent,
} from './approvals/decisions.ts';
import { type Totp, openTotp } from './approvals/totp.ts';
import { readKnownNames } from './store/known-names.ts';
import { readManagement } from './store/managed-modules.ts';
import { recordPolicy, type PolicyVersion } from './audit/policy-history.ts';
import { type AuditRecord, recordEntry } from './audit/record.ts';
import { type Audit, openAudit } from './audit/search.ts';
import { withLease } from './locks/lease.ts';
import { type MaintenanceLocks, openMaintenanceLocks } from './locks/maintenance.ts';
import { consumeReports, runReports } from './outbox/outbox.ts';
import type { StartRequest, RunEvent, EventBody } from './run/events.ts';
import { RUN_FORMAT } from './run/format.ts';
import { applyEvent, reduce } from './run/reduce.ts';
import { checkRunId, deriveRunId } from './run/run-id.ts';
import type { RunState } from './run/state.ts';
import { readAdopted } from './store/adopted.ts';
import { tryAppend } from './store/append.ts';
import { sendHello, type Hello } from './hello.ts';
import { openIdempotencyKeys, staleInteraction } from './store/idempotency-keys.ts';
import { createKeys } from './store/keys.ts';
import { type MessageRefs, openMessageRefs } from './outbox/message-refs.ts';
import { readOutput, withLogs } from './store/output.ts';
import { consume, openQueues, type Queues } from './store/queues.ts';
import { type SharedRateLimits, sharedRateLimits } from './store/rate-limiter.ts';
import { openSharedClock } from './store/redis-clock.ts';
import { openRedis } from './store/redis.ts';
import { cacheLogs, nextEvent, openLog, readEvents, type LogStore } from './store/run-log.ts';
import type { Closer, ConsumeOptions, ReportOptions, Interaction } from './store/types.ts';
import { firstBrokenEvent, readWritten } from './store/verify-chain.ts';
import { watchRun } from './store/watch-run.ts';

/**
 * The interface of src/jobs for the commands, the bot and the terminal. Every method throws ExternalError if Redis
 * doesn't answer.
 */
export interface Engine extends FreezeSwitch, MaintenanceLocks, SharedRateLimits {
  /**
   * Writes the event `run.requested` and wakes a worker. `duplicate` is true if the same interaction had already
   * created the run.
   */
  startRun(request: StartRequest): Promise<{ state: RunState; duplicate: boolean }>;
  /** Does the work, or throws BusyError if any process is doing work of that name. */
  exclusively<T>(name: string, work: () => Promise<T>): Promise<T>;
  /**
   * Records an approval. Throws RefusedError if the request is already decided, expired or voided, or if the person has
   * requested the run and may not approve it.
   */
  approve(decision: Decision): Promise<RunState>;
  reject(decision: Decision & { reason: string }): Promise<RunState>;
  cancel(decision: Decision): Promise<RunState>;
  /** Resumes a paused run. Like `abandon`, it throws RefusedError for a run that is not paused. */
  resume(decision: Decision): Promise<RunState>;
  abandon(decision: Decision): Promise<RunState>;
  /** Records the review of a break-glass run by a second person. Throws RefusedError. */
  review(decision: Decision & { note: string }): Promise<RunState>;
  /** Break-glass runs that still need a review, oldest first. */
  unreviewed(): Promise<RunState[]>;
  /** Names of the adopted modules. */
  adopted(): Promise<string[]>;
  management(module: string): Promise<Management>;
  /** Returns the names that a module's checks have last found, such as `shop/api`. Returns none before the first check. */
  knownNames(module: string): Promise<string[]>;
  audit: Audit;
  /** Adds an entry to the audit log, once per interaction. */
  record(entry: AuditRecord, interaction: string): Promise<void>;
  /** Enters a policy into the audit log, unless it is the policy that was entered last. */
  recordPolicy(version: PolicyVersion): Promise<void>;
  totp: Totp;
  /** Tells the terminal that shows this code who has typed the code. Returns false if no terminal shows it. */
  sendHello(code: string, hello: Hello): Promise<boolean>;
  /** Returns a run's current state. Throws CommandError if there is no such run. */
  run(runId: string): Promise<RunState>;
  events(runId: string): Promise<RunEvent[]>;
  /**
   * Returns the position, counted from 1, of the first event that was changed or follows a missing event. Returns
   * undefined if the log is intact.
   */
  firstBrokenEvent(runId: string): Promise<number | undefined>;
  /**
   * Lists runs, newest first. `changesOnly` leaves out the reads, so that they can't crowd out the runs that change
   * something.
   */
  runs(query: { limit: number; openOnly: boolean; changesOnly?: boolean }): Promise<RunState[]>;
  /**
   * Returns the redacted and truncated output of a host's newest attempt at a step, or an empty string if there is
   * none.
   */
  output(runId: string, step: string, host: string): Promise<string>;
  /** Yields each new state until the run ends, the signal aborts or, with `untilWaiting`, it waits for people. */
  watch(runId: string, options: { signal: AbortSignal; untilWaiting: boolean }): AsyncIterable<RunState>;
  /** True if a worker is connected. Without a worker, no run continues. */
  hasWorker(): Promise<boolean>;
  /** Prepares the queue of interactions. It must resolve before `persistInteraction` is first called. */
  prepareInteractions(): Promise<void>;
  /**
   * Stores an interaction durably. This is the only write to Redis before the bot acknowledges the interaction to
   * Slack.
   */
  persistInteraction(interaction: Interaction): Promise<void>;
  /**
   * Hands each stored interaction to one process, and to another process if the first dies. The handler must therefore
   * be idempotent, using the interaction's key.
   */
  consumeInteractions(handler: (interaction: Interaction) => Promise<void>, options: ConsumeOptions): Closer;
  /**
   * Calls the handler with the id of each run that has unreported events; many events make one call. There is one call
   * per run at a time, across all bots. A handler that throws is retried with backoff until it succeeds. After repeated
   * RefusedErrors it is only called again for the run's next event, or by the next process.
   */
  consumeReports(handler: (runId: string) => Promise<void>, options: ReportOptions): Closer;
  /** References to the Slack messages of each run. */
  messageRefs: MessageRefs;
  /** The time by Redis's clock, in epoch ms. All processes share that clock. */
  nowMs(): number;
  /** Resolves when Redis answers PING. The endpoint /readyz uses it. */
  ping(): Promise<void>;
  close(): Promise<void>;
}

/** Settings of every process that works with runs. */
export interface EngineOptions {
  endpoint: RedisEndpoint;
  prefix: string;
  /** The interval between sweeps for missed work, in ms. A bot sweeps for reports, and a worker sweeps for runs. */
  sweepMs: number;
  /** Called with every failure that will be retried later. */
  warn: (what: string, error: unknown) => void;
  /** The key that encrypts the secrets of one-time codes. A process that checks no codes doesn't need it. */
  totpKey?: Secret | undefined;
}

/** The store and the queues behind an engine. A worker opens its own Base. */
export interface Base {
  store: LogStore;
  queues: Queues;
  close: () => Promise<void>;
}

/** Connects to KeyBuzz's Redis. A lost wake-up after an append is only a delay: the sweeps find unreported events. */
export function openBase({ endpoint, prefix, warn }: EngineOptions): Base {
  const redis = openRedis(endpoint);
  const queues = openQueues(endpoint, prefix);
  const clock = openSharedClock(redis);
  let isClosed = false;
  // Sync early, so that nowMs() doesn't return this machine's clock before the first run is read.
  clock.sync().catch((error: unknown) => isClosed || warn("could not read Redis's clock", error));
  const enqueuing = new Set<Promise<void>>();
  const store: LogStore = {
    redis,
    prefix,
    keys: createKeys(prefix),
    replicated: endpoint.kind === 'sentinel',
    clock,
    appended(runId) {
      const adding = queues
        .report(runId)
        .catch((error: unknown) => warn('could not queue a run for Slack', error))
        .finally(() => enqueuing.delete(adding));
      enqueuing.add(adding);
    },
  };
  return {
    store,
    queues,
    async close() {
      isClosed = true;
      await Promise.all(enqueuing);
      await queues.close();
      redis.disconnect();
    },
  };
}

const LOG_BROKEN = { code: 'KEYBUZZ_LOG_BROKEN', fix: "Nothing was started. Check its log in KeyBuzz's Redis." };

/** Appends run.requested under the first run id that is free or already belongs to this interaction. */
async function appendRequest(store: LogStore, request: StartRequest) {
  const body: EventBody = { type: 'run.requested', format: RUN_FORMAT, ...request };
  const [wasRefused] = await Promise.all([openIdempotencyKeys(store).isKnown(request.interaction), store.clock.sync()]);
  for (let round = 0; ; round += 1) {
    const runId = deriveRunId(request.interaction, round);
    const event = nextEvent(undefined, body, store.clock.nowMs());
    const state = applyEvent(runId, undefined, event);
    if (!wasRefused && (await tryAppend(store, runId, [event], state))) return { state, duplicate: false };
    const existing = reduce(runId, await readEvents(store, runId));
    if (existing === undefined && wasRefused) throw staleInteraction();
    if (existing === undefined) throw new DefectError(`Can't write to the empty log of run ${runId}.`, LOG_BROKEN);
    if (existing.interaction === request.interaction) return { state: existing, duplicate: true };
  }
}

function platformMethods(store: LogStore): Pick<Engine, 'adopted' | 'management' | 'knownNames'> {
  return {
    adopted: () => readAdopted(store),
    management: (module) => readManagement(store, module),
    knownNames: (module) => readKnownNames(store, module),
  };
}

/** Opens the engine for a bot or a terminal. Closing the engine also closes `base`. */
export function openEngine(options: EngineOptions, base = openBase(options)): Engine {
  const { endpoint, prefix, sweepMs, warn } = options;
  const { store, queues } = base;
  const { keys } = store;
  const reporting = { endpoint, store, sweepMs, warn };
  const logs = cacheLogs(store);

  async function load(runId: string): Promise<RunState> {
    return logs(checkRunId(runId)).refresh();
  }

  async function loadAll(ids: readonly string[]): Promise<RunState[]> {
    const loaded = await Promise.allSettled(ids.map(load));
    for (const result of loaded) if (result.status === 'rejected') skipUnreadable(result.reason, warn);
    return loaded.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  }

  return {
    async startRun(request) {
      const started = await appendRequest(store, request);
      await queues.enqueue(started.state.runId).catch((error: unknown) => warn('could not queue a run', error));
      return started;
    },
    exclusively: (name, work) => withLease(store.redis, keys.lease(name), work),
    ...decisionMethods(base, warn),
    unreviewed: async () => loadAll(await store.redis.zrange(keys.unreviewed, 0, '-1')),
    ...platformMethods(store),
    audit: openAudit(store),
    ...openFreeze(store),
    totp: openTotp(store, options.totpKey),
    sendHello: (code, hello) => sendHello(store, code, hello),
    run: async (runId) => withLogs(store, await load(runId)),
    events: async (runId) => readEvents(store, checkRunId(runId)),
    firstBrokenEvent: async (runId) => firstBrokenEvent(await readWritten(store, checkRunId(runId))),
    async runs({ limit, openOnly, changesOnly }) {
      const from = openOnly ? keys.open : changesOnly ? keys.changes : keys.runs;
      const ids = await (openOnly
        ? store.redis.zrange(from, 0, '-1')
        : store.redis.zrange(from, 0, `${limit - 1}`, 'REV'));
      const states = await loadAll(ids);
      states.sort((a, b) => b.requestedAt.localeCompare(a.requestedAt));
      return states.slice(0, limit);
    },
    output: async (runId, step, host) => readOutput(store, { runId: checkRunId(runId), step, host }),
    ...openMaintenanceLocks(base, warn),
    watch: (runId, watching) => watchRun(store, checkRunId(runId), watching),
    hasWorker: () => queues.hasWorker(),
    prepareInteractions: () => queues.prepareInteractions(),
    persistInteraction: (interaction) => queues.persistInteraction(interaction),
    ...sharedRateLimits(store, processName()),
    consumeInteractions: (handle, { concurrency }) =>
      consume(endpoint, prefix, {
        name: 'interaction',
        concurrency,
        handle,
        failed: (error) => warn('could not carry out a command', error),
      }),
    consumeReports: (handle, options) =>
      consumeReports({ ...reporting, kind: runReports(prefix, queues), ...options }, handle),
    messageRefs: openMessageRefs({ ...store, toKey: (runId) => keys.messageRefs(checkRunId(runId)) }),
    nowMs: () => store.clock.nowMs(),
    ping: () => store.redis.ping().then(() => undefined),
    close: base.close,
  };
}

/**
 * Skips a run whose log can't be read, so that it doesn't hide the others. Any other error is thrown: an unreachable
 * Redis must not look like an empty list.
 */
function skipUnreadable(error: unknown, warn: EngineOptions['warn']): void {
  // The run has expired since it was listed.
  if (error instanceof CommandError) return;
  if (!(error instanceof DefectError)) throw error;
  warn('could not read a run', error);
}

/** The methods that record people's decisions. */
function decisionMethods(
  { store, queues }: Base,
  warn: EngineOptions['warn'],
): Pick<Engine, 'approve' | 'reject' | 'cancel' | 'resume' | 'abandon' | 'review' | 'record' | 'recordPolicy'> {
  const idempotency = openIdempotencyKeys(store);
  async function decide(decision: Decision, propose: (state: RunState) => EventBody | undefined): Promise<RunState> {
    const log = openLog(store, checkRunId(decision.runId));
    await log.refresh();
    const isKnown = await idempotency.isKnown(decision.interaction);
    const state = await idempotency.rememberRefusal(decision.interaction, () =>
      log.append((newest) => {
        const event = propose(newest);
        // The interaction was refused when it first arrived. Its repetition must not decide something that the person
        // had not seen.
        if (event !== undefined && isKnown) throw staleInteraction();
        return event;
      }),
    );
    await queues.enqueue(decision.runId).catch((error: unknown) => warn('could not queue a run', error));
    return state;
  }

  const nowMs = () => store.clock.nowMs();
  return {
    approve: (decision) => decide(decision, (state) => approvalEvent(state, decision, nowMs())),
    reject: (decision) => decide(decision, (state) => rejectionEvent(state, decision, nowMs())),
    cancel: (decision) => decide(decision, (state) => cancelEvent(state, decision)),
    resume: (decision) => decide(decision, (state) => resumeEvent(state, decision)),
    abandon: (decision) => decide(decision, (state) => abandonEvent(state, decision)),
    review: (decision) => decide(decision, (state) => reviewEvent(state, decision)),
    record: (entry, interaction) => recordEntry(store, entry, interaction),
    recordPolicy: (version) => recordPolicy(store, version),
  };
}

/** A name for this process in leases and logs. */
export function processName(): string {
  return `${process.pid}-${randomUUID().slice(0, 8)}`;
}
