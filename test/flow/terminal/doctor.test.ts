import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { createSite, loopbackInventory, type Site } from '../../../sandbox/demo/site.ts';
import { startFleet, type Fleet } from '../../../sandbox/fleet/index.ts';
import { startHetznerSandbox, type HetznerSandbox } from '../../../sandbox/hetzner/index.ts';
import { freePort } from '../../../sandbox/redis.ts';
import { generateSshKey } from '../../../sandbox/ssh-key.ts';
import { diagnose } from '../../../src/setup/doctor.ts';
import { loadPartialConfig } from '../../../src/config/index.ts';
import { formatInventory } from '../../../src/inventory/servers.ts';
import { doctorMessage, exitCodeOfDiagnosis, type Diagnosis } from '../../../src/terminal/doctor.ts';
import { runCli } from '../../helpers/cli.ts';
import { openDeployment, type Deployment } from '../../helpers/deployment.ts';

const ALONE = `people: { olga: { name: Olga } }
rules: [{ who: [everyone], verbs: ['*'] }]
approvals: { disruptive: { approvals: 1, by: [everyone] }, destructive: { approvals: 1, by: [everyone] } }`;

describe('keybuzz doctor', () => {
  let site: Site;
  let fleet: Fleet;
  let hetzner: HetznerSandbox;
  let real: Deployment;

  beforeAll(async () => {
    site = createSite();
    const inventory = loopbackInventory();
    const hosts = inventory.hosts.slice(0, 1);
    writeFileSync(site.inventoryFile, formatInventory({ ...inventory, hosts }));
    fleet = await startFleet({ hosts: site.hosts.slice(0, 1), authorizedKey: site.publicKey });
    site.pinHosts(fleet.knownHosts);
    hetzner = await startHetznerSandbox({ servers: hosts });
    const environment = {
      HCLOUD_TOKEN: hetzner.token,
      HCLOUD_ENDPOINT: hetzner.endpoint,
      KEYBUZZ_IMPORT: dirname(site.keyFile),
    };
    real = await openDeployment({ ...site, sshKeyFile: site.keyFile, sshPort: fleet.port, environment });
  });

  afterAll(async () => {
    await Promise.all([real.close(), fleet.close(), hetzner.close()]);
    site.remove();
  });

  function write(name: string, text: string): string {
    const file = join(dirname(site.keyFile), name);
    writeFileSync(file, text, { mode: 0o600 });
    return file;
  }
  const environment = () => ({ ...real.buildEnvironment('bot'), ...real.buildEnvironment('worker') });
  const diagnoseWith = (more: Record<string, string>) => diagnose(loadPartialConfig({ ...environment(), ...more }));
  const collectTexts = ({ checks }: Diagnosis, answer: string) =>
    Object.fromEntries(checks.filter((one) => one.answer === answer).map(({ check, text }) => [check, text]));

  it('exits 0 for a good setup, changes nothing and shows no secret', async () => {
    write('redis.env', 'REDIS_PASSWORD=canaryRedisPassword\n');
    const { code, stdout } = await runCli(['doctor', '--json'], environment());
    const { reply } = JSON.parse(stdout) as { reply: Diagnosis };
    expect([code, collectTexts(reply, 'fail'), reply.next]).toEqual([0, {}, 'keybuzz status']);
    expect(collectTexts(reply, 'warn').import ?? '').not.toContain('redis');
    expect(stdout).not.toMatch(/canary|xoxb-|xapp-/);
    const client = new Redis(real.redis.port);
    const keys = await client.keys('*').finally(() => client.disconnect());
    expect([keys, readdirSync(real.credentialsDirectory)]).toEqual([[], []]);
  });

  it("warns of a bot that shares the worker's users or secrets", async () => {
    const shared = await openDeployment({ ...site, sshKeyFile: site.keyFile });
    try {
      await shared.start('bot', { REDIS_URL: shared.redis.url, HCLOUD_TOKEN: 'canary' });
      expect(collectTexts(await diagnoseWith({ REDIS_URL: shared.redis.url }), 'warn').isolation).toMatch(
        /can write runs.*no Unix user.*has HCLOUD_TOKEN.*no password.*take its TCP port.*no one-time code/,
      );
    } finally {
      await shared.close();
    }
  });

  it('reports every failure at once', async () => {
    const diagnosis = await diagnoseWith({
      KEYBUZZ_POLICY: write('alone.yaml', ALONE),
      REDIS_URL: `redis://bot:wrong@127.0.0.1:${real.redis.port}`,
      SLACK_APP_TOKEN: 'xapp-wrong',
      HCLOUD_TOKEN: 'wrong',
      KEYBUZZ_SSH_KEY: write('other-key', generateSshKey().private),
    });
    expect(Object.keys(collectTexts(diagnosis, 'fail'))).toEqual(['policy', 'redis', 'slack', 'hetzner', 'ssh-login']);
    expect(collectTexts(diagnosis, 'fail').redis).toContain('Wrong password');
    expect(diagnosis.next).toContain('self: confirm');
  });

  it('leads a new installation to `enroll all`', async () => {
    const diagnosis = await diagnoseWith({ KEYBUZZ_KNOWN_HOSTS: write('empty', '') });
    expect(doctorMessage(diagnosis).title).toEqual(['Setup is incomplete: host-keys']);
    expect([diagnosis.next, exitCodeOfDiagnosis(diagnosis)]).toEqual(['Type `keybuzz enroll all`.', 1]);
  });

  it("names what it can't check without a setting", async () => {
    const diagnosis = await diagnoseWith({ KEYBUZZ_SSH_KEY: '' });
    expect(Object.keys(collectTexts(diagnosis, 'fail'))).toEqual(['ssh-key']);
    expect(Object.keys(collectTexts(diagnosis, 'unknown'))).toEqual([
      'credentials',
      'import',
      'hetzner',
      'host-keys',
      'ssh-login',
    ]);
  });

  it('warns while the bot has no paging URL, or its last request failed', async () => {
    const readWarning = async () => collectTexts(await diagnoseWith({ KEYBUZZ_SSH_KEY: '' }), 'warn').paging;
    expect(await readWarning()).toMatch(/^Paging is off/);
    await real.alerts.pager.register(['KEYBUZZ_PAGE_URL']);
    expect(await readWarning()).toBeUndefined();
    await real.alerts.pager.record('KEYBUZZ_PAGE_URL', 'timeout');
    expect(await readWarning()).toBe('The last request to KEYBUZZ_PAGE_URL failed (timeout).');
  });

  it('neither requests nor prints a paging URL', async () => {
    let requests = 0;
    const server = createServer((_, response) => response.end(String((requests += 1))));
    const port = await freePort();
    await once(server.listen(port, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${port}/canary`;
    const urls = { KEYBUZZ_HEARTBEAT_URL: url, KEYBUZZ_PAGE_URL: `${url}/fail` };
    const diagnosis = await diagnoseWith({ ...urls, KEYBUZZ_SSH_KEY: '' }).finally(() => server.close());
    expect([requests, JSON.stringify(diagnosis)]).toEqual([0, expect.not.stringContaining('canary')]);
  });
});
