import { createKeys } from './keys.ts';
import { withRedisErrors } from './redis.ts';
import type { LogStore } from './run-log.ts';

/** The full names of the apps when the cluster was last checked; none if it never was. */
export async function readKnownApps({ redis, prefix }: LogStore): Promise<string[]> {
  return (await withRedisErrors(redis.get(createKeys(prefix).knownApps)))?.match(/\S+/g) ?? [];
}

/** Replaces the names of the known apps. */
export async function saveKnownApps({ redis, prefix }: LogStore, names: readonly string[]): Promise<void> {
  await withRedisErrors(redis.set(createKeys(prefix).knownApps, [...new Set(names)].join(' ')));
}
