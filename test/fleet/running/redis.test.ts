import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { createKeys } from '../../../src/jobs/store/keys.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { watchedWhile } from '../canary.ts';
import { until } from '../host/process.ts';
import { itLong } from '../../long/options.ts';
import { runStatus, command, restartService, type FailoverOptions } from '../operator.ts';
import { expectRebuilt, tearFile } from '../redis/damage.ts';
import { HOSTS, move, PROXIES, SERVERS } from '../redis/moves.ts';
import { expectVolumeWatched } from '../volumes/volume.ts';
import { ENTRY_FILE, IMPORTS, PASSWORD, redisCli, startRedis } from './redis-setup.ts';
import { openRunningFleet, type RunningFleet } from './running-fleet.ts';

const MEMBERS = Object.keys({ ...SERVERS, ...PROXIES });
const SETTINGS = ['min-replicas', 'eviction', 'password', 'keeps-state'].map((check) => `${check}: fail`);
const OPEN_PORTS = 'cluster-ports: warn';

/** Gives the watcher the time to replace a file that a script has just opened. */
const SLOW_READLINK = `install /dev/stdin /usr/local/bin/readlink <<'END'
#!/bin/bash
if [[ $2 == /dev/fd/* ]]; then sleep 1.5; fi
exec /usr/bin/readlink "$@"
END`;

describe('Redis in containers, as the running fleet has it', () => {
  let real: RunningFleet;

  beforeAll(async () => {
    real = await openRunningFleet(MEMBERS, IMPORTS);
    await startRedis(real);
    await real.sh('redis-01', redisCli(SERVERS['redis-01'], 'set theirs kept'));
  });

  afterAll(async () => {
    await real.close();
  });

  const outcome = async (text: string) => describeOutcome(await command(real, text));
  const onEach = (hosts: string[], script: string) => Promise.all(hosts.map((host) => real.sh(host, script)));
  const starts = (hosts: string[]) => onEach(hosts, "docker inspect -f '{{.State.StartedAt}}' $(docker ps -q)");
  const findings = async () =>
    (await runStatus(real, 'redis')).flatMap(({ check, answer }) => (answer === 'pass' ? [] : `${check}: ${answer}`));

  /** A run pauses when a host refuses its plan. */
  async function findObstacle(text: string): Promise<string> {
    const run = await command(real, text);
    if (run.status === 'paused') await real.decide('operator', run, 'abandon');
    return describeOutcome(run);
  }

  async function watched(work: () => Promise<void>): Promise<void> {
    const seen = await watchedWhile(real.fleet, HOSTS, work);
    // The fleet itself passes the password to Redis as an argument.
    expect(seen.filter((line) => !line.includes('--requirepass'))).toEqual([]);
  }

  async function moveTo(
    verb: 'failover' | 'drill',
    host: keyof typeof SERVERS,
    options?: FailoverOptions,
  ): Promise<void> {
    const priorities = Object.entries(SERVERS).map(([name, address]) =>
      redisCli(address, `config set replica-priority ${name === host ? 1 : 100}`),
    );
    await real.sh(host, priorities.join('\n'));
    await watched(async () => {
      const moved = await move(real, verb, options);
      expect(moved.outcome).toMatch(/^ok/);
      const checks = (await real.events(moved.run)).flatMap((event) =>
        event.type === 'host.finished' ? (event.checks ?? []) : [],
      );
      process.stderr.write(`${verb} redis: ${checks.map(({ check, value }) => `${check} ${value}`).join(', ')}\n`);
      expect(moved.checks).toMatchObject({ outage: expect.stringMatching(/pass|warn/), 'two-primaries': 'pass' });
      // A killed primary may have acknowledged a write that no replica got.
      expect(moved.checks['lost-writes']).toMatch(verb === 'drill' ? /pass|warn/ : /pass/);
      // Before a planned failover, Sentinel may not have seen the priorities.
      if (verb === 'drill') expect(moved.facts['new-primary']).toBe(SERVERS[host]);
    });
  }

  it('shows its defects before it is adopted, and is not deployed over', async () => {
    expect(await findObstacle('deploy redis --override no base')).toMatch(/in use by the container/);
    await until(
      'settled Sentinels',
      60_000,
      async () => !/settled|peers|replica-links|lag/.test((await findings()).join()) || undefined,
    );
    // Round robin routes to the primary every third time.
    const steady = (await findings()).filter((finding) => !finding.startsWith('haproxy-points-to-primary'));
    expect(steady).toEqual([...SETTINGS, 'entry-follows: fail', 'update-primary: fail', OPEN_PORTS]);
    const texts = (await runStatus(real, 'redis')).map(({ text }) => text).join();
    expect(texts).toMatch(/Sentinel on redis-01 has no password.*resets its role.*could not save its state/);
  });

  it("names Sentinel when it has a password of its own, and logs in to one that has Redis' password", async () => {
    const setPassword = (old: string, rule: string) =>
      real.sh(
        'redis-03',
        `docker exec bystander redis-cli -h ${SERVERS['redis-03']} -p 26379 -a '${old}' acl setuser default resetpass '${rule}'`,
      );
    await setPassword('', '>another');
    expect(await outcome('adopt redis')).toMatch(
      /^refused: .*Sentinel needs another password on redis-03.*SENTINEL_PASSWORD/s,
    );
    await setPassword('another', `>${PASSWORD}`);
    const texts = (await runStatus(real, 'redis')).map(({ text }) => text).join();
    await setPassword(PASSWORD, 'nopass');
    expect(texts).not.toMatch(/Wrong password|Sentinel on redis-03 has no password/);
  });

  it('is adopted without a restart, and refuses to fail over before the repair', async () => {
    const before = await starts(MEMBERS);
    await watched(async () => {
      expect(await outcome('adopt redis')).toMatch(/^ok/);
      for (const verb of ['failover', 'drill']) {
        expect(await outcome(`${verb} redis`)).toMatch(
          /^refused: .*haproxy-01.*all Redis nodes.*haproxy-02.*which node is the primary.*`deploy redis`/,
        );
      }
    });
    expect(await starts(MEMBERS)).toEqual(before);
  });

  itLong("alerts when KeyBuzz's database lacks the adoption that the hosts have recorded", async () => {
    const client = new Redis(real.redis.port);
    const { adopted } = createKeys('keybuzz');
    const monitor = await real.start('worker', { KEYBUZZ_MONITOR: 'services', KEYBUZZ_MONITOR_MS: '1000' });
    try {
      await client.srem(adopted, 'redis');
      const alert = await until('the alert', 120_000, async () => (await real.alerts.subject('adoption')).alert);
      expect(Object.keys(alert.checks)).toEqual(['redis']);
    } finally {
      await monitor.end('SIGTERM');
      await client.sadd(adopted, 'redis').finally(() => client.disconnect());
    }
  });

  itLong('changes nothing when HAProxy rejects the repaired file', async () => {
    const before = await starts(MEMBERS);
    await real.sh('haproxy-02', `echo nonsense >>${ENTRY_FILE}`);
    expect(await outcome('deploy redis')).toMatch(/^refused: .*HAProxy rejects/);
    await real.sh('haproxy-02', `truncate -s -9 ${ENTRY_FILE}`);
    expect(await starts(MEMBERS)).toEqual(before);
  });

  it('has its entries repaired by deploy, and nothing else', async () => {
    const proxies = Object.keys(PROXIES);
    const before = [await starts(Object.keys(SERVERS)), await onEach(proxies, `cat ${ENTRY_FILE}`)];
    // A client that never disconnects must not hold up the restart.
    await real.sh('redis-01', redisCli(PROXIES['haproxy-01'], '-r -1 -i 1 ping').replace('exec', 'exec -d'));
    await real.sh('haproxy-01', SLOW_READLINK);
    await watched(async () => {
      const run = await command(real, 'deploy redis');
      expect(describeOutcome(run)).toMatch(/^ok/);
      const planned = run.preview?.changes.filter(({ host }) => host === 'haproxy-01').map(({ target }) => target);
      expect(new Set(planned)).toEqual(
        new Set(['redis-sentinel-watcher', `${ENTRY_FILE}.before-keybuzz`, ENTRY_FILE, 'haproxy-redis']),
      );
      const log = JSON.stringify(await real.events(run));
      expect(log).toContain('+    server redis-03');
      expect(log).not.toContain(Buffer.from(PASSWORD).toString('hex'));
    });
    expect([await starts(Object.keys(SERVERS)), await onEach(proxies, `cat ${ENTRY_FILE}.before-keybuzz`)]).toEqual(
      before,
    );
    expect(await onEach(proxies, `stat -c %a ${ENTRY_FILE}*`)).toEqual(['640\n600', '640\n600']);
    const watcher = "docker inspect -f '{{.State.Status}} {{.HostConfig.RestartPolicy.Name}}' redis-sentinel-watcher";
    expect(await real.sh('haproxy-01', watcher)).toBe('exited no');
    expect(await findings()).toEqual([...SETTINGS, OPEN_PORTS]);
    expect((await command(real, 'deploy redis')).preview?.changes).toEqual([]);
  });

  it('passes the write test of validate, which fails on its settings', async () => {
    const run = await command(real, 'validate redis');
    const tests = (await real.events(run)).flatMap((event) => (event.type === 'host.finished' ? event.outcome : []));
    expect(tests).toEqual(['ok', 'ok']);
    expect(describeOutcome(run)).toContain('min-replicas-to-write 0');
  });

  it('fails over, restarts the old primary as a primary, then brings back a killed primary whose arguments name the wrong node', async () => {
    await moveTo('failover', 'redis-02', { afterwards: () => restartService(real, 'redis-01', 'redis') });
    const isSecond = (await real.sh('redis-02', redisCli(SERVERS['redis-02'], 'role'))).startsWith('master');
    await moveTo('drill', isSecond ? 'redis-03' : 'redis-02');
    // Left to Sentinel, the correction would have taken a minute.
    expect((await onEach(Object.keys(SERVERS), 'docker logs redis-sentinel')).join()).not.toContain(
      '+fix-slave-config',
    );
  });

  itLong('rebuilds a node with a torn file as a replica, although it starts as a primary', async () => {
    await tearFile(real, 'redis-01', 'docker');
    await expectRebuilt(real, 'redis-01', 'repair redis redis-01');
    expect(await real.sh('redis-01', redisCli(SERVERS['redis-01'], 'role'))).toMatch(/^slave/);
    expect(await real.sh('redis-01', redisCli(SERVERS['redis-01'], 'get theirs'))).toBe('kept');
  });

  itLong('brings back the first primary, which starts as a primary', async () => {
    await moveTo('drill', 'redis-01');
    await moveTo('drill', 'redis-02');
  });

  itLong(
    'starts from the node that the operator names after all were stopped, although redis-01 starts as a primary',
    async () => {
      const ask = (address: string, text: string) => real.sh('redis-01', redisCli(address, text));
      await real.sh('redis-01', 'docker stop redis');
      expect(await ask(PROXIES['haproxy-01'], 'set theirs newest')).toBe('OK');
      await onEach(['redis-02', 'redis-03'], 'docker stop redis');
      for (const text of ['restart redis-01 redis', 'reboot redis-01']) {
        expect(await outcome(text)).toMatch(/^refused: .*no confirmed primary.*`repair redis <host>`/);
      }
      expect(await outcome('repair redis redis-02')).toMatch(/^ok: \d+ pass, \d+ warn$/);
      for (const address of Object.values(SERVERS)) expect(await ask(address, 'get theirs')).toBe('newest');
    },
  );

  itLong(
    'asks the operator once the Sentinels have forgotten a failover, and the first primary runs alone',
    async () => {
      const ask = (address: string, text: string) => real.sh('redis-01', redisCli(address, text)).catch(String);
      const newest = SERVERS['redis-02'];
      await real.sh('redis-01', 'docker stop redis');
      expect(await ask(newest, 'set theirs remembered')).toBe('OK');
      await onEach(Object.keys(SERVERS), 'docker stop redis-sentinel');
      await onEach(Object.keys(SERVERS), 'docker stop redis');
      await real.sh('redis-01', 'docker start redis redis-sentinel');
      const isPrimary = async (address: string) => (await ask(address, 'role')).startsWith('master') || undefined;
      await until('redis-01 is a primary', 30_000, () => isPrimary(SERVERS['redis-01']));
      for (const text of ['restart redis-02 redis-sentinel', 'restart redis-02 redis', 'repair redis']) {
        expect(await outcome(text)).toMatch(/^refused: .*can't tell which node.*`repair redis <host>`/);
      }
      expect(await outcome('repair redis redis-02')).toMatch(/^ok/);
      await until(
        'only the settings fail',
        120_000,
        async () => String(await findings()) === String([...SETTINGS, OPEN_PORTS]) || undefined,
        2000,
      );
      for (const address of Object.values(SERVERS)) expect(await ask(address, 'get theirs')).toBe('remembered');
    },
  );

  itLong('notices a file that HAProxy has not loaded, whether replaced or edited', async () => {
    await real.sh('haproxy-01', `sed -i s/30s/40s/ ${ENTRY_FILE}`);
    await real.sh('haproxy-02', `echo '# edited' >>${ENTRY_FILE}`);
    expect(await outcome('drill redis')).toMatch(/^refused: .*haproxy-01.*haproxy-02.* not loaded/);
    expect(await outcome('deploy redis')).toMatch(/^ok/);
  });

  itLong('is not restarted while its volume is missing, and status warns that it would boot without it', () =>
    expectVolumeWatched(real, redis, {
      host: 'redis-03',
      service: 'redis',
      unit: 'docker.service',
      directory: '/opt/keybuzz',
    }),
  );

  it('is listed by services, and has a log', () => real.expectListedWithLog('redis-01', 'redis'));

  it('has restarted no bystander and leaked no password', async () => {
    expect(await findings()).toEqual([...SETTINGS, OPEN_PORTS]);
    expect(await real.sh('redis-01', redisCli(PROXIES['haproxy-02'], "keys '*'"))).toBe('theirs');
    await real.expectNoHarm();
  });
});
