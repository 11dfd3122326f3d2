import { connect } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { redis } from '../../../src/modules/redis/index.ts';
import { findMessages, readable } from '../../helpers/slack/messages.ts';
import { isOver, describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { runStatus, command, restartService } from '../operator.ts';
import { expectVolumeWatched } from '../volumes/volume.ts';
import { facts, findRedisPrimary, move, PROXIES, SERVERS, CANARIES } from './moves.ts';

const CHECK_COUNT = redis.checks.length;

const servers = Object.entries(SERVERS);
const [, seed] = servers[0] ?? ['', ''];

/** The platform's later native layout: another master name and other paths. Even the units have other names here. */
function serverByHand(address: string): string {
  const { REDIS_PASSWORD: redis, SENTINEL_PASSWORD: sentinel } = CANARIES;
  const unit = (name: string, options: string) =>
    `printf '[Service]\\nUser=redis\\nRestart=always\\nExecStart=/usr/bin/redis-server /data/redis/${name}.conf ${options}\\n[Install]\\nWantedBy=multi-user.target\\n' >/etc/systemd/system/own-${name}.service`;
  const node = ['bind 0.0.0.0', 'port 6379', 'dir /data/redis', `requirepass ${redis}`, `masterauth ${redis}`];
  if (address !== seed) node.push(`replicaof ${seed} 6379`);
  const watch = ['bind 0.0.0.0', 'port 26379', 'dir /data/redis', `requirepass ${sentinel}`];
  watch.push(`sentinel sentinel-pass ${sentinel}`, `sentinel monitor keybuzz-master ${seed} 6379 2`);
  watch.push(`sentinel auth-pass keybuzz-master ${redis}`, 'sentinel down-after-milliseconds keybuzz-master 5000');
  return [
    'set -e; export DEBIAN_FRONTEND=noninteractive; apt-get update -q; apt-get install -qy redis-server redis-sentinel',
    'systemctl disable --now redis-server redis-sentinel; mkdir -p /data/redis',
    `printf '%s\\n' ${node.map((line) => `'${line}'`).join(' ')} >/data/redis/redis.conf`,
    `printf '%s\\n' ${watch.map((line) => `'${line}'`).join(' ')} >/data/redis/sentinel.conf`,
    'chown -R redis:redis /data/redis; chmod 0700 /data/redis',
    unit('redis', ''),
    unit('sentinel', '--sentinel'),
    'systemctl daemon-reload; systemctl enable --now own-redis own-sentinel',
  ].join('\n');
}

/** The backend that most guides show. */
function proxyByHand(address: string): string {
  const lines = [
    'listen redis',
    '  mode tcp',
    `  bind ${address}:6379`,
    '  option tcp-check',
    '  tcp-check connect',
    `  tcp-check send AUTH\\\\ ${CANARIES.REDIS_PASSWORD}\\\\r\\\\n`,
    '  tcp-check expect string +OK',
    '  tcp-check send info\\\\ replication\\\\r\\\\n',
    '  tcp-check expect string role:master',
    '  default-server check inter 1s',
    ...servers.map(([name, own]) => `  server ${name} ${own}:6379`),
  ];
  return [
    'set -e; export DEBIAN_FRONTEND=noninteractive; apt-get update -q; apt-get install -qy haproxy',
    `printf '${lines.map((line) => `${line}\\n`).join('')}' >>/etc/haproxy/haproxy.cfg`,
    'systemctl restart haproxy',
  ].join('\n');
}

describe('a redis cluster that somebody else installed, its credentials imported', () => {
  let real: LiveDeployment;

  beforeAll(async () => {
    real = await openLiveDeployment({ empty: ['redis'] });
    for (const [host, address] of servers) await inside(host, serverByHand(address));
    for (const [host, address] of Object.entries(PROXIES)) await inside(host, proxyByHand(address));
    // Its Sentinels have found each other, and have known the primary for long enough.
    await until('a settled cluster', 600_000, async () => {
      const status = await real.when(await real.run('viewer', 'status redis'), isOver);
      return describeOutcome(status).includes(`${CHECK_COUNT - 5} pass`) || undefined;
    });
  });

  afterAll(async () => {
    await real.close();
  });

  async function inside(host: string, script: string): Promise<void> {
    const { exitCode, stdout, stderr } = await real.fleet.exec(host, script);
    expect([host, exitCode, exitCode === 0 ? '' : stdout + stderr]).toEqual([host, 0, '']);
  }

  it('is adopted, and does not fail over while HAProxy would send writes to the old primary', async () => {
    expect(describeOutcome(await command(real, 'adopt redis'))).toMatch(/^ok/);
    expect(describeOutcome(await command(real, 'failover redis'))).toMatch(
      /^refused: .*connected replica.*`deploy redis`/,
    );
  });

  it('has its native HAProxy repaired by a reload', async () => {
    const before = await real.starts(Object.keys(PROXIES));
    expect(describeOutcome(await command(real, 'deploy redis'))).toMatch(new RegExp(`^ok: ${CHECK_COUNT - 3} pass`));
    expect(await real.starts(Object.keys(PROXIES))).toEqual(before);
    expect((await command(real, 'plan redis')).preview).toMatchObject({ changes: [], problems: [] });
  });

  it('has only true findings, and passes the write test', async () => {
    const answers = await runStatus(real, 'redis');
    const failing = answers.filter(({ answer }) => answer !== 'pass').map(({ check }) => check);
    // True findings: it has no append-only file, and acknowledges writes that no replica has. It has no firewall.
    expect(failing.sort()).toEqual(['cluster-ports', 'keeps-state', 'min-replicas']);
    const test = await real.when(await real.run('operator', 'validate redis'), isOver);
    const probes = (await real.events(test)).flatMap((event) =>
      event.type === 'host.finished' ? [event.outcome] : [],
    );
    expect(probes).toEqual(['ok', 'ok']);
  });

  it.each(['failover', 'drill'] as const)('loses no write in a %s and a restart of the old primary', async (verb) => {
    const before = await findRedisPrimary(real, 'keybuzz-master');
    // A client that found the primary through Sentinel only looks again when its connection is closed.
    const direct = connect(6379, SERVERS[before as keyof typeof SERVERS]).on('error', () => undefined);
    direct.resume().write(`AUTH ${CANARIES.REDIS_PASSWORD}\r\n`);
    const afterwards = async () => {
      expect(direct.closed).toBe(true);
      const saved = await real.fleet.exec(before, 'grep ^replicaof /data/redis/redis.conf');
      const master = await findRedisPrimary(real, 'keybuzz-master');
      expect(saved.stdout).toBe(`replicaof ${SERVERS[master as keyof typeof SERVERS]} 6379\n`);
      await restartService(real, before, 'own-redis');
    };
    const moved = await move(real, verb, { afterwards }).finally(() => direct.destroy());
    const shown = () => findMessages(real.slack, moved.run.runId).map(readable).join('\n');
    await until('the result', 60_000, () => shown().includes('Health now') || undefined);
    expect(shown()).toMatch(new RegExp(`Health now\\S+${CHECK_COUNT - 2} of ${CHECK_COUNT} checks passed`));
    // The two findings stay, and a failover needs neither check.
    expect(moved.outcome).toMatch(/^ok/);
    expect(moved.checks.outage).toMatch(/^(?:pass|warn)$/);
    expect(moved.checks['lost-writes']).toMatch(/^(?:pass|warn)$/);
    const master = await findRedisPrimary(real, 'keybuzz-master');
    expect(master).not.toBe(before);
    const { roles, behind } = await facts(real);
    expect(Object.values(roles).sort()).toEqual(['master', 'slave', 'slave']);
    expect(behind).toEqual([master, master]);
    const own = await real.fleet.exec(
      before,
      'systemctl is-active own-redis; systemctl show -p Restart --value own-redis',
    );
    expect(own.stdout).toBe('active\nalways\n');
    expect((await real.fleet.exec(before, 'systemctl is-active redis-server')).stdout.trim()).toBe('inactive');
  });

  it('is not restarted while its volume is missing, and status warns that it would boot without it', () =>
    expectVolumeWatched(real, redis, {
      host: 'redis-03',
      service: 'own-redis',
      unit: 'own-redis.service',
      directory: '/data',
    }));

  it('notices a role that is not saved', async () => {
    const master = await findRedisPrimary(real, 'keybuzz-master');
    const replica = servers.find(([host]) => host !== master)?.[0] ?? '';
    await inside(replica, 'sed -i /^replicaof/d /data/redis/redis.conf');
    const result = (await runStatus(real, 'redis')).find(({ check }) => check === 'keeps-state');
    expect(result?.text).toContain(`Redis on ${replica} is a replica of ${master}, but would restart as a primary`);
  });
});
