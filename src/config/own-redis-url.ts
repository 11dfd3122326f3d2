import { randomBytes } from 'node:crypto';
import { parseRedisUrl, type RedisEndpoint } from './redis-url.ts';
import { ConfigError } from '../core/errors.ts';

/** Where keybuzz-redis.service listens. */
export const OWN_SOCKET = '/run/keybuzz-redis/redis.sock';

/** Where keybuzz-redis.service listened in version 1.0.0. */
const OLD_ADDRESS = { host: '127.0.0.1', port: 6390 };

/** A URL of the package's own Redis, with a new random password. An empty `user` is Redis's default user. */
export function createOwnRedisUrl(user: string, database = 0): string {
  const query = database === 0 ? '' : `?db=${database}`;
  return `redis+unix://${user}:${randomBytes(32).toString('hex')}@${OWN_SOCKET}${query}`;
}

/**
 * The endpoint of a URL that names the package's own Redis, by its socket or by its old TCP port. Returns undefined for
 * any other Redis, and for an invalid URL, which the check of the settings reports.
 */
export function parseOwnRedisUrl(url = ''): RedisEndpoint | undefined {
  try {
    const endpoint = parseRedisUrl(url);
    const isSocket = endpoint.kind === 'socket' && endpoint.path === OWN_SOCKET;
    const isOldPort =
      endpoint.kind === 'single' && endpoint.host === OLD_ADDRESS.host && endpoint.port === OLD_ADDRESS.port;
    return isSocket || isOldPort ? endpoint : undefined;
  } catch (error) {
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
}
