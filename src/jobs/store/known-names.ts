import type { LogStore } from './run-log.ts';

/** Returns the names that a module's checks have last found, such as `shop/api`. Returns none before the first check. */
export async function readKnownNames({ redis, keys }: LogStore, module: string): Promise<string[]> {
  return (await redis.get(keys.knownNames(module)))?.match(/\S+/g) ?? [];
}

/** Replaces the names that a module's checks have found. */
export async function saveKnownNames(
  { redis, keys }: LogStore,
  module: string,
  names: readonly string[],
): Promise<void> {
  await redis.set(keys.knownNames(module), [...new Set(names)].join(' '));
}
