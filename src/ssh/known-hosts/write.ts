import { mkdir, readFile, rmdir, stat } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import PQueue from 'p-queue';
import { BusyError, isMissing, getOsCode } from '../../core/errors.ts';
import { followLinks, writeAtomically } from '../../core/files.ts';
import type { SshTarget } from '../protocol/target.ts';
import { hasWildcard, isNegated, matches, matchingNames, listNames, listOwnNames } from './match.ts';
import { parseEntry, type HostKey } from './read.ts';

const LOCK_WAIT_MS = 5_000;
const LOCK_POLL_MS = 20;

/** An older lock was left behind by a crashed process: writing takes far less. */
const LOCK_STALE_MS = 30_000;

/** Writers of one process take turns: dozens that poll for the lock would run out of time. */
const writers = new PQueue({ concurrency: 1 });

/**
 * Makes this the host's only key in known_hosts, atomically. Other hosts keep their keys, and revocations stay. A symbolic
 * link stays one, and the file keeps its permissions.
 */
export async function writeHostKey(file: string, target: SshTarget, key: HostKey): Promise<void> {
  await writers.add(async () => writeLocked(await followLinks(file), target, key));
}

async function writeLocked(file: string, target: SshTarget, key: HostKey): Promise<void> {
  const unlock = await lock(`${file}.lock`);
  try {
    const before = await readFile(file, 'utf8').catch((error: unknown) => {
      if (isMissing(error)) return '';
      throw error;
    });
    const after = withOnlyKey(before, target, key);
    if (after !== before) await writeAtomically(file, after, { mode: 0o644 });
  } finally {
    await unlock();
  }
}

function withOnlyKey(text: string, target: SshTarget, key: HostKey): string {
  const names = listNames(target);
  const missing = new Set(listOwnNames(target));
  const lines = text.split('\n').flatMap((line) => {
    const entry = parseEntry(line);
    if (typeof entry !== 'object' || entry.isRevoked) return [line];
    const matched = matchingNames(entry.names, names);
    if (matched.length === 0 || entry.key.keyBase64 === key.keyBase64) {
      matched.forEach((name) => missing.delete(name));
      return [line];
    }
    const others = withoutNames(entry.names, matched);
    return others.every(isNegated) ? [] : [line.replace(/\S+/, () => others.join(','))];
  });
  if (lines.at(-1) === '') lines.pop();
  if (missing.size > 0) lines.push(`${[...missing].join(',')} ${key.type} ${key.keyBase64}`);
  return `${lines.join('\n')}\n`;
}

/** Patterns that match the same hosts except these: plain and hashed names go, wildcards get an exception. */
function withoutNames(patterns: readonly string[], names: readonly string[]): string[] {
  const kept = patterns.filter((pattern) => hasWildcard(pattern) || !names.some((name) => matches(pattern, name)));
  return [...kept, ...matchingNames(kept, names).map((name) => `!${name}`)];
}

/** Uses a directory as the lock: mkdir is atomic, also on a network file system. */
async function lock(path: string): Promise<() => Promise<void>> {
  const deadline = performance.now() + LOCK_WAIT_MS;
  for (;;) {
    try {
      await mkdir(path);
      return () => rmdir(path);
    } catch (error) {
      if (getOsCode(error) !== 'EEXIST') throw error;
    }
    const age = await stat(path).then(
      (found) => Date.now() - found.mtimeMs,
      () => 0,
    );
    if (age > LOCK_STALE_MS) await rmdir(path).catch(() => undefined);
    else if (performance.now() > deadline) throw busy(path);
    else await delay(LOCK_POLL_MS);
  }
}

function busy(path: string): BusyError {
  return new BusyError(`known_hosts has been locked by another process for ${LOCK_WAIT_MS / 1000} s (${path}).`, {
    code: 'KEYBUZZ_KNOWN_HOSTS_BUSY',
    fix: 'Try again in 30 s. A lock left by a crash expires by then.',
  });
}
