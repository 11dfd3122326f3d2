import { createHmac } from 'node:crypto';
import type { SshTarget } from '../protocol/target.ts';

/** The names under which OpenSSH records a host: `[name]:port` for ports other than 22. */
export function listOwnNames({ host, address, port }: SshTarget): string[] {
  return [host, address].map((name) => (port === 22 ? name : `[${name}]:${port}`).toLowerCase());
}

/**
 * The names under which a host is looked up, best first. The inventory name comes before the address, which may have
 * belonged to another host before; `[name]:port` comes before the plain name, as in OpenSSH.
 */
export function listNames(target: SshTarget): string[] {
  return [...new Set([...listOwnNames(target), ...listOwnNames({ ...target, port: 22 })])];
}

/** True for `|1|salt|hash`. */
export const isHashed = (pattern: string): boolean => pattern.startsWith('|');

/** True for `!redis-01`. */
export const isNegated = (pattern: string): boolean => pattern.startsWith('!');

/** True if the pattern can stand for several hosts. */
export const hasWildcard = (pattern: string): boolean => /[*?]/.test(pattern);

/** Whether one pattern matches a name in lower case (sshd(8), SSH_KNOWN_HOSTS FILE FORMAT). A negated one never does. */
export function matches(pattern: string, name: string): boolean {
  if (isHashed(pattern)) {
    const [, , salt = '', hash] = pattern.split('|');
    return createHmac('sha1', Buffer.from(salt, 'base64')).update(name).digest('base64') === hash;
  }
  if (!hasWildcard(pattern)) return pattern.toLowerCase() === name;
  const escaped = pattern.replace(/[^\w*?]/g, '\\$&');
  return new RegExp(`^${escaped.replace(/\*+/g, '.*').replaceAll('?', '.')}$`, 'i').test(name);
}

/**
 * Those of a host's names that a line's patterns match. None if the line excludes any of them: `!redis-01,*` must not
 * apply to redis-01 through its address.
 */
export function matchingNames(patterns: readonly string[], names: readonly string[]): string[] {
  const isExcluded = patterns
    .filter(isNegated)
    .some((pattern) => names.some((name) => matches(pattern.slice(1), name)));
  return isExcluded ? [] : names.filter((name) => patterns.some((pattern) => matches(pattern, name)));
}
