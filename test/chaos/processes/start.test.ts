import { chmodSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { freePort } from '../../../sandbox/redis.ts';
import { createSite } from '../../../sandbox/demo/site.ts';
import type { Site } from '../../../sandbox/demo/site.ts';
import { startFleet } from '../../../sandbox/fleet/index.ts';
import type { Fleet } from '../../../sandbox/fleet/index.ts';
import { startSlackSandbox } from '../../../sandbox/slack/index.ts';
import type { SlackSandbox } from '../../../sandbox/slack/index.ts';
import { runCli, startCli } from '../../helpers/cli.ts';
import type { CliProcess } from '../../helpers/cli.ts';
import { freshPrefix, startRedis } from '../../helpers/redis.ts';
import type { PrivateRedis } from '../../helpers/redis.ts';

describe('keybuzz processes', () => {
  let redis: PrivateRedis;
  let slack: SlackSandbox;
  let fleet: Fleet;
  let site: Site;
  const running: CliProcess[] = [];

  beforeAll(async () => {
    site = createSite();
    redis = await startRedis();
    slack = await startSlackSandbox();
    fleet = await startFleet({
      hosts: site.hosts.map((host) => ({ ...host, pace: 0 })),
      authorizedKey: site.publicKey,
    });
    site.pinHosts(fleet.knownHosts);
  });

  afterEach(async () => {
    for (const cli of running.splice(0)) {
      cli.child.kill('SIGKILL');
      await cli.ended;
    }
  });

  afterAll(async () => {
    await fleet.close();
    await slack.close();
    await redis.stop();
    site.remove();
  });

  function start(name: string, environment: Record<string, string>): CliProcess {
    const cli = startCli([name], environment);
    running.push(cli);
    return cli;
  }

  const shared = () => ({
    REDIS_URL: redis.url,
    KEYBUZZ_REDIS_PREFIX: freshPrefix(),
    KEYBUZZ_INVENTORY: site.inventoryFile,
    KEYBUZZ_POLICY: site.policyFile,
    KEYBUZZ_SWEEP_MS: '200',
    KEYBUZZ_SSH_PORT: String(fleet.port),
    KEYBUZZ_MONITOR: 'off',
  });
  const forBot = () => ({
    SLACK_API_URL: slack.apiUrl,
    SLACK_BOT_TOKEN: slack.botToken,
    SLACK_APP_TOKEN: slack.appToken,
    KEYBUZZ_OPS_CHANNEL: 'C0OPS',
  });
  const forWorker = () => ({
    KEYBUZZ_KNOWN_HOSTS: site.knownHostsFile,
    KEYBUZZ_SSH_KEY: site.keyFile,
    KEYBUZZ_CREDENTIALS: site.credentialsDirectory,
  });

  it('a worker says ready, serves its health, and stops on SIGTERM', async () => {
    const port = await freePort();
    const worker = start('worker', { ...shared(), ...forWorker(), KEYBUZZ_HTTP: `127.0.0.1:${port}` });
    await worker.logged('ready');
    expect((await fetch(`http://127.0.0.1:${port}/readyz`)).status).toBe(200);
    worker.child.kill('SIGTERM');
    expect(await worker.ended).toBe(0);
    expect(worker.stdout()).toContain('"msg":"stopped"');
  });

  it('a worker refuses a Redis that could lose a log', async () => {
    const { port } = redis;
    const client = new (await import('ioredis')).Redis(port);
    await client.config('SET', 'appendfsync', 'everysec');
    const worker = start('worker', { ...shared(), ...forWorker() });
    expect(await worker.ended).toBe(78);
    expect(worker.stderr()).toContain('appendfsync is everysec, must be always');
    await client.config('SET', 'appendfsync', 'always');
    client.disconnect();
  });

  it('a worker with a damaged known_hosts exits 78 and names the line', async () => {
    const file = `${site.knownHostsFile}.damaged`;
    writeFileSync(file, '# Redis\nredis-01 ssh-ed25519\n');
    const worker = start('worker', { ...shared(), ...forWorker(), KEYBUZZ_KNOWN_HOSTS: file });
    expect(await worker.ended).toBe(78);
    expect(worker.stderr()).toContain(`${file} line 2`);
  });

  it.each([
    ['worker', '', '/99', 'Redis has no database 99.'],
    ['bot', 'bot:wrong@', '', "Wrong password for KeyBuzz's Redis."],
  ])('a %s exits 78 when Redis refuses its REDIS_URL', async (name, login, database, expected) => {
    const REDIS_URL = `redis://${login}127.0.0.1:${redis.port}${database}`;
    const cli = start(name, { ...shared(), ...forBot(), ...forWorker(), REDIS_URL });
    await expect(cli.logged('ready')).rejects.toThrow(`${expected} Correct REDIS_URL.`);
    expect(await cli.ended).toBe(78);
  });

  it('a worker with a public key exits 78', async () => {
    const file = join(site.keyFile, '..', 'id.pub');
    writeFileSync(file, site.publicKey);
    const worker = start('worker', { ...shared(), ...forWorker(), KEYBUZZ_SSH_KEY: file });
    await expect(worker.logged('ready')).rejects.toThrow('id.pub is a public key. Give the path of the private key.');
    expect(await worker.ended).toBe(78);
  });

  it('a worker names an invalid credentials file, and starts for the other modules', async () => {
    const directory = mkdtempSync(`${site.credentialsDirectory}-`);
    writeFileSync(join(directory, 'redis.env'), 'REDIS_PASSWORD="abc', { mode: 0o600 });
    const worker = start('worker', { ...shared(), ...forWorker(), KEYBUZZ_CREDENTIALS: directory });
    await worker.logged('ready');
    expect(worker.stdout()).toContain('redis.env has an unmatched quote in line 1');
  });

  it('a bot says ready when Slack can reach it, and stops on SIGTERM', async () => {
    const port = await freePort();
    const bot = start('bot', { ...shared(), ...forBot(), KEYBUZZ_HTTP: `127.0.0.1:${port}` });
    await bot.logged('ready');
    expect((await fetch(`http://127.0.0.1:${port}/readyz`)).status).toBe(200);
    expect(slack.connections()).toBeGreaterThan(0);
    bot.child.kill('SIGTERM');
    expect(await bot.ended).toBe(0);
    expect(bot.stdout()).not.toContain(slack.botToken);
  });

  it('a bot is not ready while its start waits for the second connection', async () => {
    const port = await freePort();
    const removeFault = slack.fault({ method: 'websocket', kind: 'timeout', skip: 1 });
    try {
      const bot = start('bot', { ...shared(), ...forBot(), KEYBUZZ_HTTP: `127.0.0.1:${port}` });
      await bot.logged('connected to Slack');
      expect((await fetch(`http://127.0.0.1:${port}/readyz`)).status).toBe(503);
    } finally {
      removeFault();
    }
  });

  it('a bot with a token that Slack refuses exits 78', async () => {
    const bot = start('bot', { ...shared(), ...forBot(), SLACK_BOT_TOKEN: 'xoxb-1-wrongwrong' });
    expect(await bot.ended).toBe(78);
    expect(bot.stderr()).toContain('SLACK_BOT_TOKEN');
  });

  const listVariables = (pid: unknown) =>
    readFileSync(`/proc/${String(pid)}/environ`, 'utf8')
      .split('\0')
      .map((pair) => pair.split('=')[0]);

  it('start gives each process only its own keys, and ends both on SIGTERM', async () => {
    const both = start('start', { ...shared(), ...forBot(), ...forWorker() });
    await both.logged('ready', 'start');
    const bot = listVariables((await both.logged('ready', 'bot')).pid);
    const worker = listVariables((await both.logged('ready', 'worker')).pid);
    expect(bot).toContain('SLACK_BOT_TOKEN');
    for (const name of Object.keys(forWorker())) expect(bot).not.toContain(name);
    expect(worker).toContain('KEYBUZZ_SSH_KEY');
    for (const name of ['SLACK_BOT_TOKEN', 'SLACK_APP_TOKEN', 'SLACK_API_URL']) expect(worker).not.toContain(name);
    both.child.kill('SIGTERM');
    expect(await both.ended).toBe(0);
    expect(both.stdout().match(/"msg":"stopped"/g)).toHaveLength(3);
  });

  it('bot and worker end when start is killed', async () => {
    const both = start('start', { ...shared(), ...forBot(), ...forWorker() });
    await both.logged('ready', 'start');
    both.child.kill('SIGKILL');
    // `close` comes when both have let go of the output they share with it.
    await both.ended;
    expect(both.stdout().match(/"msg":"stopped"/g)).toHaveLength(2);
  });

  describe('that start while Slack is down', () => {
    let endOutage: () => void;

    beforeEach(() => {
      endOutage = slack.outage();
    });

    afterEach(() => endOutage());

    it('keep serving the terminal, and connect when Slack is back', async () => {
      const environment = shared();
      const both = start('start', { ...environment, ...forBot(), ...forWorker() });
      await both.logged('no connection to Slack');
      const status = await runCli(['status', 'redis', '--json'], environment);
      expect(JSON.parse(status.stdout)).toMatchObject({ reply: { state: { status: 'ended' } } });

      endOutage();
      await both.logged('ready', 'start');
      await slack.person('operator').command('#ops', '/keybuzz', 'help');
    });

    it('say so in /readyz, and stop on SIGTERM', async () => {
      const port = await freePort();
      const bot = start('bot', { ...shared(), ...forBot(), KEYBUZZ_HTTP: `127.0.0.1:${port}` });
      await bot.logged('no connection to Slack');
      const response = await fetch(`http://127.0.0.1:${port}/readyz`);
      expect(response.status).toBe(503);
      expect(await response.text()).toContain('Slack did not respond');
      bot.child.kill('SIGTERM');
      expect(await bot.ended).toBe(0);
    });
  });

  describe("that start while the bot's Redis is down", () => {
    beforeEach(() => redis.kill());

    afterEach(() => redis.restart());

    it('wait for it, and then serve', async () => {
      const both = start('start', { ...shared(), ...forBot(), ...forWorker() });
      await both.logged('waiting for Redis', 'worker');
      await redis.restart();
      await both.logged('ready', 'start');
    });

    it('stop on SIGTERM', async () => {
      const both = start('start', { ...shared(), ...forBot(), ...forWorker() });
      await both.logged('ready', 'bot');
      await both.logged('waiting for Redis', 'worker');
      both.child.kill('SIGTERM');
      expect(await both.ended).toBe(0);
    });
  });

  describe('in the terminal', () => {
    let environment: Record<string, string>;

    beforeAll(() => {
      environment = shared();
      const policy = join(site.credentialsDirectory, '..', 'terminal-policy.yaml');
      const me = `  me: { name: Me, logins: [${userInfo().username}], roles: [operators] }\n`;
      writeFileSync(policy, readFileSync(site.policyFile, 'utf8').replace('people:\n', `people:\n${me}`));
      chmodSync(policy, 0o600);
      environment.KEYBUZZ_POLICY = policy;
    });

    it('says that no worker is running', async () => {
      const { code, stderr } = await runCli(['status', 'redis', '--detach'], {
        ...environment,
        KEYBUZZ_REDIS_PREFIX: freshPrefix(),
      });
      expect(code).toBe(0);
      expect(stderr).toContain('No worker is running');
    });

    it('answers through the same worker: unhealthy is 1, waiting for approval is 3', async () => {
      const worker = start('worker', { ...environment, ...forWorker() });
      await worker.logged('ready');
      const status = await runCli(['status', 'redis', '--json'], environment);
      expect(status.code).toBe(1);
      expect(JSON.parse(status.stdout)).toMatchObject({ reply: { kind: 'started', state: { status: 'ended' } } });

      const deploy = await runCli(['deploy', 'redis'], environment);
      expect(deploy).toMatchObject({ code: 3, stderr: '' });
      const [, runId = ''] = /keybuzz approve (\S+)/.exec(deploy.stdout) ?? [];
      expect(deploy.stdout).toMatch(/Plan: \d+ changes on 5 hosts/);
      expect(deploy.stdout).toMatch(/Approve deploy of redis\?[^]*Can approve: .*Anne Approver/);

      const own = await runCli(['approve', runId], environment);
      expect(own).toMatchObject({ code: 4, stdout: '' });
      expect(own.stderr).toContain("can't approve your own run");
      expect((await runCli(['cancel', runId], environment)).code).toBe(0);
      expect((await runCli(['runs'], environment)).stdout).toContain(runId);
      expect((await runCli(['runs', 'no-such'], environment)).code).toBe(2);
    });

    it('lets a login that the policy does not know only read', async () => {
      const stranger = { ...environment, KEYBUZZ_POLICY: site.policyFile };
      expect((await runCli(['inventory'], stranger)).stdout).toContain('127.77.0.123');
      expect((await runCli(['deploy', 'redis'], stranger)).code).toBe(4);
    });
  });
});
