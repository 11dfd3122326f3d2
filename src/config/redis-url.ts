import { ConfigError } from '../core/errors.ts';
import { Secret } from '../core/secret.ts';

interface Options {
  db: number;
  username: string | undefined;
  password: Secret | undefined;
}

export interface Address {
  host: string;
  port: number;
}

/** How to connect to KeyBuzz's Redis: through a Unix socket, over TCP, or to the primary found through Sentinel. */
export type RedisEndpoint = Options &
  (
    | { kind: 'socket'; path: string }
    | (Address & { kind: 'single'; tls: boolean })
    | { kind: 'sentinel'; sentinels: Address[]; master: string }
  );

/** Default port of each supported scheme. */
const PORTS: Record<string, number> = { redis: 6379, rediss: 6379, 'redis+sentinel': 26379 };

/** The last `@` ends the password, which may contain `@`, `#` and `?`. */
const URL_PATTERN = /^([a-z+]+):\/\/(?:(.*)@)?([^@/?#]+)(\/[^?#]*)?$/;
const SOCKET_URL_PATTERN = /^redis\+unix:\/\/(?:(.*)@)?(\/[^@?#]+)(?:\?db=([^@]*))?$/;
const HOST_PATTERN = /^(?:\[([0-9a-f:.]+)\]|([a-z0-9._-]+))(?::([0-9]{1,5}))?$/i;

/** `what` must not contain the URL, which may include a password. */
function fault(what: string): ConfigError {
  return new ConfigError(what, { code: 'KEYBUZZ_REDIS_URL_INVALID', fix: 'Correct REDIS_URL.' });
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw fault('has a % in its user or password: write it as %25');
  }
}

function parseAddress(text: string, defaultPort: number): Address {
  const found = HOST_PATTERN.exec(text);
  const host = found?.[1] ?? found?.[2];
  const port = found?.[3] === undefined ? defaultPort : Number(found[3]);
  if (host === undefined) throw fault('has an invalid host');
  if (port < 1 || port > 65_535) throw fault(`has the invalid port ${port}`);
  return { host, port };
}

function parseDatabase(text: string): number {
  if (text === '') return 0;
  if (!/^[0-9]{1,3}$/.test(text)) throw fault('has an invalid database number');
  return Number(text);
}

function parseLogin(login: string): Pick<Options, 'username' | 'password'> {
  if (login.includes('/')) throw fault('has a / in its user or password: write it as %2F');
  const colon = login.indexOf(':');
  const username = decode(colon < 0 ? login : login.slice(0, colon));
  const password = colon < 0 ? '' : decode(login.slice(colon + 1));
  return {
    username: username === '' ? undefined : username,
    password: password === '' ? undefined : new Secret('REDIS_URL', password),
  };
}

function parseSocketUrl(url: string): RedisEndpoint {
  const [, login = '', path, db = ''] = SOCKET_URL_PATTERN.exec(url) ?? [];
  if (path === undefined) throw fault("doesn't end in the socket's absolute path, with an optional ?db=<number>");
  return { kind: 'socket', ...parseLogin(login), path, db: parseDatabase(db) };
}

/**
 * Reads a Redis URL in one of these forms. Throws ConfigError.
 *
 * - `redis+unix://[user:password@]/path[?db=N]`
 * - `redis://[user:password@]host[:port][/db]`, or `rediss://` for TLS
 * - `redis+sentinel://[user:password@]h1[:p1],h2[:p2]/master-name[/db]`
 */
export function parseRedisUrl(url: string): RedisEndpoint {
  if (url.startsWith('redis+unix://')) return parseSocketUrl(url);
  const [, scheme = '', login = '', authority = '', path = ''] = URL_PATTERN.exec(url) ?? [];
  const defaultPort = PORTS[scheme];
  if (defaultPort === undefined) throw fault('is not a Redis URL');
  const hosts = authority.split(',').map((part) => parseAddress(part, defaultPort));
  const parts = path.split('/').slice(1);
  const shared = parseLogin(login);
  if (scheme === 'redis+sentinel') {
    const [master = '', db = '', ...rest] = parts;
    if (!/^[a-z0-9._-]+$/i.test(master)) throw fault('has no `master-name` after the Sentinels');
    if (rest.length > 0) throw fault('has extra text after the database');
    return { kind: 'sentinel', ...shared, sentinels: hosts, master, db: parseDatabase(db) };
  }
  const [first, second] = hosts;
  if (first === undefined || second !== undefined) throw fault('has more than one host');
  if (parts.length > 1) throw fault('has extra text after the database');
  return { kind: 'single', ...shared, ...first, tls: scheme === 'rediss', db: parseDatabase(parts[0] ?? '') };
}

/** The TCP addresses to connect to first: of the server, or of its Sentinels. A Unix socket has none. */
export function listAddresses(endpoint: RedisEndpoint): Address[] {
  if (endpoint.kind === 'socket') return [];
  return endpoint.kind === 'single' ? [{ host: endpoint.host, port: endpoint.port }] : endpoint.sentinels;
}
