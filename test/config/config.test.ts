import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { loadBotConfig, loadStartConfig, loadTerminalConfig, loadWorkerConfig } from '../../src/config/index.ts';
import { ConfigError } from '../../src/core/errors.ts';
import { socketDirectory } from '../helpers/socket-directory.ts';

let folder = '';
let key = '';

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'keybuzz-config-'));
  key = join(folder, 'id');
  writeFileSync(key, 'key', { mode: 0o600 });
});

afterEach(() => {
  rmSync(folder, { recursive: true });
});

const SLACK = { SLACK_BOT_TOKEN: 'xoxb-0000000000', SLACK_APP_TOKEN: 'xapp-1111111111' };
const worker = (env = {}) => ({ KEYBUZZ_SSH_KEY: key, KEYBUZZ_CREDENTIALS: join(folder, 'credentials'), ...env });

function listErrors(load: () => unknown): string[] {
  try {
    load();
  } catch (error) {
    if (error instanceof ConfigError) return error.message.split('\n').slice(1);
    throw error;
  }
  return [];
}

describe('loadBotConfig', () => {
  it('has a default for everything but the tokens', () => {
    const config = loadBotConfig(SLACK);
    expect(config).toMatchObject({
      redis: { kind: 'single', host: '127.0.0.1', port: 6379 },
      redisPrefix: 'keybuzz',
      opsChannel: undefined,
      http: undefined,
      logLevel: 'info',
      leaseMs: 15_000,
      sweepMs: 5_000,
      slack: { apiUrl: 'https://slack.com/api/' },
    });
    expect(config.inventory.hosts).toHaveLength(52);
    expect(config.policyFile).toMatch(/inventory\/policy\.yaml$/);
  });

  it('contains nothing about SSH, credentials or Hetzner', () => {
    const config = loadBotConfig({ ...SLACK, ...worker(), HCLOUD_TOKEN: 'hetzner-token-value' });
    expect(inspect(config, { depth: 9 })).not.toContain(folder);
    expect(Object.keys(config)).not.toEqual(expect.arrayContaining(['ssh']));
  });

  it.each([
    { KEYBUZZ_PAGE_URL: 'ftp://example.com/canary' },
    { KEYBUZZ_HEARTBEAT_URL: 'canary' },
    { KEYBUZZ_PAGE_URL: 'https://example.com/canary', KEYBUZZ_HEARTBEAT_URL: 'https://EXAMPLE.com:443/canary' },
    { KEYBUZZ_HEARTBEAT_MS: '14999' },
  ])('refuses %j, and names the variable but not its value', (variables) => {
    const errors = listErrors(() => loadBotConfig({ ...SLACK, ...variables })).join();
    for (const name of Object.keys(variables)) expect(errors).toContain(name);
    expect(errors).not.toContain('canary');
  });

  it('never prints a secret', () => {
    const config = loadBotConfig({ ...SLACK, REDIS_URL: 'redis://:hunter2hunter2@127.0.0.1' });
    const shown = `${JSON.stringify(config)} ${inspect(config, { depth: 9 })}`;
    expect(shown).not.toMatch(/xoxb-0|xapp-1|hunter2/);
    expect(config.slack.botToken.reveal()).toBe('xoxb-0000000000');
  });

  it('is deeply frozen', () => {
    const config = loadBotConfig(SLACK);
    expect(Object.isFrozen(config)).toBe(true);
    expect(Object.isFrozen(config.slack)).toBe(true);
    expect(Object.isFrozen(config.inventory.hosts[0])).toBe(true);
  });

  it('lists all faults at once, with variable and fix but without secrets', () => {
    const faults = listErrors(() =>
      loadBotConfig({
        SLACK_BOT_TOKEN: 'wrong-secret',
        SLACK_APP_TOKEN: 'wrong-secret',
        REDIS_URL: 'http://x',
        LOG_LEVEL: 'loud',
        KEYBUZZ_HTTP: 'nonsense',
        KEYBUZZ_LEASE_MS: '1s',
        SLACK_API_URL: 'slack',
      }),
    );
    const variables = faults.map((fault) => /^- (\w+):/.exec(fault)?.[1]).sort();
    expect(variables).toEqual([
      'KEYBUZZ_HTTP',
      'KEYBUZZ_LEASE_MS',
      'LOG_LEVEL',
      'REDIS_URL',
      'SLACK_API_URL',
      'SLACK_APP_TOKEN',
      'SLACK_BOT_TOKEN',
    ]);
    expect(faults.join('\n')).not.toContain('wrong-secret');
    for (const fault of faults) expect(fault).toMatch(/\. \S.*\.$/);
  });

  it('reads time and time zone of the daily digest, or that it is off', () => {
    const digestAt = (text: string) => loadBotConfig({ ...SLACK, KEYBUZZ_DIGEST_AT: text }).digest;
    expect(digestAt('07:30 Europe/Paris')).toEqual({ at: '07:30', zone: 'Europe/Paris' });
    expect(digestAt('07:30')).toEqual({ at: '07:30', zone: Intl.DateTimeFormat().resolvedOptions().timeZone });
    expect(digestAt('')).toMatchObject({ at: '08:00' });
    expect(digestAt('off')).toBeUndefined();
    for (const wrong of ['8:00', '24:00', '08:00 Nowhere/Land', 'noon']) {
      const faults = listErrors(() => loadBotConfig({ ...SLACK, KEYBUZZ_DIGEST_AT: wrong }));
      expect(faults).toEqual([expect.stringMatching(/KEYBUZZ_DIGEST_AT: .*Use 08:00, 08:00 Europe\/Paris, or off/)]);
    }
  });

  it('reports missing variables, including empty ones', () => {
    expect(listErrors(() => loadBotConfig({ SLACK_BOT_TOKEN: '' }))).toEqual([
      expect.stringContaining('SLACK_BOT_TOKEN: is missing'),
      expect.stringContaining('SLACK_APP_TOKEN: is missing'),
    ]);
  });

  it('includes the faults of the inventory', () => {
    const file = join(folder, 'servers.tsv');
    writeFileSync(file, 'ENV\tHOST\n');
    expect(listErrors(() => loadBotConfig({ ...SLACK, KEYBUZZ_INVENTORY: file })).join('\n')).toContain(
      'line 1: the header lacks IP_PUBLIQUE',
    );
  });

  it('needs a readable policy', () => {
    const faults = listErrors(() => loadBotConfig({ ...SLACK, KEYBUZZ_POLICY: join(folder, 'none.yaml') }));
    expect(faults).toEqual([expect.stringContaining("none.yaml can't be read")]);
  });

  it.each([
    'redis://10.0.0.123:6379',
    'redis://redis-02',
    'rediss://REDIS-03.keybuzz.io',
    'redis+sentinel://127.0.0.1,10.0.0.124/kb-redis-master',
    'redis://haproxy-01:6379',
    'redis://10.0.0.10:6379',
  ])("refuses %s: the bot can't use the Redis it has to repair", (url) => {
    expect(listErrors(() => loadBotConfig({ ...SLACK, REDIS_URL: url }))).toEqual([
      expect.stringMatching(/REDIS_URL: .* part of the Redis that KeyBuzz manages/),
    ]);
  });
});

describe('KEYBUZZ_SSH_PORT', () => {
  it('also reaches the bot, which plans the firewall rules', () => {
    const { botEnv, workerEnv } = loadStartConfig({ ...SLACK, KEYBUZZ_SSH_KEY: key, KEYBUZZ_SSH_PORT: '2222' });
    expect(loadBotConfig(botEnv).inventory.sshPort).toBe(2222);
    expect(loadWorkerConfig(workerEnv).inventory.sshPort).toBe(2222);
  });
});

describe('loadWorkerConfig', () => {
  it('has a default for everything but the key', () => {
    const config = loadWorkerConfig({ KEYBUZZ_SSH_KEY: key });
    expect(config).toMatchObject({
      inventory: { sshPort: 22 },
      ssh: { key: { kind: 'file', file: key } },
      unreachableMs: 120_000,
      hcloud: { token: undefined, endpoint: 'https://api.hetzner.cloud/v1' },
    });
    expect(config.ssh.knownHostsFile).toMatch(/inventory\/known_hosts$/);
  });

  it('contains nothing about Slack', () => {
    expect(inspect(loadWorkerConfig(worker(SLACK)), { depth: 9 })).not.toMatch(/slack\./i);
  });

  it('refuses a key that others may read, and says how to fix it', () => {
    chmodSync(key, 0o644);
    expect(listErrors(() => loadWorkerConfig(worker()))[0]).toContain(`Run: chmod 600 ${key}`);
  });

  it.each(['"2222"', "'2222'", ' 2222\r\n', '2222\u200B'])('reads the value %j as it was meant', (port) => {
    expect(loadWorkerConfig(worker({ KEYBUZZ_SSH_PORT: port, HCLOUD_TOKEN: '""' }))).toMatchObject({
      inventory: { sshPort: 2222 },
      hcloud: { token: undefined },
    });
  });

  it('refuses a missing key', () => {
    expect(listErrors(() => loadWorkerConfig(worker({ KEYBUZZ_SSH_KEY: join(folder, 'no') })))[0]).toContain(
      "can't be read",
    );
    expect(listErrors(() => loadWorkerConfig({}))[0]).toContain('so is SSH_AUTH_SOCK');
  });

  it('accepts the socket of an agent instead of a key', async () => {
    const directory = socketDirectory();
    const socket = join(directory, 'agent');
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(socket, resolve));
    try {
      expect(loadWorkerConfig({ SSH_AUTH_SOCK: socket }).ssh.key).toEqual({ kind: 'agent', socket });
    } finally {
      await new Promise((resolve) => server.close(resolve));
      rmSync(directory, { recursive: true });
    }
    expect(listErrors(() => loadWorkerConfig({ SSH_AUTH_SOCK: key }))[0]).toContain('is not a socket');
  });

  it('refuses a credentials directory that others may read, and accepts a missing one', () => {
    const credentials = join(folder, 'credentials');
    expect(listErrors(() => loadWorkerConfig(worker()))).toEqual([]);
    mkdirSync(credentials, { mode: 0o755 });
    expect(listErrors(() => loadWorkerConfig(worker()))[0]).toContain(`Run: chmod 700 ${credentials}`);
    chmodSync(credentials, 0o700);
    expect(listErrors(() => loadWorkerConfig(worker()))).toEqual([]);
  });

  it('needs a known_hosts file, or at least its directory', () => {
    const valid = { KEYBUZZ_KNOWN_HOSTS: join(folder, 'known_hosts') };
    expect(listErrors(() => loadWorkerConfig(worker(valid)))).toEqual([]);
    const missing = { KEYBUZZ_KNOWN_HOSTS: join(folder, 'no', 'known_hosts') };
    expect(listErrors(() => loadWorkerConfig(worker(missing)))[0]).toContain("can't be created");
    const file = { KEYBUZZ_KNOWN_HOSTS: join(key, 'known_hosts') };
    expect(listErrors(() => loadWorkerConfig(worker(file)))[0]).toContain('KEYBUZZ_KNOWN_HOSTS');
  });
});

describe('loadTerminalConfig', () => {
  it('needs neither key nor token, and finds the login name', () => {
    expect(loadTerminalConfig({}).login).not.toBe('');
  });

  it('trusts SUDO_USER only if it runs as root', () => {
    const isRoot = process.getuid?.() === 0;
    const { login } = loadTerminalConfig({ SUDO_USER: 'olga' });
    expect(login === 'olga').toBe(isRoot);
  });
});

describe('loadStartConfig', () => {
  it('gives each process only its own secrets', () => {
    const TOTP = { KEYBUZZ_TOTP_KEY: 'x'.repeat(32) };
    const { botEnv, workerEnv } = loadStartConfig({ ...SLACK, ...worker(), HCLOUD_TOKEN: 't', PATH: '/bin', ...TOTP });
    expect(Object.keys(botEnv).sort()).toEqual(['PATH', 'SLACK_APP_TOKEN', 'SLACK_BOT_TOKEN']);
    expect(Object.keys(workerEnv).sort()).toEqual([
      'HCLOUD_TOKEN',
      'KEYBUZZ_CREDENTIALS',
      'KEYBUZZ_SSH_KEY',
      'KEYBUZZ_TOTP_KEY',
      'PATH',
    ]);
  });

  it('gives the health endpoints different ports', () => {
    const { botEnv, workerEnv } = loadStartConfig({ ...SLACK, ...worker(), KEYBUZZ_HTTP: '127.0.0.1:9600' });
    expect([botEnv.KEYBUZZ_HTTP, workerEnv.KEYBUZZ_HTTP]).toEqual(['127.0.0.1:9600', '127.0.0.1:9601']);
  });

  it('lists the faults of both at once', () => {
    const variables = listErrors(() => loadStartConfig({})).map((fault) => /^- (\w+):/.exec(fault)?.[1]);
    expect(variables).toEqual(['SLACK_BOT_TOKEN', 'SLACK_APP_TOKEN', 'KEYBUZZ_SSH_KEY']);
  });
});
