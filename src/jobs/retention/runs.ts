import type { Plan } from '../../modules/contract/plan.ts';
import { RunEvent } from '../run/events.ts';
import { findExpiry } from '../run/expiry.ts';
import type { LogStore } from '../store/append.ts';
import { compressLog, readEntries } from '../store/log-entries.ts';
import { firstBrokenEvent, parseWritten } from '../store/verify-chain.ts';

/** KEYS: log, output, message refs, outbox, runs, runs of its verb and module, first run. ARGV: run id. */
const DELETE = `
redis.call('SET', KEYS[7], redis.call('ZRANGE', KEYS[5], 0, 0)[1] or ARGV[1], 'NX')
redis.call('HDEL', KEYS[4], ARGV[1])
redis.call('DEL', KEYS[1], KEYS[2], KEYS[3])
redis.call('ZREM', KEYS[5], ARGV[1])
redis.call('ZREM', KEYS[6], ARGV[1])`;

async function deleteRun({ redis, keys }: LogStore, runId: string, { verb, module }: Plan): Promise<void> {
  const own = [keys.log(runId), keys.output(runId), keys.messageRefs(runId)];
  const shared = [keys.outbox, keys.runs, keys.runsByCommand(verb, module), keys.firstRun];
  await redis.eval(DELETE, 7, ...own, ...shared, runId);
}

/** Deletes or compresses a run; only its own log decides which. Returns when (epoch ms) it is due again, if ever. */
async function pruneRun(store: LogStore, runId: string): Promise<number | undefined> {
  const entries = await readEntries(store, runId);
  const written = entries.map(({ json }) => parseWritten(json));
  // A log that was tampered with stays as it is, because it is evidence.
  if (written.length < 2 || firstBrokenEvent(written) !== undefined) return undefined;
  const [first, last] = [written[0], written.at(-1)].map((event) => RunEvent.safeParse(event).data);
  if (first?.body.type !== 'run.requested') return undefined;
  const expiresMs = last?.body.type === 'run.ended' ? findExpiry(first.body, Date.parse(last.at)) : undefined;
  if (expiresMs !== undefined && expiresMs <= store.clock.nowMs()) {
    await deleteRun(store, runId, first.body.plan);
    return undefined;
  }
  await compressLog(store, runId, entries);
  return expiresMs;
}

/** Compresses the logs of runs that ended a day ago, and deletes expired runs. Several workers may do so at once. */
export async function pruneRuns(store: LogStore, signal?: AbortSignal): Promise<void> {
  const { redis, keys, clock } = store;
  const { retention } = keys;
  await clock.sync();
  for (const runId of await redis.zrangebyscore(retention, '-inf', clock.nowMs())) {
    if (signal?.aborted) return;
    const dueMs = await pruneRun(store, runId);
    await (dueMs === undefined ? redis.zrem(retention, runId) : redis.zadd(retention, dueMs, runId));
  }
}
