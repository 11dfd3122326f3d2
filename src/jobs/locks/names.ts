import type { Module } from '../../modules/contract/module.ts';

/** Serialises enrollments: all of them write the one known_hosts file. */
export const KNOWN_HOSTS_LOCK = 'known-hosts';

/** Every lock that a run can take, sorted. */
export function lockNames(modules: readonly Pick<Module, 'locks'>[]): string[] {
  return [...new Set([...modules.flatMap(({ locks }) => locks), KNOWN_HOSTS_LOCK])].sort();
}
