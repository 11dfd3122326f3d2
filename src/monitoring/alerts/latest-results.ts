import * as z from 'zod';
import { parseJson } from '../../core/json.ts';
import { CheckResult } from '../../modules/contract/checks.ts';
import { HostProblem } from '../../jobs/run/events.ts';
import { withRedisErrors } from '../../jobs/store/redis.ts';
import type { LogStore } from '../../jobs/store/run-log.ts';

/** The monitor's latest results of one module. */
export const LatestResults = z.object({
  module: z.string(),
  /** When the module was checked, ISO 8601, UTC. */
  at: z.string(),
  results: z.array(CheckResult),
  /** Unreachable hosts, and why. */
  unreachable: z.array(HostProblem),
  /** A sentence that says why the module could not be checked at all. It is empty if the module was checked. */
  problem: z.string(),
  /** True if no host has the service installed, whether running or stopped. It is only true if every host has responded. */
  isAbsent: z.boolean().optional(),
  /** True if the inventory lacks the module's hosts, and the module was never deployed or adopted. */
  lacksHosts: z.boolean().optional(),
  /** True if none of the module's hosts is enrolled. */
  isUnenrolled: z.boolean().optional(),
  /** True before the first deploy of a module that `lacksSettingsAtFirst`. Its failing checks are no fault then. */
  isUnmanaged: z.boolean().optional(),
});
export type LatestResults = z.infer<typeof LatestResults>;

/** A module to monitor, and its interval. */
export interface Monitored {
  module: string;
  everyMs: number;
}

/** Replaces the latest results of one module. */
export async function saveLatestResults({ redis, keys }: LogStore, latest: LatestResults): Promise<void> {
  await redis.hset(keys.latestResults, latest.module, JSON.stringify(latest));
}

/** The latest results of every module that has ever been checked. */
export async function readLatestResults({ redis, keys }: LogStore): Promise<LatestResults[]> {
  const kept = await redis.hgetall(keys.latestResults);
  return Object.values(kept).flatMap((text) => {
    const parsed = LatestResults.safeParse(parseJson(text));
    return parsed.success ? [parsed.data] : [];
  });
}

/** The modules to monitor, according to the worker that started last. */
export async function readMonitored({ redis, keys }: LogStore): Promise<Monitored[]> {
  const all = await redis.hgetall(keys.monitored);
  return Object.entries(all).map(([module, everyMs]) => ({ module, everyMs: Number(everyMs) }));
}

/** Replaces the list of monitored modules. */
export async function writeMonitored({ redis, keys }: LogStore, monitored: readonly Monitored[]): Promise<void> {
  const { monitored: key } = keys;
  const transaction = redis.multi().del(key);
  for (const { module, everyMs } of monitored) transaction.hset(key, module, everyMs);
  await withRedisErrors(transaction.exec());
}
