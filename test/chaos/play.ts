import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { viewRun } from '../../src/commands/index.ts';
import { buildThread, type RunReply } from '../../src/bot/reporters/run-thread.ts';
import { slackMessage } from '../../src/bot/views/slack-message.ts';
import { hashJson } from '../../src/core/hash.ts';
import { reduce, type Person, type RunEvent } from '../../src/jobs/index.ts';
import { isRedisFailure } from '../../src/jobs/store/redis.ts';
import { runMessage } from '../../src/presenters/run/messages.ts';
import { until } from '../fleet/host/process.ts';
import { askAnne } from '../helpers/slack/approvers.ts';
import { replyKeys, findRootMessages } from '../helpers/slack/messages.ts';
import { createQueues, injectFault, type InjectedFault } from './faults.ts';
import type { ChaosHosts } from './hosts/hosts.ts';
import { planOfChaos, nameService } from './hosts/module.ts';
import type { Shard } from './shard.ts';
import type { Fault, Scenario } from './scenario.ts';
import { approve, clickUntilAcked } from './slack.ts';
import type { Evidence } from './verdict/evidence.ts';
import { openWork } from './verdict/verdict-work.ts';
import { checkRun } from './verdict/verdict.ts';
import { watchRun, type RunWatcher } from './watching.ts';

/** A run that takes longer counts as stuck. */
const RUN_DEADLINE_MS = 240_000;
/**
 * How long after its end a run must be complete in Slack. A killed bot's job is retried after 15 s, and thread messages
 * are posted one a second. With bots being killed all the time on a busy machine, it took up to two minutes. A
 * benchmark measures the time without faults.
 */
const SHOWN_DEADLINE_MS = 300_000;
/** Sentinel promotes another master long before. */
const REDIS_DEADLINE_MS = 60_000;
/** How long abandoned work may still run on a host. */
const WORK_DEADLINE_MS = 60_000;
const RESUMES_MAX = 8;

const OLGA: Person = { id: 'olga', name: 'Olga Operator', slack: 'U0OPERATOR' };

export interface ScenarioResult {
  scenario: Scenario;
  runId: string;
  /** What is wrong; empty if nothing. */
  violations: string[];
  injected: InjectedFault[];
  resumes: number;
  /** Why it was paused. */
  pauses: string[];
  /** Clicks on Approve that were acked. */
  clicks: number;
  approvals: number;
  tookMs: number;
  /** Time from each injected fault to the run's next event, ms. */
  recoveriesMs: number[];
}

/** Retries while Redis is unreachable, because it gets killed at any time. */
async function retryRedis<T>(query: () => Promise<T>): Promise<T> {
  const { answer } = await until("the bot's Redis answers", REDIS_DEADLINE_MS, () =>
    query().then(
      (found) => ({ answer: found }),
      (error: unknown) => {
        if (!isRedisFailure(error)) throw error;
        return undefined;
      },
    ),
  );
  return answer;
}

async function startRun(shard: Shard, scenario: Scenario): Promise<string> {
  const token = randomUUID();
  const plan = planOfChaos(token, shard.lock, scenario);
  const request = {
    command: `deploy chaos ${scenario.seed}`,
    plan,
    planHash: hashJson(plan),
    gate: { approvals: 1, risk: 'disruptive' as const, expiresAfterSeconds: 600 },
    person: OLGA,
    origin: { via: 'slack' as const, channel: 'C0OPS' },
    // Hosts remember the units of a run ID, so each attempt at a seed needs a new run.
    interaction: `chaos-${scenario.seed}-${token}`,
    previewOnly: false,
  };
  const { state } = await retryRedis(() => shard.engine.startRun(request));
  return state.runId;
}

const isOver = ({ state }: RunWatcher) => state?.status === 'ended';

/** Waits until the fault is due. False if the run ended before. */
async function isDue(watcher: RunWatcher, fault: Fault): Promise<boolean> {
  const starts = () => watcher.events.filter(({ body }) => body.type === 'host.started').length;
  await watcher.until(fault.kind, RUN_DEADLINE_MS, () => isOver(watcher) || starts() >= fault.afterStarts);
  await delay(fault.delayMs);
  return !isOver(watcher);
}

/** Waits until all hosts are reachable, as a person would before pressing Resume. */
async function untilReachable(hosts: ChaosHosts): Promise<void> {
  await until('every host lets us in', RUN_DEADLINE_MS, async () => (await hosts.areReachable()) || undefined);
}

/** Resumes the run whenever it is paused, once the hosts are reachable. Returns the number of resumes. */
async function resumeUntilDone(hosts: ChaosHosts, shard: Shard, watcher: RunWatcher): Promise<number> {
  const { runId } = watcher;
  for (let resumes = 0; ; resumes += 1) {
    const status = await watcher.until(`run ${runId} goes on`, RUN_DEADLINE_MS, ({ state }) =>
      state?.status === 'ended' || state?.status === 'paused' ? state.status : undefined,
    );
    if (status === 'ended') return resumes;
    if (resumes === RESUMES_MAX) throw new Error(`Run ${runId} was resumed ${RESUMES_MAX} times and is not done.`);
    const { attempt = 0 } = watcher.state ?? {};
    await untilReachable(hosts);
    await clickUntilAcked(shard, 'operator', { runId, action: 'resume' });
    await watcher.until(
      'the resume',
      RUN_DEADLINE_MS,
      ({ state }) => (state?.attempt ?? 0) > attempt || isOver(watcher),
    );
  }
}

async function locksLeft({ redis, keys, lock: own }: Shard): Promise<string[]> {
  const held = Object.entries(await redis.hgetall(keys.locks)).filter(([lock]) => lock === own);
  const waiting = await redis.zrange(keys.lockQueue(own), 0, '-1');
  return [...held.map(([lock, holder]) => `lock ${lock} is held: ${holder}`), ...waiting.map((run) => `${run} waits`)];
}

/** What Slack must show of a run: the text of its own message, and its thread. */
function wantedInSlack(runId: string, events: readonly RunEvent[]): { root: string; thread: RunReply[] } {
  const state = reduce(runId, events);
  const root = state === undefined ? '' : slackMessage(runMessage(viewRun(state))).text;
  return { root, thread: buildThread(runId, events, askAnne) };
}

/** Waits until Slack shows the end and the locks are free. On a timeout, the checks report what is missing. */
async function untilShown(shard: Shard, runId: string, { root, thread }: ReturnType<typeof wantedInSlack>) {
  const { slack } = shard.deployment;
  const isShown = () =>
    findRootMessages(slack, runId).some(({ text }) => text === root) &&
    replyKeys(slack, runId, thread).length >= thread.length;
  const settled = async () => (isShown() && (await locksLeft(shard)).length === 0 ? true : undefined);
  await until(`run ${runId} is shown`, SHOWN_DEADLINE_MS, settled).catch(() => undefined);
}

interface FinishedRun {
  runId: string;
  approvers: string[];
  startMs: number;
}

async function gatherEvidence(
  hosts: ChaosHosts,
  shard: Shard,
  { runId, approvers, startMs }: FinishedRun,
): Promise<Evidence> {
  const events = await retryRedis(() => shard.engine.events(runId));
  await untilReachable(hosts);
  const disturbedHosts = hosts.outages.filter(({ toMs }) => toMs >= startMs).map(({ host }) => host);
  const wanted = wantedInSlack(runId, events);
  await untilShown(shard, runId, wanted);
  const readHosts = async () => ({ ledger: await hosts.ledger(runId), boots: await hosts.boots() });
  const hasEnded = async () => openWork(await readHosts()).length === 0 || undefined;
  await until(`the work of ${runId} has ended`, WORK_DEADLINE_MS, hasEnded).catch(() => undefined);
  return {
    runId,
    approvers,
    events,
    firstBrokenEvent: await retryRedis(() => shard.engine.firstBrokenEvent(runId)),
    ...(await readHosts()),
    disturbedHosts,
    stopped: await hosts.stopped(nameService(shard.lock)),
    locks: await locksLeft(shard),
    slack: {
      roots: findRootMessages(shard.deployment.slack, runId).map(({ text }) => text),
      wantedRoot: wanted.root,
      notes: replyKeys(shard.deployment.slack, runId, wanted.thread),
      wantedNotes: wanted.thread.map(({ key }) => key),
    },
  };
}

function measureRecoveries(injected: readonly InjectedFault[], events: readonly RunEvent[]): number[] {
  const timesMs = events.map(({ at }) => Date.parse(at));
  return injected.map(({ atMs }) => (timesMs.find((eventMs) => eventMs > atMs) ?? atMs) - atMs);
}

/** Plays a scenario from the request to the last message in Slack, and checks the result. */
export async function play(
  hosts: ChaosHosts,
  shard: Shard,
  scenario: Scenario,
): Promise<{ played: ScenarioResult; evidence: Evidence }> {
  const startMs = Date.now();
  await shard.prepare(scenario);
  const runId = await startRun(shard, scenario);
  const watcher = watchRun(shard.engine, runId);
  const errors: string[] = [];
  const recordError = (error: unknown) => void errors.push(error instanceof Error ? error.message : String(error));
  const inTurn = createQueues();
  const over = new AbortController();
  const scene = { hosts, shard, runId, over: over.signal };
  const injecting = scenario.faults.map(async (fault) => {
    if (!(await isDue(watcher, fault))) return [];
    return [await inTurn(fault.kind, () => injectFault(scene, fault))];
  });
  const approving = approve(shard, watcher, scenario.approving);
  const [injected, approvers, resumes] = await Promise.all([
    Promise.all(injecting.map((each) => each.catch((error: unknown) => (recordError(error), [])))).then((all) =>
      all.flat(),
    ),
    approving.catch((error: unknown) => (recordError(error), [])),
    resumeUntilDone(hosts, shard, watcher)
      .catch((error: unknown) => (recordError(error), RESUMES_MAX))
      .finally(() => over.abort()),
  ]);
  await watcher.stop();
  const evidence = await gatherEvidence(hosts, shard, { runId, approvers, startMs });
  const { events } = evidence;
  return {
    evidence,
    played: {
      scenario,
      runId,
      violations: [...errors, ...checkRun(evidence)],
      injected,
      resumes,
      pauses: events.flatMap(({ body }) => (body.type === 'run.paused' ? [body.reason] : [])),
      clicks: approvers.length,
      approvals: events.filter(({ body }) => body.type === 'approval.given').length,
      tookMs: Date.now() - startMs,
      recoveriesMs: measureRecoveries(injected, events),
    },
  };
}
