import { createKeys } from './keys.ts';
import type { LogStore } from './run-log.ts';

/** Returns the names that a module's checks have last found, such as `shop/api`. Returns none before the first check. */
export async function readKnownNames({ redis, prefix }: LogStore, module: string): Promise<string[]> {
  return (await redis.get(createKeys(prefix).knownNames(module)))?.match(/\S+/g) ?? [];
}

/** Replaces the names that a module's checks have found. */
export async function saveKnownNames(
  { redis, prefix }: LogStore,
  module: string,
  names: readonly string[],
): Promise<void> {
  await redis.set(createKeys(prefix).knownNames(module), [...new Set(names)].join(' '));
}
