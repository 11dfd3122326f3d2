import { keysOf } from './keys.ts';
import { answered } from './redis.ts';
import type { LogStore } from './run-log.ts';

/** Names of the adopted modules. */
export function readAdopted({ redis, prefix }: LogStore): Promise<string[]> {
  return answered(redis.smembers(keysOf(prefix).adopted));
}

export async function setAdopted(
  { redis, prefix, clock }: LogStore,
  module: string,
  isAdopted: boolean,
): Promise<void> {
  const { adopted, released } = keysOf(prefix);
  if (!isAdopted) await answered(redis.hset(released, module, clock.nowMs()));
  await answered(isAdopted ? redis.sadd(adopted, module) : redis.srem(adopted, module));
}
