import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { hasStopped, describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { runStatus, command, runFailover } from '../operator.ts';
import { CANARIES, on, PROXIES, listRunning, SERVERS, servers, UNITS } from './cluster.ts';

const install = (packages: string) =>
  `set -e; export DEBIAN_FRONTEND=noninteractive; apt-get update -q; apt-get install -qy --no-install-recommends ${packages}`;

/** The distribution's unit, with the data in /data. */
const serverByHand = [
  install('rabbitmq-server'),
  'systemctl stop rabbitmq-server',
  `printf %s ${CANARIES.ERLANG_COOKIE} >/var/lib/rabbitmq/.erlang.cookie`,
  'rabbitmq-plugins -q --offline enable rabbitmq_management',
  "printf 'cluster_name = theirs\\n' >/etc/rabbitmq/rabbitmq.conf",
  'mkdir -p /data; mv /var/lib/rabbitmq/mnesia /data/rabbitmq',
  'echo MNESIA_BASE=/data/rabbitmq >>/etc/rabbitmq/rabbitmq-env.conf',
  'systemctl start rabbitmq-server',
].join('\n');

const join = 'set -e; rabbitmqctl stop_app; rabbitmqctl join_cluster rabbit@queue-01; rabbitmqctl start_app';

const users = [
  'set -e',
  'rabbitmqctl add_vhost shop --default-queue-type quorum',
  `rabbitmqctl add_user admin ${CANARIES.APP_PASSWORD}; rabbitmqctl set_user_tags admin administrator`,
  'rabbitmqctl set_permissions -p shop admin ".*" ".*" ".*"',
].join('\n');

function proxyByHand(address: string): string {
  const lines = Object.values(SERVERS).map((server, index) => `  server node${index} ${server}:5672 check inter 1s`);
  const listen = [
    'listen amqp',
    '  mode tcp',
    `  bind ${address}:5672`,
    '  option redispatch',
    '  retries 3',
    ...lines,
  ];
  return [
    install('haproxy'),
    `printf '%s\\n' ${listen.map((line) => `'${line}'`).join(' ')} >>/etc/haproxy/haproxy.cfg`,
    'systemctl restart haproxy',
  ].join('\n');
}

describe('rabbitmq in the later native layout, with its own user and virtual host', () => {
  let real: LiveDeployment;

  beforeAll(async () => {
    const imported = {
      ...CANARIES,
      MONITOR_PASSWORD: CANARIES.APP_PASSWORD,
      ADOPTED_USER: 'admin',
      ADOPTED_VHOST: 'shop',
    };
    const lines = Object.entries(imported).map(([name, value]) => `${name}=${value}\n`);
    real = await openLiveDeployment({ empty: ['rabbitmq'], credentials: { 'rabbitmq.env': lines.join('') } });
    await Promise.all([
      ...servers.map((host) => on(real, host, serverByHand)),
      ...Object.entries(PROXIES).map(([host, address]) => on(real, host, proxyByHand(address))),
    ]);
    for (const host of servers.slice(1)) await on(real, host, join);
    await on(real, 'queue-01', users);
  });

  afterAll(async () => {
    await real.close();
  });

  /** Waits until the status has these counts of results, such as `13 pass, 2 warn`. */
  const waitForStatus = (answers: string) =>
    until(answers, 90_000, async () => {
      return describeOutcome(await command(real, 'status rabbitmq')) === `ok: ${answers}` || undefined;
    });

  it('passes validate, and status warns of a disabled feature flag', async () => {
    // That of the management plugin, which was enabled after the first start.
    await waitForStatus('13 pass, 2 warn');
    await on(real, 'queue-01', 'rabbitmqctl -q enable_feature_flag all');
    await waitForStatus('14 pass, 1 warn');
    expect(describeOutcome(await command(real, 'validate rabbitmq'))).toBe('ok: 14 pass, 1 warn');
  });

  it('refuses a deploy with the reason, and changes nothing', async () => {
    const refused = await real.when(await real.run('operator', 'deploy rabbitmq'), hasStopped);
    expect(describeOutcome(refused)).toMatch(/^refused: queue-01: .*rabbitmq\.conf is not from KeyBuzz/);
  });

  it('is adopted without a restart', async () => {
    const starts = () => real.starts([...servers, ...Object.keys(PROXIES)], UNITS);
    const before = await starts();
    expect(describeOutcome(await command(real, 'adopt rabbitmq'))).toMatch(/^ok/);
    expect(await starts()).toEqual(before);
    expect(describeOutcome(await command(real, 'status rabbitmq'))).toBe('ok: 14 pass, 1 warn');
  });

  it('fails over without losing a message', async () => {
    const moved = await runFailover(real, 'failover', 'rabbitmq');
    expect(moved.outcome).toMatch(/^ok/);
    expect(moved.checks).toMatchObject({ leave: 'pass', 'lost-writes': 'pass' });
    expect(moved.facts).toMatchObject({ lost: '0' });
    expect(await listRunning(real, 'queue-03')).toEqual(servers);
  });

  it('checks the disk of /data, also while the node is stopped', async () => {
    await on(real, 'queue-03', 'systemctl stop rabbitmq-server && mount -t tmpfs -o ro tmpfs /data/rabbitmq');
    const disk = (await runStatus(real, 'rabbitmq')).find(({ check }) => check === 'disk');
    expect(disk?.text).toBe('The disk of queue-03 is read-only');
  });
});
