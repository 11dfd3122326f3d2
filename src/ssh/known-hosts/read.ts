import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { ConfigError, isMissing, getOsCode } from '../../core/errors.ts';
import { visibleText } from '../../core/visible-text.ts';
import type { SshTarget } from '../protocol/target.ts';
import { hasWildcard, isHashed, matchingNames, listNames } from './match.ts';

export interface HostKey {
  /** `ssh-ed25519`, `ssh-rsa`, `ecdsa-sha2-nistp256` ... */
  type: string;
  keyBase64: string;
}

/** One line of known_hosts that names a key. */
export interface KnownHostEntry {
  /** Names, addresses, `[address]:port`, patterns with `*`, `?` and `!`, or a single hashed `|1|salt|hash`. */
  names: string[];
  key: HostKey;
  /** `@revoked`: this key must never be accepted. */
  isRevoked: boolean;
}

export interface KnownHosts {
  entries: readonly KnownHostEntry[];
  /** By plain name, in lower case. */
  byName: ReadonlyMap<string, readonly KnownHostEntry[]>;
  /** Entries with a hashed name or a wildcard, which can only be searched one by one. */
  unindexed: readonly KnownHostEntry[];
}

/** A target's keys. It is enrolled if any are `accepted`; a key in both lists is revoked. */
export interface KnownKeys {
  accepted: HostKey[];
  revoked: HostKey[];
}

/** A missing file counts as empty. Throws ConfigError with file and line if it is invalid. */
export function loadKnownHosts(file: string): KnownHosts {
  try {
    return parseKnownHosts(readFileSync(file, 'utf8'), file);
  } catch (error) {
    if (isMissing(error)) return indexKnownHosts([]);
    throw toConfigError(file, error);
  }
}

function toConfigError(file: string, cause: unknown): ConfigError {
  if (cause instanceof ConfigError) return cause;
  return new ConfigError(`${file} can't be read (${getOsCode(cause) ?? String(cause)}).`, {
    code: 'KEYBUZZ_KNOWN_HOSTS_UNREADABLE',
    fix: 'Make it a file that the worker can read.',
    cause,
  });
}

/** known_hosts as one process sees it. Each call checks whether the file has changed. */
export interface KnownHostsFile {
  /** The newest valid version. */
  current: () => KnownHosts;
  /** What is wrong with the file now; undefined: it is valid and in force. */
  error: () => ConfigError | undefined;
}

/**
 * Reads the file now (throws ConfigError), and again whenever it has changed. While it is invalid the previous version
 * stays in force, so that a typo doesn't cut off all hosts; the caller must alert people.
 */
export function openKnownHosts(file: string): KnownHostsFile {
  let known = indexKnownHosts([]);
  let loaded: string | undefined;
  function reload(): ConfigError | undefined {
    try {
      const stat = statSync(file, { bigint: true, throwIfNoEntry: false });
      const version = stat === undefined ? '' : `${stat.ino} ${stat.size} ${stat.mtimeNs} ${stat.ctimeNs}`;
      if (version !== loaded) known = loadKnownHosts(file);
      loaded = version;
      return undefined;
    } catch (error) {
      return toConfigError(file, error);
    }
  }
  const error = reload();
  if (error !== undefined) throw error;
  return {
    current() {
      reload();
      return known;
    },
    error: reload,
  };
}

/** Indexes the entries. */
export function indexKnownHosts(entries: readonly KnownHostEntry[]): KnownHosts {
  const byName = new Map<string, KnownHostEntry[]>();
  for (const entry of entries) {
    for (const name of new Set(entry.names.map((each) => each.toLowerCase()))) {
      const same = byName.get(name);
      if (same === undefined) byName.set(name, [entry]);
      else same.push(entry);
    }
  }
  const unindexed = entries.filter(({ names }) => names.some((name) => isHashed(name) || hasWildcard(name)));
  return { entries, byName, unindexed };
}

/** Throws ConfigError for a damaged line. OpenSSH would skip it, but it may have been meant to revoke a key. */
export function parseKnownHosts(text: string, file = 'known_hosts'): KnownHosts {
  const entries: KnownHostEntry[] = [];
  text.split('\n').forEach((line, index) => {
    const entry = parseEntry(line);
    if (entry === 'malformed') {
      throw new ConfigError(`${file} line ${index + 1} is not "<names> <key type> <base64 key>".`, {
        code: 'KEYBUZZ_KNOWN_HOSTS_INVALID',
        fix: 'Correct or remove that line.',
      });
    }
    if (entry) entries.push(entry);
  });
  return indexKnownHosts(entries);
}

/** The key types that we negotiate, and how many fields such a key has. */
const KEY_FIELDS = new Map([
  ['ssh-ed25519', 2],
  ['ssh-rsa', 3],
  ['ecdsa-sha2-nistp256', 3],
  ['ecdsa-sha2-nistp384', 3],
  ['ecdsa-sha2-nistp521', 3],
]);
const HASHED_NAME = /^\|1(?:\|[A-Za-z0-9+/]{27}=){2}$/;
/** Names, bits, exponent and modulus. */
const SSH1_LINE = /^\S+(?:\s+\d+){3}(?:\s|$)/;

/** Undefined for a line that is of no use to us: a comment, a certificate authority, a key type we never negotiate. */
export function parseEntry(written: string): KnownHostEntry | 'malformed' | undefined {
  const line = visibleText(written).trim();
  if (line === '' || line.startsWith('#') || SSH1_LINE.test(line)) return undefined;
  const words = line.split(/\s+/);
  const marker = line.startsWith('@') ? words.shift() : undefined;
  if (marker === '@cert-authority') return undefined;
  const isRevoked = marker === '@revoked';
  const [names = '', type = '', encoded = ''] = words;
  if (marker !== undefined && !isRevoked) return 'malformed';
  if (isHashed(names) && !HASHED_NAME.test(names)) return 'malformed';
  const key = parseKey(type, encoded);
  return typeof key === 'object' ? { names: names.split(','), key, isRevoked } : key;
}

function parseKey(type: string, keyBase64: string): HostKey | 'malformed' | undefined {
  const key = Buffer.from(keyBase64, 'base64');
  if (readKeyType(key) !== type) return 'malformed';
  if (!KEY_FIELDS.has(type)) return undefined;
  // Keys are compared as text: with characters missing or added, a revoked one would never match.
  const isIntact = countFields(key) === KEY_FIELDS.get(type) && key.toString('base64') === keyBase64;
  return isIntact ? { type, keyBase64 } : 'malformed';
}

/** Each field starts with its length. Undefined if the last one is cut off. */
function countFields(key: Buffer): number | undefined {
  let fields = 0;
  let at = 0;
  for (; at + 4 <= key.length; at += 4 + key.readUInt32BE(at)) fields += 1;
  return at === key.length ? fields : undefined;
}

/** Reads the type from the key itself (RFC 4253 section 6.6); undefined if it is not a key. */
export function readKeyType(key: Buffer): string | undefined {
  if (key.length < 4) return undefined;
  const length = key.readUInt32BE(0);
  if (length === 0 || length > 64 || key.length < 4 + length) return undefined;
  return key.toString('latin1', 4, 4 + length);
}

/** The entries that match one of these names, each with the first such name. */
function entriesFor(known: KnownHosts, names: readonly string[]): (KnownHostEntry & { name: string })[] {
  const candidates = new Set([...names.flatMap((name) => known.byName.get(name) ?? []), ...known.unindexed]);
  return [...candidates].flatMap((entry) => {
    const [name] = matchingNames(entry.names, names);
    return name === undefined ? [] : [{ ...entry, name }];
  });
}

/**
 * The keys pinned for a target, and those revoked under any of its names. A line for one of its names hides those for
 * its worse names, unless it has a wildcard.
 */
export function findKnownKeys(known: KnownHosts, target: SshTarget): KnownKeys {
  const names = listNames(target);
  const found = entriesFor(known, names);
  const pins = found.filter(({ isRevoked }) => !isRevoked);
  const exact = pins.filter((pin) => !pin.names.some(hasWildcard));
  const best = Math.min(...exact.map(({ name }) => names.indexOf(name)));
  const aliases = (target.aliases ?? []).flatMap((alias) => listNames({ ...target, host: alias, address: alias }));
  return {
    accepted: pins.filter(({ name }) => names.indexOf(name) <= best).map(({ key }) => key),
    revoked: [...found, ...entriesFor(known, aliases)].filter(({ isRevoked }) => isRevoked).map(({ key }) => key),
  };
}

/** In the format of `ssh-keygen -l`: `SHA256:` and unpadded base64. */
export function formatFingerprint(key: Buffer): string {
  return `SHA256:${createHash('sha256').update(key).digest('base64').replace(/=+$/, '')}`;
}
