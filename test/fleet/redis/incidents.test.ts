import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { redis } from '../../../src/modules/redis/index.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { command } from '../operator.ts';
import { reinstall } from '../power.ts';
import { expectRoomRequired, on, readRefusal } from '../volumes/volume.ts';
import { describeApplication } from '../witness/application.ts';
import { witnessed } from '../witness/witness.ts';
import { DATA, expectRebuilt, tearFile } from './damage.ts';
import { findRedisPrimary, PROXIES, SERVERS, CANARIES } from './moves.ts';
import { untilVerdict } from './verdict.ts';

const servers = Object.keys(SERVERS);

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

    it('keeps the first stopped while the next is unreachable', async () => {
      await real.fleet.linkDown(last);
      await verdict('down: .* has no primary.*');
      for (const text of [`restart ${primary} redis-server`, `reboot ${primary}`]) {
        expect(await outcome(text)).toMatch(new RegExp(`^refused: .*could overwrite.* on ${last}, the last primary`));
      }
      expect(await outcome(`restart ${primary} redis-sentinel`)).toMatch(/^ok/);
      await real.fleet.linkUp(last);
      await verdict(String.raw`degraded: .* \[deploy redis\]`);
      expect(await outcome('deploy redis')).toMatch(/^ok/);
    });

    it('leads to the last primary if that is stopped too', async () => {
      await stop(last);
      await verdict(String.raw`down: .* has no primary \[services ${last}\]`);
      for (const unit of ['redis-server', 'redis-sentinel']) {
        expect(await outcome(`restart ${last} ${unit}`)).toMatch(/^ok/);
      }
      expect(await outcome('deploy redis')).toMatch(/^ok/);
    });

    it('starts no Sentinel that would promote a replica with old data', async () => {
      const behind = replicas.find((host) => host !== last) ?? '';
      await ask(last, 'set order old');
      await stop(behind, 'redis-server');
      await on(real.fleet, primary, 'systemctl start redis-server redis-sentinel');
      await untilWritten();
      await Promise.all([primary, last].map((host) => stop(host)));
      await on(real.fleet, behind, 'systemctl start redis-server');
      for (const host of [primary, last]) {
        expect(await outcome(`restart ${host} redis-sentinel`)).toMatch(/^refused: .*may have older data/);
      }
      for (const unit of ['redis-server', 'redis-sentinel']) {
        expect(await outcome(`restart ${last} ${unit}`)).toMatch(/^ok/);
      }
      expect(await outcome('deploy redis')).toMatch(/^ok/);
    });

    it('points no node at the first if that comes back alone', async () => {
      await Promise.all(replicas.map((host) => stop(host)));
      await on(real.fleet, primary, 'systemctl start redis-server redis-sentinel');
      expect(await readRefusal(real, 'deploy redis')).toContain('Too few Sentinels confirm the primary');
      for (const unit of ['redis-server', 'redis-sentinel']) {
        expect(await outcome(`restart ${last} ${unit}`)).toMatch(/^refused: .*Only one node is left/);
      }
      await on(real.fleet, primary, 'systemctl kill -s STOP redis-server');
      expect(await outcome(`restart ${primary} redis-server`)).toMatch(/^refused: .*could overwrite/);
      await on(real.fleet, primary, 'systemctl kill -s CONT redis-server');
      await stop(primary, 'redis-server');
      // As if it had run alone for ten minutes.
      await on(real.fleet, primary, `touch -d '10 minutes' ${DATA}/dump.rdb ${DATA}/appendonlydir/*.manifest`);
      for (const host of replicas) expect(await outcome(`restart ${host} redis-sentinel`)).toMatch(/^ok/);
      await verdict(String.raw`down: Redis is stopped on all nodes \[repair redis\]`);
      expect(await outcome('repair redis')).toMatch(/^ok/);
    });

    it('leaves the start to a person if the first has the newest files', async () => {
      await Promise.all(replicas.map((host) => stop(host, 'redis-server')));
      // As if it had run alone for ten minutes, while keys expired.
      await on(real.fleet, primary, `touch -d '10 minutes' ${DATA}/appendonlydir/*; systemctl start redis-sentinel`);
      await verdict('down: Redis is stopped on all nodes');
      for (const text of [`restart ${primary} redis-server`, 'repair redis']) {
        expect(await outcome(text)).toMatch(/^refused: .*There is no primary/);
      }

      await on(real.fleet, last, 'systemctl start redis-server');
      await verdict('down: .*');
      expect(await outcome('deploy redis')).toMatch(/^ok/);
    });

    it('starts no node in a deploy once all are stopped', async () => {
      await Promise.all(replicas.map((host) => stop(host, 'redis-server')));
      expect(await readRefusal(real, 'deploy redis')).toContain('could overwrite newer data');
      // A Sentinel that had not finished the failover keeps naming the first primary, so a majority needs the third.
      expect(await outcome(`restart ${primary} redis-sentinel`)).toMatch(/^ok/);
      await verdict(String.raw`down: Redis is stopped on all nodes \[repair redis\]`);
      expect(await outcome('repair redis')).toMatch(/^ok/);
    });
  });

  it("leaves the choice to a person if all are stopped and the last primary's data is lost", async () => {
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
    await verdict('down: .*');
    for (const text of [`restart ${older} redis-server`, `reboot ${older}`, 'repair redis']) {
      expect(await outcome(text)).toMatch(/^refused: .*There is no primary/);
    }

    await on(real.fleet, newer, 'systemctl start redis-server');
    const isPromoted = async () => (await ask(newer, 'role')).startsWith('master') || undefined;
    await until('the Sentinels try again', 300_000, isPromoted, 1000);
    await verdict('down: .*');
    expect(await outcome('deploy redis')).toMatch(/^ok/);
  });

  it('rebuilds two torn replicas, one after the other', async () => {
    for (const host of replicas) await tearFile(real, host);
    await verdict(String.raw`down: .* is damaged \[repair redis ${replicas[0]}\]`);
    expect(await outcome(`repair redis ${primary}`)).toMatch(/^refused/);
    await expectRoomRequired(real, 'redis', replicas[0] ?? '');
    await command(real, 'repair redis');
    await verdict(String.raw`degraded: .* is damaged \[repair redis ${replicas[1]}\]`);
    expect(await outcome('repair redis')).toMatch(/^ok/);
  });
});
