import { resolve } from 'node:path';
import * as z from 'zod';
import { isZone } from '../core/clock.ts';
import { ConfigError } from '../core/errors.ts';
import { projectFile } from '../core/project-file.ts';
import { Secret } from '../core/secret.ts';
import { parseRedisUrl, type RedisEndpoint } from './redis-url.ts';

function secret(name: string, prefix: string, charsMin = 0): z.ZodType<Secret> {
  return z
    .string()
    .min(charsMin, `is shorter than ${charsMin} characters`)
    .startsWith(prefix, prefix === '' ? 'is missing' : `does not start with ${prefix}`)
    .regex(/^\S+$/, 'contains a space or a line break')
    .transform((value) => new Secret(name, value));
}

function integer(min: number, max: number) {
  const what = `is not a whole number from ${min} to ${max}`;
  return z
    .string()
    .regex(/^[0-9]{1,9}$/, what)
    .transform(Number)
    .pipe(z.number().min(min, what).max(max, what));
}

const path = z.string().transform((value) => resolve(value));
const shippedFile = (name: string) =>
  z
    .string()
    .prefault(projectFile(`inventory/${name}`))
    .pipe(path);

const url = (fallback: string) =>
  z.url({ protocol: /^https?$/, error: 'is not an http or https URL' }).prefault(fallback);

const secretUrl = (name: string) =>
  z
    .url({ protocol: /^https?$/, error: 'is not an http or https URL' })
    .transform((value) => new Secret(name, new URL(value).href));

const redisUrl = z.string().transform((value, context): RedisEndpoint => {
  try {
    return parseRedisUrl(value);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    context.issues.push({ code: 'custom', message: error.message, input: '' });
    return z.NEVER;
  }
});

/** `8080`, `:8080`, `127.0.0.1:8080`, `[::1]:8080`. Port 0: any free port. */
const listenAddress = z
  .string()
  .regex(/^(?:\[[0-9a-f:]+\]|[a-z0-9.-]*):[0-9]{1,5}$|^[0-9]{1,5}$/i, 'is not an address such as 127.0.0.1:9600')
  .transform((value) => {
    const colon = value.lastIndexOf(':');
    const host = value.slice(0, Math.max(colon, 0)).replace(/^\[|\]$/g, '');
    return { host: host === '' ? '127.0.0.1' : host, port: Number(value.slice(colon + 1)) };
  })
  .refine(({ port }) => port <= 65_535, 'has an invalid port');

/** A list of module names; undefined for `all`, empty for `off`. */
const monitored = z
  .string()
  .regex(/^[a-z0-9]+(?:-[a-z0-9]+)*(?:,[a-z0-9]+(?:-[a-z0-9]+)*)*$/, 'is not all, off or a list of modules')
  .transform((value) => (value === 'all' ? undefined : value === 'off' ? [] : value.split(',')));

/** `08:00 Europe/Paris`, or `08:00` in this machine's time zone; undefined for `off`. */
const timeOfDay = z
  .string()
  .regex(/^(?:off|(?:[01]\d|2[0-3]):[0-5]\d(?: [A-Za-z0-9_+/-]{1,40})?)$/, 'is not a time such as 08:00 Europe/Paris')
  .transform((value) => {
    const [at = '', zone = Intl.DateTimeFormat().resolvedOptions().timeZone] = value.split(' ');
    return at === 'off' ? undefined : { at, zone };
  })
  .refine((time) => time === undefined || isZone(time.zone), 'has an unknown time zone');

export const DEFAULT_CREDENTIALS = '/opt/keybuzz/credentials';
export const DEFAULT_IMPORT = '/opt/keybuzz-installer/credentials';

export const CHANNEL_ID = /^[CG][A-Z0-9]{2,20}$/;

export const LOG_LEVELS = ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'] as const;

/** Variables that every process reads. */
export const SharedVariables = z.object({
  REDIS_URL: redisUrl
    .prefault('redis://127.0.0.1:6379/0')
    .describe(
      "KeyBuzz's own Redis; also `redis+unix://[user:password@]/path[?db=0]`, `rediss://`, or `redis+sentinel://[:password@]host:26379,host:26379/<name>`",
    ),
  KEYBUZZ_REDIS_PREFIX: z
    .string()
    .regex(/^[A-Za-z0-9_-]{1,40}$/, 'is not a word of at most 40 letters, digits, - and _')
    .default('keybuzz')
    .describe('Must differ if two installations share a Redis'),
  KEYBUZZ_INVENTORY: shippedFile('servers.tsv').describe('The hosts; `platform.yaml` is in the same folder'),
  KEYBUZZ_POLICY: shippedFile('policy.yaml').describe('Who may do and approve what'),
  KEYBUZZ_OPS_CHANNEL: z
    .string()
    .regex(CHANNEL_ID, 'is not a channel ID')
    .optional()
    .describe('ID of the channel for alerts, the digest and runs from the terminal'),
  KEYBUZZ_SSH_PORT: integer(1, 65_535).prefault('22').describe('The SSH port of all hosts'),
  KEYBUZZ_LEASE_MS: integer(100, 600_000)
    .prefault('15000')
    .describe('A run moves to another worker when its own has not responded for this long'),
  KEYBUZZ_SWEEP_MS: integer(50, 600_000).prefault('5000').describe('How often to look for runs without a worker'),
  KEYBUZZ_HTTP: listenAddress
    .optional()
    .describe('Address of `/healthz`, `/readyz` and `/metrics`; with `keybuzz start`, the worker uses the next port'),
  LOG_LEVEL: z
    .enum(LOG_LEVELS, `is not one of ${LOG_LEVELS.join(', ')}`)
    .default('info')
    .describe(LOG_LEVELS.join(', ')),
});

/** Variables that only the bot reads. */
export const BotVariables = z.object({
  SLACK_BOT_TOKEN: secret('SLACK_BOT_TOKEN', 'xoxb-').describe('The Bot User OAuth Token'),
  SLACK_APP_TOKEN: secret('SLACK_APP_TOKEN', 'xapp-').describe('An app-level token with `connections:write`'),
  KEYBUZZ_WEBHOOK_TOKEN: secret('KEYBUZZ_WEBHOOK_TOKEN', '', 20)
    .optional()
    .describe("Alertmanager's token, of at least 20 characters"),
  KEYBUZZ_PAGE_URL: secretUrl('KEYBUZZ_PAGE_URL').optional().describe('Where to send pages'),
  KEYBUZZ_HEARTBEAT_URL: secretUrl('KEYBUZZ_HEARTBEAT_URL').optional().describe('Where to send heartbeats'),
  KEYBUZZ_HEARTBEAT_MS: integer(15_000, 86_400_000).prefault('60000').describe('Time between two heartbeats'),
  KEYBUZZ_DIGEST_AT: timeOfDay.prefault('08:00').describe('Time of the digest, such as `07:30 Europe/Paris`, or `off`'),
  SLACK_API_URL: url('https://slack.com/api/')
    .transform((value) => (value.endsWith('/') ? value : `${value}/`))
    .describe("Slack's API"),
});

/** Variables of the processes that execute commands: worker and terminal. */
export const CommandVariables = z.object({
  KEYBUZZ_TOTP_KEY: secret('KEYBUZZ_TOTP_KEY', '', 32)
    .optional()
    .describe('Encrypts the secrets of one-time codes; at least 32 random characters'),
});

/** Variables that only the worker reads. */
export const WorkerVariables = z.object({
  KEYBUZZ_KNOWN_HOSTS: shippedFile('known_hosts').describe("The hosts' SSH keys, in a writable folder"),
  KEYBUZZ_SSH_KEY: path.optional().describe('The private SSH key; required without `SSH_AUTH_SOCK`'),
  SSH_AUTH_SOCK: path.optional().describe('The socket of an SSH agent'),
  KEYBUZZ_CREDENTIALS: path.prefault(DEFAULT_CREDENTIALS).describe("Folder of the modules' passwords, with mode 0700"),
  KEYBUZZ_IMPORT: path.prefault(DEFAULT_IMPORT).describe('Folder of the credentials that `adopt` reads'),
  KEYBUZZ_UNREACHABLE_MS: integer(1_000, 3_600_000)
    .prefault('120000')
    .describe('A run is paused when a host has been unreachable for this long'),
  KEYBUZZ_MONITOR: monitored
    .prefault('all')
    .describe('`all`, `off`, or modules such as `redis,postgresql`; the same for all workers'),
  KEYBUZZ_MONITOR_MS: integer(500, 3_600_000).prefault('30000').describe('Time between two checks'),
  HCLOUD_TOKEN: secret('HCLOUD_TOKEN', '')
    .optional()
    .describe("Hetzner's API token, for `lb`, `reboot --hard` and emergency failovers"),
  HCLOUD_ENDPOINT: url('https://api.hetzner.cloud/v1').describe("Hetzner's API"),
});

/** How to correct each variable. */
export const VARIABLE_FIXES: Record<string, string> = {
  REDIS_URL:
    'Use redis://[user:password@]host[:port][/db], rediss://..., redis+unix://[user:password@]/path[?db=0] or redis+sentinel://host:port,host:port/master-name.',
  KEYBUZZ_REDIS_PREFIX: 'Use a word such as keybuzz.',
  KEYBUZZ_INVENTORY: 'Set it to the path of a valid servers.tsv.',
  KEYBUZZ_POLICY: 'Set it to the path of policy.yaml.',
  KEYBUZZ_OPS_CHANNEL: 'Use its ID, such as C0123456789. `keybuzz setup` looks it up for you.',
  KEYBUZZ_LEASE_MS: 'Use milliseconds, such as 15000.',
  KEYBUZZ_SWEEP_MS: 'Use milliseconds, such as 5000.',
  KEYBUZZ_HTTP: 'Use 127.0.0.1:9600, or leave it out to turn off the health endpoints.',
  LOG_LEVEL: 'Use info, or leave it out.',
  SLACK_BOT_TOKEN: 'Copy the Bot User OAuth Token from the Slack app (OAuth & Permissions).',
  SLACK_APP_TOKEN: 'Create an app-level token with connections:write (Basic Information).',
  SLACK_API_URL: 'Leave it out to use slack.com.',
  KEYBUZZ_KNOWN_HOSTS: 'Set it to the path of known_hosts, in a directory that exists.',
  KEYBUZZ_SSH_KEY: 'Set it to the path of a private key (chmod 600), or set SSH_AUTH_SOCK.',
  SSH_AUTH_SOCK: "Set it to the path of an SSH agent's socket, or set KEYBUZZ_SSH_KEY.",
  KEYBUZZ_SSH_PORT: 'Use a port number, such as 22.',
  KEYBUZZ_IMPORT: 'Set it to the directory with the credentials files of your running services, such as redis.env.',
  KEYBUZZ_CREDENTIALS: 'Set it to a directory that only the worker can read (chmod 700). It is created if missing.',
  KEYBUZZ_UNREACHABLE_MS: 'Use milliseconds, such as 120000.',
  KEYBUZZ_MONITOR: 'Use all, off, or modules such as redis,postgresql.',
  KEYBUZZ_MONITOR_MS: 'Use milliseconds, such as 30000.',
  KEYBUZZ_WEBHOOK_TOKEN: 'Use a random string of at least 20 characters, or leave it out to turn off webhooks.',
  KEYBUZZ_PAGE_URL: 'Use a URL that raises an alarm at once (see docs/paging.md), or leave it out.',
  KEYBUZZ_HEARTBEAT_URL: 'Use a URL that raises an alarm when requests stop (see docs/paging.md), or leave it out.',
  KEYBUZZ_HEARTBEAT_MS: 'Use milliseconds, such as 60000.',
  KEYBUZZ_DIGEST_AT: 'Use 08:00, 08:00 Europe/Paris, or off.',
  KEYBUZZ_TOTP_KEY: 'Use a random string of at least 32 characters (openssl rand -base64 32), or leave it out.',
  HCLOUD_TOKEN: 'Copy a token of the Hetzner Cloud project, or leave it out.',
  HCLOUD_ENDPOINT: 'Leave it out to use the API of Hetzner Cloud.',
};
