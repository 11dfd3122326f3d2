import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { redis } from '../../../src/modules/redis/index.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { command } from '../operator.ts';
import { reinstall } from '../power.ts';
import { on, readRefusal } from '../volumes/volume.ts';
import { describeApplication } from '../witness/application.ts';
import { witnessed } from '../witness/witness.ts';
import { DATA, expectRebuilt, tearFile } from './damage.ts';
import { findRedisPrimary, PROXIES, SERVERS, CANARIES } from './moves.ts';
import { untilVerdict } from './verdict.ts';

const servers = Object.keys(SERVERS);

/** With this file, a person overrules the start guard once. */
const PERMIT = '/run/keybuzz-redis-may-start-empty';

describe('incidents of Redis', () => {
  let real: LiveDeployment;
  let primary: string;
  let replicas: string[];
  let undo: (() => Promise<unknown>) | undefined;

  const ask = (host: string, text: string) => real.askRedis(host, '127.0.0.1', text);
  const write = () => real.askRedis('redis-02', PROXIES['haproxy-01'], 'set order kept');
  const verdict = (pattern: string) => untilVerdict(real, redis, new RegExp(`^${pattern}$`));
  const outcome = async (text: string) => describeOutcome(await command(real, text));

  beforeAll(async () => {
    real = await openLiveDeployment({ deployed: ['redis'] });
    await write();
  });

  beforeEach(async () => {
    primary = await findRedisPrimary(real);
    replicas = servers.filter((host) => host !== primary);
    undo = undefined;
  });

  afterEach(async () => {
    await undo?.();
    await verdict('healthy: ');
    for (const host of servers) expect(await ask(host, 'get order')).toBe('kept');
  });

  afterAll(async () => {
    await real.close();
  });

  it('brings the first primary back as a replica after its host was reinstalled', async () => {
    await reinstall(real, 'redis-01');
    await verdict(String.raw`degraded: Redis is down on redis-01 \[deploy redis\]`);
    expect(await witnessed(await describeApplication(real, 'redis'), () => outcome('deploy redis'))).toMatch(/^ok/);
    expect(await ask('redis-01', 'role')).toMatch(/^slave/);
  });

  it('rebuilds a primary with a torn file as a replica, on a volume', async () => {
    await on(real.fleet, primary, `mount --bind ${DATA} ${DATA}`);
    await tearFile(real, primary);
    await expectRebuilt(real, primary, `repair redis ${primary}`);
    expect(await ask(primary, 'role')).toMatch(/^slave/);
    expect(await outcome('deploy redis')).toBe('ok: Nothing to change.');
  });

  it('is down while its memory is full', async () => {
    undo = () => ask(primary, 'config set maxmemory 0');
    await ask(primary, 'config set maxmemory 500kb');
    expect(await write()).toMatch(/^OOM/);
    await verdict(`down: ${primary} rejects writes, because its memory is full`);
  });

  it('is down while no replica keeps up', async () => {
    const signal = (name: string) =>
      Promise.all(replicas.map((host) => on(real.fleet, host, `systemctl kill -s ${name} redis-server`)));
    undo = () => signal('CONT');
    await signal('STOP');
    await verdict(String.raw`down: ${primary} rejects writes, because too few replicas keep up \[services .*`);
    expect(await write()).toMatch(/^NOREPLICAS/);
  });

  it('warns before connections run out, and is down without any', async () => {
    const host = real.fleet.hosts.find(({ name }) => name === primary)?.address ?? '';
    const connect = () => new Redis({ host, password: CANARIES.REDIS_PASSWORD });
    const admin = connect();
    const pool = Array.from({ length: 80 }, connect);
    undo = async () => {
      await admin.config('SET', 'maxclients', 10_000);
      for (const client of [admin, ...pool]) client.disconnect();
    };
    await admin.config('SET', 'maxclients', 100);
    await verdict(String.raw`healthy: Redis on ${primary} uses \d+ of 100 connections`);
    await admin.config('SET', 'maxclients', 50);
    await verdict(`down: Redis on ${primary} has no free connection`);
  });

  it('is degraded while no replica may be promoted', async () => {
    const set = (priority: number) =>
      Promise.all(replicas.map((host) => ask(host, `config set replica-priority ${priority}`)));
    undo = () => set(100);
    await set(0);
    await verdict(`degraded: No replica can take over: ${replicas.join(' and ')} have replica-priority 0`);
  });

  it.each([
    {
      program: 'Sentinel',
      host: 'redis-03',
      unit: 'redis-sentinel',
      file: '/etc/redis/sentinel.conf',
      error: 'Bad directive',
    },
    {
      program: 'HAProxy',
      host: 'haproxy-02',
      unit: 'haproxy',
      file: '/etc/haproxy/conf.d/40-redis.cfg',
      error: "unknown keyword 'nonsense'",
    },
  ])("quotes why $program can't start", async ({ program, host, unit, file, error }) => {
    undo = () => on(real.fleet, host, `sed -i /^nonsense/d ${file}; systemctl reset-failed; systemctl restart ${unit}`);
    await on(real.fleet, host, `systemctl stop ${unit}; echo nonsense >>${file}; ! systemctl start ${unit}`);
    await verdict(String.raw`degraded: ${program} on ${host} can't start: “.*${error}.*” \[services ${host}\]`);
  });

  it("names a primary that can't save, also after the failover", async () => {
    undo = () => on(real.fleet, primary, `chmod 750 ${DATA}; systemctl restart redis-server`);
    await on(real.fleet, primary, `chmod 500 ${DATA}`);
    await ask(primary, 'bgsave');
    await verdict(`degraded: Redis on ${primary} can't write to its data directory`);
    expect(await findRedisPrimary(real)).not.toBe(primary);
  });

  describe('when the next primary fails before the first is back', () => {
    const stop = (host: string, units = 'redis-sentinel redis-server') =>
      on(real.fleet, host, `systemctl stop ${units}`);
    const isWritten = async () => (await write().catch(String)) === 'OK' || undefined;
    const untilWritten = () => until('the next primary takes writes', 120_000, isWritten, 500);
    let last: string;

    beforeEach(async () => {
      await ask(primary, 'set order old');
      await stop(primary);
      await untilWritten();
      last = await findRedisPrimary(real);
    });

    it('starts nothing while the next is unreachable', async () => {
      await real.fleet.linkDown(last);
      await verdict('down: Redis has no confirmed primary.*');
      for (const text of [
        `restart ${primary} redis-server`,
        `restart ${primary} redis-sentinel`,
        `reboot ${primary}`,
      ]) {
        expect(await outcome(text)).toMatch(/^refused: .*no confirmed primary.*`repair redis <host>`/);
      }
      await real.fleet.linkUp(last);
      await verdict(String.raw`degraded: .* \[deploy redis\]`);
      expect(await outcome('deploy redis')).toMatch(/^ok/);
    });

    it('starts the next first, although the first primary runs and has the newest files', async () => {
      await Promise.all(replicas.map((host) => stop(host)));
      await on(real.fleet, primary, `touch ${PERMIT}; systemctl start redis-server redis-sentinel`);
      await verdict(String.raw`down: Redis has no confirmed primary \[repair redis\]`);
      expect(await readRefusal(real, 'deploy redis')).toMatch(/no confirmed primary.*repair redis/);
      for (const text of [`restart ${last} redis-server`, `restart ${last} redis-sentinel`]) {
        expect(await outcome(text)).toMatch(/^refused: .*repair redis/);
      }
      expect(await outcome(`repair redis ${primary}`)).toMatch(new RegExp(`^refused: ${last} was the primary last`));
      expect(await outcome('repair redis')).toMatch(/^ok/);
      expect(await findRedisPrimary(real)).toBe(last);
    });
  });

  it("lets the operator choose if the last primary's data is lost, and keeps the files of the other replica", async () => {
    const [older = '', newer = ''] = replicas;
    await ask(primary, 'set order old');
    await on(real.fleet, older, 'systemctl stop redis-server');
    await write();
    await until(
      'the replica has the write',
      10_000,
      async () => (await ask(newer, 'get order')) === 'kept' || undefined,
    );
    await on(real.fleet, newer, 'systemctl stop redis-server');
    await on(real.fleet, primary, `systemctl stop redis-server; find ${DATA} -mindepth 1 -delete`);
    await on(real.fleet, older, `rm -rf ${DATA}/before-repair-*`);
    await verdict('down: .*');
    for (const text of [`restart ${older} redis-server`, `reboot ${older}`, 'repair redis']) {
      expect(await outcome(text)).toMatch(new RegExp(`^refused: .*${newer} last wrote.*\`repair redis <host>\``));
    }

    expect(await outcome(`repair redis ${newer}`)).toMatch(/^ok/);
    expect(await outcome('deploy redis')).toMatch(/^ok/);
    await on(real.fleet, older, `grep -qrx 'old.' ${DATA}/before-repair-*/appendonlydir`);
  });

  it('rebuilds two torn replicas, one after the other', async () => {
    for (const host of replicas) await tearFile(real, host);
    await verdict(String.raw`down: .* is damaged \[repair redis ${replicas[0]}\]`);
    expect(await outcome(`repair redis ${primary}`)).toMatch(/^refused/);
    // The repair keeps the damaged files, so it needs room for a second copy.
    const [first = ''] = replicas;
    const smallDisk = `mount -t tmpfs -o size=1m tmpfs /mnt; cp -a ${DATA}/appendonlydir /mnt; mount --bind /mnt ${DATA}`;
    await on(real.fleet, first, smallDisk);
    const refusal = await readRefusal(real, `repair redis ${first}`).finally(() =>
      on(real.fleet, first, `umount --lazy ${DATA} /mnt`),
    );
    expect(refusal).toContain('Not enough disk space');
    await command(real, 'repair redis');
    await verdict(String.raw`degraded: .* is damaged \[repair redis ${replicas[1]}\]`);
    expect(await outcome('repair redis')).toMatch(/^ok/);
  });
});
