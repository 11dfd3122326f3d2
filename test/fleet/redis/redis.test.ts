import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { findMessages, readable } from '../../helpers/slack/messages.ts';
import { hasStopped, isOver, describeOutcome } from '../../helpers/slack/runs.ts';
import { dumpRedis, filesWithCanary, hasCanary, localFilesWithCanary, watchedWhile } from '../canary.ts';
import { expectNoHangingConnection } from '../cut-off.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { describeFaults } from '../injected.ts';
import { itLong } from '../../long/options.ts';
import { command, interrupt, restartService, type FailoverResult } from '../operator.ts';
import { expectRebuilt, tearFile } from './damage.ts';
import { REDIS_TABLE } from './faults.ts';
import { facts, HEALTHY, HOSTS, findRedisPrimary, move, PROXIES, SERVERS, PROBE_HOST, CANARIES } from './moves.ts';

const servers = Object.keys(SERVERS);
const deployed = [...servers, ...Object.keys(PROXIES)];

const ALL_BUT_ONE_PASS = new RegExp(`^ok: ${redis.checks.length - 1} pass`);

describe('deploy redis, driven by Slack messages alone, on real hosts', () => {
  let real: LiveDeployment;
  let first: RunState;

  beforeAll(async () => {
    real = await openLiveDeployment({ empty: ['redis'] });
  });

  afterAll(async () => {
    await real.close();
  });

  it('shows what would change on every host before anything is done', async () => {
    first = await real.when(await real.run('operator', 'deploy redis'), hasStopped);
    const shown = findMessages(real.slack, first.runId).map(readable).join('\n');
    for (const one of [...deployed, 'keybuzz.conf']) expect(shown).toContain(one);
    for (const host of servers) expect((await real.fleet.exec(host, 'command -v redis-server')).exitCode).not.toBe(0);
  });

  it("does not count the requester's own approval", async () => {
    await real.slack.person('operator').click(await real.withButton(first, 'approve'), 'keybuzz_approve');
    const answer = await real.slack.waitFor(
      () =>
        real.slack.ephemerals('operator').find((message) => readable(message).includes("can't approve your own run")),
      10_000,
    );
    expect(readable(answer)).toContain('Ask another approver');
  });

  it('deploys after another person approved, showing no credential meanwhile, and every check passes', async () => {
    const seen = await watchedWhile(real.fleet, deployed, async () => {
      await real.decide('approver', first, 'approve');
      first = await real.when(first, hasStopped);
    });
    expect(seen).toEqual([]);
    expect(describeOutcome(first)).toBe(HEALTHY);
    expect(first.approval?.given.map(({ person }) => person.slack)).toEqual(['U0APPROVER']);
  });

  it('has one primary with two replicas, known to all Sentinels and both HAProxy', async () => {
    const roles = await Promise.all(servers.map((host) => real.askRedis(host, '127.0.0.1', 'role')));
    expect(roles.map((role) => role.split('\n')[0]).sort()).toEqual(['master', 'slave', 'slave']);
    const masters = await Promise.all(
      servers.map((host) => real.askSentinel(host, 'sentinel get-master-addr-by-name kb-redis-master')),
    );
    expect(new Set(masters).size).toBe(1);
    const [address] = (masters[0] ?? '').split('\n');
    const links = await real.askRedis('redis-01', address ?? '', 'info replication');
    expect(links.match(/state=online/g)).toHaveLength(2);
    for (const proxy of Object.values(PROXIES)) {
      expect(await real.askRedis('redis-01', proxy, `set canary-${proxy} 1`)).toBe('OK');
      expect(await real.askRedis('redis-01', address ?? '', `get canary-${proxy}`)).toBe('1');
      expect(await real.askRedis('redis-01', address ?? '', `del canary-${proxy}`)).toBe('1');
    }
  });

  it('changes and restarts nothing on a second deploy, and needs no approval', async () => {
    const before = await real.starts(deployed);
    const done = await real.when(await real.run('operator', 'deploy redis'), hasStopped);
    expect(describeOutcome(done)).toBe('ok: Nothing to change.');
    expect(
      (await real.events(done)).filter(({ type }) => type === 'approval.requested' || type === 'host.started'),
    ).toEqual([]);
    expect(await real.starts(deployed)).toEqual(before);
  });

  itLong('gives running Sentinels our timeout without a restart', async () => {
    for (const host of servers)
      await real.askSentinel(host, 'sentinel set kb-redis-master down-after-milliseconds 5000');
    const before = await real.starts(deployed);
    expect(describeOutcome(await command(real, 'deploy redis'))).toBe(HEALTHY);
    for (const host of servers) {
      expect(await real.askSentinel(host, 'sentinel master kb-redis-master')).toContain(
        'down-after-milliseconds\n2000\n',
      );
    }
    expect(await real.starts(deployed)).toEqual(before);
  });

  it('passes status and validate', async () => {
    expect(describeOutcome(await real.when(await real.run('viewer', 'status redis'), isOver))).toBe(HEALTHY);
    expect(describeOutcome(await real.when(await real.run('operator', 'validate redis'), isOver))).toBe(HEALTHY);
  });

  describeFaults(REDIS_TABLE, {
    inCi: ['a replica without its append-only file', 'a Sentinel stopped'],
    open: () => ({ fleet: real.fleet, ask: () => real.ask(redis), resolveHost }),
  });

  /** A node that is currently a replica. */
  async function resolveHost(on: string): Promise<string> {
    const master = await findRedisPrimary(real);
    return on === 'replica' ? (servers.find((host) => host !== master) ?? on) : on;
  }

  it('has its credentials only in the files that the module lists, unreadable for others', async () => {
    const values = Object.values(CANARIES);
    const listed = redis.credentials.flatMap((credential) => credential.files);
    for (const host of deployed) {
      const found = (await filesWithCanary(real.fleet, host)).map((line) => line.split(' '));
      expect(found.filter(([, path]) => !listed.includes(path ?? ''))).toEqual([]);
      expect(found.filter(([mode]) => (parseInt(mode ?? '7777', 8) & 0o137) !== 0)).toEqual([]);
      expect(found).not.toEqual([]);
    }
    expect(localFilesWithCanary(real.directory, [real.credentialsDirectory])).toEqual([]);
    expect(hasCanary(real.slack.wire(), values)).toBe(false);
    const { botToken, appToken } = real.slack;
    for (const text of [real.logs(), dumpRedis(real.redis.port)]) {
      expect(hasCanary(text, values)).toBe(false);
      expect([botToken, appToken].filter((token) => text.includes(token))).toEqual([]);
    }
  });

  /** After every failover or drill: one new primary behind both HAProxy, the old one back, nothing left over. */
  async function expectWhole(before: string): Promise<void> {
    const master = await findRedisPrimary(real);
    expect(master).not.toBe(before);
    const { roles, behind } = await facts(real);
    expect(roles).toEqual(Object.fromEntries(servers.map((host) => [host, host === master ? 'master' : 'slave'])));
    expect(behind).toEqual([master, master]);
    for (const host of servers) {
      const left = await real.fleet.exec(
        host,
        'ls -A /run/systemd/system; systemctl show -p Restart --value redis-server',
      );
      expect(left.stdout).not.toMatch(/drill/);
      expect(left.stdout).toMatch(/always/);
    }
    expect((await real.fleet.exec(PROBE_HOST, 'ls /run/keybuzz-probe-redis')).stdout).toBe('');
    expect((await real.fleet.exec(PROBE_HOST, 'systemctl is-active keybuzz-probe-redis')).stdout.trim()).toBe(
      'inactive',
    );
    expect(await real.askRedis('redis-01', PROXIES['haproxy-01'], 'keys keybuzz:probe:*')).toBe('');
  }

  const expectNoLoss = ({ checks, facts }: FailoverResult) => {
    expect(checks['two-primaries']).toBe('pass');
    expect(checks['lost-writes']).toMatch(/^(?:pass|warn)$/);
    expect(facts['lost-by-all']).toBe('0');
  };

  it('fails over within 2 s, and shows no credential meanwhile', async () => {
    const before = await findRedisPrimary(real);
    // Our own queries below have a password in their argv, so the search stops before them.
    const moving = move(real, 'failover');
    expect(await watchedWhile(real.fleet, HOSTS, () => moving)).toEqual([]);
    const moved = await moving;
    expect(moved.outcome).toMatch(ALL_BUT_ONE_PASS);
    expect(moved.checks).toMatchObject({ switch: 'pass', outage: 'pass' });
    expectNoLoss(moved);
    await expectWhole(before);
  });

  it('moves the primary before it reboots its host, and loses no write', async () => {
    const before = await findRedisPrimary(real);
    const readBoot = async () => (await real.fleet.exec(before, 'cat /proc/sys/kernel/random/boot_id')).stdout;
    const boot = await readBoot();
    expect(await interrupt(real, 'redis', `reboot ${before}`)).toMatchObject({ switch: 'pass', 'lost-writes': 'pass' });
    expect(await readBoot()).not.toBe(boot);
    await expectWhole(before);
  });

  itLong('refuses to reboot a host while another node is down', async () => {
    const [primary, replica] = [await findRedisPrimary(real), await resolveHost('replica')];
    await real.fleet.exec(replica, 'systemctl stop redis-server');
    expect(describeOutcome(await command(real, `reboot ${primary}`))).toContain(
      `refused: ${primary}: Redis is down on ${replica}`,
    );
    await restartService(real, replica, 'redis-server');
    await until(
      'a healthy cluster',
      60_000,
      async () => describeOutcome(await command(real, 'status redis')) === HEALTHY || undefined,
    );
  });

  itLong("saves a replica's role that is only in memory, without a restart", async () => {
    const replica = await resolveHost('replica');
    const before = await real.starts(servers);
    await real.fleet.exec(replica, 'sed -i /^replicaof/d /etc/redis/redis.conf');
    expect(describeOutcome(await command(real, 'status redis'))).toContain('1 fail');
    expect(describeOutcome(await command(real, 'deploy redis'))).toBe(HEALTHY);
    expect(await real.starts(servers)).toEqual(before);
  });

  it('names the torn append-only file of a replica, and repairs it', async () => {
    const replica = await resolveHost('replica');
    await tearFile(real, replica);
    await expectRebuilt(real, replica, 'repair redis');
  });

  it('starts the last primary first after everything was stopped', async () => {
    const last = await findRedisPrimary(real);
    for (const unit of ['redis-sentinel', 'redis-server']) {
      await Promise.all(servers.map((host) => real.fleet.exec(host, `systemctl stop ${unit}`)));
    }
    expect(describeOutcome(await command(real, 'repair redis'))).toBe(HEALTHY);
    expect(await findRedisPrimary(real)).toBe(last);
  });

  it('survives a killed primary, which systemd does not restart meanwhile', async () => {
    const before = await findRedisPrimary(real);
    const restarts = async () =>
      (await real.fleet.exec(before, 'systemctl show -p NRestarts --value redis-server')).stdout;
    const started = await restarts();
    const moved = await move(real, 'drill');
    expect(moved.outcome).toMatch(ALL_BUT_ONE_PASS);
    expect(moved.checks).toMatchObject({ takeover: 'pass', outage: 'pass' });
    expectNoLoss(moved);
    expect(await restarts()).toBe(started);
    await expectWhole(before);
  });

  it('leaves no client hanging that connects while HAProxy loses the primary', async () => {
    await expectNoHangingConnection(real.fleet, await findRedisPrimary(real), 6379);
  });

  itLong('removes the module after two approvals, keeps the data, and has nothing to do a second time', async () => {
    await real.fleet.exec(
      'haproxy-01',
      'printf "frontend other from keybuzz-tcp\\n  bind 127.0.0.1:6380\\n" >/etc/haproxy/conf.d/50-other.cfg',
    );
    expect(describeOutcome(await command(real, 'remove redis'))).toMatch(/^ok/);
    for (const host of servers) {
      const left = await real.fleet.exec(
        host,
        'ls /opt/keybuzz/redis /etc/redis; systemctl is-enabled redis-server redis-sentinel',
      );
      expect(left.stdout).toMatch(/data\.removed-\d{8}T\d{6}Z/);
      expect(left.stdout).not.toMatch(/\.conf/);
      expect(left.stdout.trim()).toMatch(/disabled\ndisabled$/);
    }
    for (const host of Object.keys(PROXIES)) {
      const left = await real.fleet.exec(
        host,
        'ls /etc/haproxy/conf.d /etc/keybuzz; systemctl is-active haproxy; ss -Hltn',
      );
      expect(left.stdout).not.toMatch(/redis|:6379/);
      expect(left.stdout).toMatch(/^active$/m);
    }
    expect((await real.fleet.exec('haproxy-01', 'ss -Hltn sport = :6380')).stdout).toContain('6380');
    expect(describeOutcome(await command(real, 'remove redis'))).toBe('ok: Nothing to change.');
  });
});
