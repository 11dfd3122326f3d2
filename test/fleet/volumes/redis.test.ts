import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { redis } from '../../../src/modules/redis/index.ts';
import { readable } from '../../helpers/slack/messages.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { itLong } from '../../long/options.ts';
import { command, restartService } from '../operator.ts';
import { findRedisPrimary, PROXIES, SERVERS, CANARIES } from '../redis/moves.ts';
import { runScript } from '../run-script.ts';
import { attach, detach, on, readRefusal, untilCause } from './volume.ts';

const DATA = '/opt/keybuzz/redis/data';
const KEYS = Array.from({ length: 1000 }, (_, index) => `order:${index}`);
const servers = Object.keys(SERVERS);

async function withClient<T>(host: string, use: (client: Redis) => Promise<T>): Promise<T> {
  const client = new Redis({ host, password: CANARIES.REDIS_PASSWORD, commandTimeout: 10_000 });
  client.on('error', () => undefined);
  return use(client).finally(() => client.disconnect());
}

describe('a Redis node without its data', () => {
  let real: LiveDeployment;
  let first: string;

  beforeAll(async () => {
    real = await openLiveDeployment({ deployed: ['redis'] });
    await withClient(PROXIES['haproxy-01'], async (client) => {
      await client.mset(KEYS.flatMap((key) => [key, key]));
      expect(await client.call('waitaof', 1, 2, 0)).toEqual([1, 2]);
    });
    first = await findRedisPrimary(real);
  });

  afterAll(async () => {
    await real.close();
  });

  const isRunning = async (host: string) => (await real.fleet.exec(host, 'pgrep -x redis-server')).exitCode === 0;

  /** Waits until applications can write again; then every node that runs must have every key. */
  async function expectAllKeys(without = ''): Promise<void> {
    const write = () => withClient(PROXIES['haproxy-02'], (client) => client.set('last', 1)).catch(() => undefined);
    await until('a write', 120_000, write);
    for (const [, address] of Object.entries(SERVERS).filter(([host]) => host !== without)) {
      const read = () => withClient(address, (client) => client.mget(KEYS)).catch(() => undefined);
      const values = await until(`${address}: the end of its copy`, 120_000, read);
      expect(values.filter((value) => value !== null)).toHaveLength(KEYS.length);
    }
  }

  it('is protected by a deploy that restarts nothing', async () => {
    const dropIns = '/etc/systemd/system/redis-server.service.d';
    const undo = `rm ${dropIns}/keybuzz-volumes.conf; sed -i /ExecCondition/d ${dropIns}/keybuzz.conf`;
    await on(real.fleet, first, `${undo}; systemctl daemon-reload`);
    const before = await real.starts(servers);
    expect(describeOutcome(await command(real, 'deploy redis'))).toMatch(/^ok/);
    expect(await real.starts(servers)).toEqual(before);
    expect(await on(real.fleet, first, 'systemctl show -p RequiresMountsFor redis-server')).toContain(DATA);
  });

  it('stays down when all hosts boot and the volume of the primary is missing, and the operator lets a replica take over', async () => {
    await on(real.fleet, first, detach(DATA, '/dev/disk/by-id/scsi-0HC_Volume_1'));
    await Promise.all(servers.map((host) => real.fleet.kill(host)));
    await Promise.all(servers.map((host) => real.fleet.boot(host)));
    const next = servers.find((host) => host !== first);
    expect(describeOutcome(await command(real, `repair redis ${next}`))).toMatch(/^ok/);
    await expectAllKeys(first);
    expect(await isRunning(first)).toBe(false);
  });

  it('is what the alert names', async () => {
    await real.worker.end('SIGTERM');
    const monitor = await real.start('worker', { KEYBUZZ_MONITOR: 'redis', KEYBUZZ_MONITOR_MS: '1000' });
    const isAlert = (text: string) => text.includes(`Redis: ${DATA} is not mounted on ${first}`);
    await real.slack.waitFor(() => real.slack.messages('#ops').map(readable).some(isAlert), 120_000, 'the alert');
    await monitor.end('SIGTERM');
    await real.start('worker');
  });

  it('is not started by restart, deploy or the recovery after a drill', async () => {
    const reason = `${DATA} is not mounted on ${first}`;
    expect(await readRefusal(real, `restart ${first} redis-server`)).toContain(reason);
    expect(await readRefusal(real, 'deploy redis')).toContain(reason);
    const address = real.fleet.hosts.find(({ name }) => name === first)?.address ?? '';
    const recovery = {
      address,
      inputs: { MODULE: 'redis', NODE: first, ADDRESS: address, SERVER_ADDRESSES: Object.values(SERVERS) },
      secrets: CANARIES,
    };
    await on(real.fleet, first, `touch /var/lib/keybuzz/redis.${first}.left`);
    const { facts } = await runScript(real.fleet, { ...recovery, script: 'redis/recover-server.sh' }, 'apply');
    expect(facts.reason).toContain(reason);
    expect(await isRunning(first)).toBe(false);
  });

  it('rejoins once its volume is back', async () => {
    await on(real.fleet, first, attach(DATA));
    await restartService(real, first, 'redis-server');
    await untilCause(real, redis, '');
    await expectAllKeys();
  });

  it('is not restarted by systemd as an empty primary, and deploy makes it a replica', async () => {
    const primary = await findRedisPrimary(real);
    await on(real.fleet, primary, `find ${DATA} -mindepth 1 -delete; systemctl kill --signal KILL redis-server`);
    await expectAllKeys(primary);
    await untilCause(real, redis, `${DATA} has lost its data on ${primary}`);
    expect(describeOutcome(await command(real, 'deploy redis'))).toMatch(/^ok/);
    await expectAllKeys();
  });

  itLong('is not promoted as an empty replica, nor deployed, while the nodes with data are down', async () => {
    const primary = await findRedisPrimary(real);
    const empty = servers.find((host) => host !== primary) ?? '';
    await Promise.all(servers.map((host) => on(real.fleet, host, 'systemctl stop redis-server')));
    await on(real.fleet, empty, `find ${DATA} -mindepth 1 -delete`);
    await real.fleet.reboot(empty);
    expect(await isRunning(empty)).toBe(false);
    expect(await readRefusal(real, 'deploy redis')).toContain('no confirmed primary');
    expect(describeOutcome(await command(real, 'repair redis'))).toMatch(/^ok/);
    await expectAllKeys(empty);
    expect(describeOutcome(await command(real, 'deploy redis'))).toMatch(/^ok/);
    await expectAllKeys();
  });

  it('comes back from Slack after everything was stopped', async () => {
    for (const unit of ['redis-sentinel', 'redis-server']) {
      await Promise.all(servers.map((host) => on(real.fleet, host, `systemctl stop ${unit}`)));
    }
    expect(describeOutcome(await command(real, 'repair redis'))).toMatch(/^ok: \d+ pass/);
    await expectAllKeys();
  });

  it('does not start a new cluster as a reinstalled first node while the others are stopped', async () => {
    const [seed = '', ...others] = servers;
    const primary = await findRedisPrimary(real);
    await Promise.all(servers.map((host) => on(real.fleet, host, 'systemctl stop redis-sentinel')));
    await Promise.all(servers.map((host) => on(real.fleet, host, 'systemctl stop redis-server')));
    await on(real.fleet, seed, `find ${DATA} -mindepth 1 -delete; rm /etc/redis/*.conf`);
    expect(await readRefusal(real, 'deploy redis')).toContain('no confirmed primary');
    const typed = primary === seed ? others[0] : '';
    expect(describeOutcome(await command(real, `repair redis ${typed}`))).toMatch(/^ok/);
    await expectAllKeys(seed);
    expect(describeOutcome(await command(real, 'deploy redis'))).toMatch(/^ok/);
    await expectAllKeys();
  });
});
