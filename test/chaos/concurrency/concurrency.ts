import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { freePort } from '../../../sandbox/redis.ts';
import { until } from '../../fleet/host/process.ts';
import { bundle } from '../../helpers/bundle.ts';
import type { Started } from '../../helpers/deployment.ts';
import { startRedis } from '../../helpers/redis.ts';
import { startSentinelRedis, type SentinelRedis } from '../../helpers/sentinel.ts';
import { keyIn } from '../../helpers/slack/messages.ts';
import { openLoopbackHosts } from '../hosts/loopback-hosts.ts';
import { openShard, type Shard } from '../shard.ts';
import { play, type ScenarioResult } from '../play.ts';
import type { Approving, Scenario } from '../scenario.ts';
import { duplicates } from '../verdict/evidence.ts';
import { checkAlerts, fireAlerts, type Webhooks } from './alerts.ts';

const BOTS = 2;
const WORKERS = 3;
/** Parallel runs, each with its own lock. */
const STREAMS = 3;
const EVERY_MS = 10_000;
/**
 * The module is on every host, so it is only checked at every fourth interval. Not a multiple of the kill interval:
 * otherwise the monitor could always be the worker that is about to be killed.
 */
const MONITOR_MS = '3000';
/** On a busy machine, starting the replacements takes more than ten seconds, so the test takes longer. */
const ROUNDS_MIN = 3;
const APPROVING: readonly Approving[] = ['click', 'two-people', 'delivered-twice'];

/** The Redis setup. With Sentinel, masters and Sentinels are killed too. */
export type Kind = 'one Redis' | 'Redis behind Sentinel';

export interface ConcurrencyResult {
  /** Empty if nothing was lost or duplicated. */
  violations: string[];
  runs: number;
  alerts: number;
  killed: Record<'bot' | 'worker' | 'master' | 'sentinel', number>;
  tookMs: number;
}

/** A short run without faults of its own. */
function drawCalmScenario(seed: number): Scenario {
  return {
    seed,
    shape: seed % 2 === 0 ? 'rolling' : 'stopping',
    approving: APPROVING[seed % APPROVING.length] ?? 'click',
    workers: WORKERS,
    isBlind: false,
    areClocksApart: false,
    faults: [],
    pieces: { spread: 25, roll: 15, stop: 25 },
  };
}

/** A worker that has a run, or any worker if there is none for a while. */
async function busyWorker(shard: Shard): Promise<Started> {
  const { redis, keys } = shard;
  const busy = async () => {
    const open = await redis.zrange(keys.open, 0, '-1');
    const leases = open.length === 0 ? [] : await redis.mget(open.map((run) => keys.lease(run)));
    const pids = leases.map((holder) => Number(holder?.split('-')[0]));
    return shard.workers.find(({ pid }) => pids.includes(pid));
  };
  const worker = await until('a worker that has a run', EVERY_MS / 2, busy).catch(() => shard.workers[0]);
  if (worker === undefined) throw new Error('no worker lives');
  return worker;
}

/**
 * Kills one process of each kind per round, and waits for the replacements before the next round. Returns the counts.
 */
async function killInTurn(
  shard: Shard,
  sentinelRedis: SentinelRedis | undefined,
  forMs: number,
): Promise<ConcurrencyResult['killed']> {
  const killed = { bot: 0, worker: 0, master: 0, sentinel: 0 };
  const round = async (number: number) => {
    await shard.endWorker(await busyWorker(shard), 'SIGKILL');
    killed.worker += 1;
    killed.bot += 1;
    await Promise.all([shard.startWorker(), shard.replaceBot(number % BOTS)]);
    if (sentinelRedis !== undefined) {
      await sentinelRedis.kill();
      killed.master += 1;
      await sentinelRedis.restart();
      await sentinelRedis.restartSentinel(number);
      killed.sentinel += 1;
    }
  };
  const endMs = performance.now() + forMs;
  for (let number = 0; number < ROUNDS_MIN || performance.now() < endMs; number += 1) {
    const dueMs = performance.now() + EVERY_MS;
    await round(number);
    await delay(Math.max(0, Math.min(dueMs, endMs) - performance.now()));
  }
  return killed;
}

/** Every message in the channel belongs to a run or alert, and exists only once. */
function checkChannel({ deployment }: Shard, played: readonly ScenarioResult[], services: readonly string[]): string[] {
  const known = new Set([...played.map(({ runId }) => runId), ...services.map((service) => `am-${service}-1`)]);
  const { slack } = deployment;
  // Questions are shown in the channel, too, but belong to a thread.
  const roots = slack.messages('#ops').filter((message) => message.thread_ts === undefined);
  const keys = roots.flatMap((root) =>
    slack.thread('#ops', root.ts).map((message) => {
      // Files have no metadata, but their names are unique within a thread.
      const [file] = message.files ?? [];
      return file === undefined ? keyIn(message) : { run: keyIn(root).run, key: `file ${file.name}` };
    }),
  );
  const odd = keys
    .filter(({ run }) => !known.has(run))
    .map(({ run, key }) => `Slack shows ${key} of ${run || 'nobody'}`);
  return [...odd, ...duplicates(keys.map(({ run, key }) => `${run} ${key}`)).map((key) => `Slack shows ${key} twice`)];
}

async function checkStore({ engine, redis, keys }: Shard, played: readonly ScenarioResult[]): Promise<string[]> {
  const logged = (await engine.runs({ limit: 10_000, openOnly: false })).map(({ runId }) => runId);
  const wanted = played.map(({ runId }) => runId);
  const violations = (await engine.audit.verify()).faults.map(({ run, text }) => `${run}: ${text}`);
  const lost = wanted.filter((run) => !logged.includes(run)).map((run) => `run ${run} is lost`);
  const odd = logged.filter((run) => !wanted.includes(run)).map((run) => `run ${run} was never requested`);
  const open = await redis.zrange(keys.open, 0, '-1');
  return [...violations, ...lost, ...odd, ...open.map((run) => `run ${run} is still open`)];
}

/** Plays one run after another until the signal. */
async function playRuns(
  parts: { shard: Shard; hosts: Parameters<typeof play>[0]; seed: number },
  signal: AbortSignal,
): Promise<ScenarioResult[]> {
  const all: ScenarioResult[] = [];
  for (let seed = parts.seed; !signal.aborted; seed += STREAMS) {
    const { played } = await play(parts.hosts, parts.shard, drawCalmScenario(seed));
    all.push(played);
  }
  return all;
}

async function openSetup(kind: Kind, workerFile: string) {
  const hosts = await openLoopbackHosts();
  const webhooks: Webhooks = {
    ports: await Promise.all(Array.from({ length: BOTS }, freePort)),
    token: 'concurrency-0123456789-concurrency',
  };
  let sentinelRedis: SentinelRedis | undefined;
  const openSentinelRedis = async () => (sentinelRedis = await startSentinelRedis());
  const shard = await openShard(hosts, {
    name: 'concurrency',
    workerFile,
    bots: webhooks.ports.map((port) => ({ KEYBUZZ_HTTP: `127.0.0.1:${port}` })),
    openRedis: kind === 'one Redis' ? startRedis : openSentinelRedis,
    environment: { KEYBUZZ_WEBHOOK_TOKEN: webhooks.token, KEYBUZZ_MONITOR: 'chaos', KEYBUZZ_MONITOR_MS: MONITOR_MS },
  }).catch(async (error: unknown) => {
    // Otherwise jest reports the leak instead of this error.
    await hosts.close();
    throw error;
  });
  return { hosts, shard, webhooks, sentinelRedis };
}

/**
 * Runs two bots and three workers on one Redis. Every ten seconds one of each is killed, while runs, approvals and
 * alerts continue.
 */
export async function playConcurrency(kind: Kind, forMs: number): Promise<ConcurrencyResult> {
  const startMs = performance.now();
  const worker = await bundle(join(import.meta.dirname, '../worker.ts'));
  const { hosts, shard, webhooks, sentinelRedis } = await openSetup(kind, worker.file);
  try {
    await shard.prepare(drawCalmScenario(0));
    const over = new AbortController();
    const { signal } = over;
    const views = Array.from({ length: STREAMS }, (_, at): Shard => {
      return { ...shard, name: `concurrency-${at}`, lock: `chaos-concurrency-${at}`, prepare: () => Promise.resolve() };
    });
    for (const { lock } of views) await hosts.prepare(`keybuzz-${lock}`);
    const [killed, services, ...streams] = await Promise.all([
      killInTurn(shard, sentinelRedis, forMs).finally(() => over.abort()),
      fireAlerts(webhooks, signal),
      ...views.map((view, at) => playRuns({ shard: view, hosts, seed: at }, signal)),
    ]);
    const played = streams.flat();
    const latestResults = await shard.engine.alerts.latestResults();
    const ageMs = shard.engine.nowMs() - Date.parse(latestResults[0]?.at ?? '');
    const violations = [
      ...played.flatMap(({ runId, violations: own }) => own.map((fault) => `run ${runId}: ${fault}`)),
      ...(await checkAlerts(shard, services)),
      ...checkChannel(shard, played, services),
      ...(await checkStore(shard, played)),
      ...(ageMs < 30_000 ? [] : [`the monitor last checked ${ageMs} ms ago`]),
    ];
    return {
      violations,
      runs: played.length,
      alerts: services.length,
      killed,
      tookMs: performance.now() - startMs,
    };
  } finally {
    await shard.close();
    await hosts.close();
    await worker.remove();
  }
}
