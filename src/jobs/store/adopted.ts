import type { LogStore } from './run-log.ts';

/** Names of the adopted modules. */
export function readAdopted({ redis, keys }: LogStore): Promise<string[]> {
  return redis.smembers(keys.adopted);
}

/** Marks a module as adopted, or records when that was undone. */
export async function setAdopted({ redis, keys, clock }: LogStore, module: string, isAdopted: boolean): Promise<void> {
  const { adopted, released } = keys;
  if (!isAdopted) await redis.hset(released, module, clock.nowMs());
  await (isAdopted ? redis.sadd(adopted, module) : redis.srem(adopted, module));
}
