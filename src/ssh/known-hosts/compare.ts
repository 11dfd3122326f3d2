import { readFile } from 'node:fs/promises';
import type { SshTarget } from '../protocol/target.ts';
import { findKnownKeys, indexKnownHosts, parseEntry, type HostKey, type KnownKeys } from './read.ts';

/**
 * What a user's own known_hosts has for each name and address of a host. Nothing is trusted because of it, so damaged
 * lines are skipped, and a file that can't be read counts as empty.
 */
export async function readUserKeys(file: string | undefined, target: SshTarget): Promise<KnownKeys[]> {
  const text = file === undefined ? '' : await readFile(file, 'utf8').catch(() => '');
  const entries = text.split('\n').map(parseEntry);
  const known = indexKnownHosts(entries.filter((entry) => typeof entry === 'object'));
  const { host, address, aliases = [], ...rest } = target;
  return [host, address, ...aliases].map((name) => findKnownKeys(known, { ...rest, host: name, address: name }));
}

/** How a host's key relates to those of `readUserKeys`. A conflict under one name outweighs a match under another. */
export function compareKey(key: HostKey, byName: readonly KnownKeys[]): 'new' | 'known' | 'conflicting' {
  const isSame = ({ keyBase64 }: HostKey) => keyBase64 === key.keyBase64;
  const conflicts = ({ accepted, revoked }: KnownKeys) =>
    revoked.some(isSame) || (accepted.some(({ type }) => type === key.type) && !accepted.some(isSame));
  if (byName.some(conflicts)) return 'conflicting';
  const all = byName.flatMap(({ accepted }) => accepted);
  if (all.length === 0) return 'new';
  // An impostor must not pass as new by offering only another type of key.
  return all.some(isSame) ? 'known' : 'conflicting';
}
