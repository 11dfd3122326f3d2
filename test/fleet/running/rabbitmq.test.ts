import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { viewRun } from '../../../src/commands/index.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { newestOfRun } from '../../../src/presenters/run/results.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { watchedWhile } from '../canary.ts';
import { until } from '../host/process.ts';
import { command, runFailover } from '../operator.ts';
import { servers } from '../rabbitmq/cluster.ts';
import { untilVerdict } from '../redis/verdict.ts';
import { api, correctProxies, HOSTS, startRabbitmq, IMPORTS } from './rabbitmq.ts';
import { openRunningFleet, type RunningFleet } from './running-fleet.ts';

const QUEUES = { mails: 'classic', orders: 'quorum' };

const SETTINGS = [
  'queue-members warn: 1 classic queue may stop when one node fails',
  'default-type fail: New queues in the virtual host / are classic queues',
];

const OPEN_PORTS =
  'cluster-ports warn: install-01 is outside the cluster, but can connect to ports 4369 and 25672 on queue-01, queue-02 and queue-03';

const listFindings = (run: RunState) =>
  newestOfRun(viewRun(run)).flatMap(({ check, answer, text }) =>
    answer === 'pass' ? [] : `${check} ${answer}: ${text}`,
  );

describe('RabbitMQ in the containers of the running fleet', () => {
  let real: RunningFleet;

  beforeAll(async () => {
    real = await openRunningFleet(HOSTS, IMPORTS);
    await startRabbitmq(real);
    for (const [name, type] of Object.entries(QUEUES)) {
      await api('PUT', `queues/%2f/${name}`, { durable: true, arguments: { 'x-queue-type': type } });
      const message = {
        routing_key: name,
        payload: name,
        payload_encoding: 'string',
        properties: { delivery_mode: 2 },
      };
      await api('POST', 'exchanges/%2f/amq.default/publish', message);
    }
  });

  afterAll(async () => {
    await real.close();
  });

  /** The hosts on which a container restarts during `work`; no process may show a credential meanwhile. */
  async function restartedBy(work: () => Promise<void>): Promise<string[]> {
    const show = 'docker inspect --format {{.State.StartedAt}} $(docker ps -q)';
    const starts = () => Promise.all(HOSTS.map((host) => real.sh(host, show)));
    const before = await starts();
    expect(await watchedWhile(real.fleet, [...HOSTS, 'install-01'], work)).toEqual([]);
    const after = await starts();
    return HOSTS.filter((_, at) => after[at] !== before[at]);
  }

  async function expectMove(verb: 'failover' | 'drill'): Promise<void> {
    const { leader } = (await api('GET', 'queues/%2f/orders?disable_stats=true')) as { leader: string };
    const restarted = await restartedBy(async () => {
      const { outcome, facts, checks } = await runFailover(real, verb, 'rabbitmq');
      expect(outcome).toMatch(/^ok/);
      expect(checks).toMatchObject({ outage: 'pass', 'lost-writes': 'pass' });
      process.stdout.write(`${verb} of ${facts.node}: outage ${facts['outage-seconds']} s, ${facts.lost} lost\n`);
    });
    expect(restarted).toEqual([leader.replace('rabbit@', '')]);
  }

  it('shows what is wrong, and is adopted without a restart', async () => {
    const restarted = await restartedBy(async () => {
      const entry = expect.stringMatching(/^entry fail: HAProxy on haproxy-01 routes to no node/);
      expect(listFindings(await command(real, 'status rabbitmq'))).toEqual([...SETTINGS, entry, OPEN_PORTS]);
      expect(describeOutcome(await command(real, 'adopt rabbitmq'))).toMatch(/^ok/);
    });
    expect(restarted).toEqual([]);
  });

  it('refuses a deploy', async () => {
    await real.slack.person('operator').command('#ops', '/keybuzz', 'deploy rabbitmq');
    await until('the refusal', 60_000, () => real.slack.wire().includes('rabbitmq: it was adopted') || undefined);
  });

  it("passes the test writes of validate once HAProxy's health check is corrected", async () => {
    await correctProxies(real);
    const run = await command(real, 'validate rabbitmq');
    const probes = (await real.events(run)).flatMap((event) =>
      event.type === 'host.finished' ? (event.checks ?? []) : [],
    );
    expect(probes.map(({ answer }) => answer)).toEqual(['pass', 'pass']);
    expect(listFindings(run)).toEqual([...SETTINGS, OPEN_PORTS]);
  });

  it('survives a drill of the node that has all clients, and warns of its classic queue', async () => {
    await expectMove('drill');
    expect(real.slack.wire().includes('its classic queues may stop')).toBe(true);
  });

  it('fails over', () => expectMove('failover'));

  it('is repaired after all its containers were stopped', async () => {
    for (const host of servers) await real.sh(host, 'docker stop -t 60 rabbitmq');
    await untilVerdict(real, rabbitmq, /^down: RabbitMQ is stopped on .* \[repair rabbitmq]$/);
    expect(describeOutcome(await command(real, 'repair rabbitmq'))).toMatch(/^ok: \d+ pass, \d+ warn$/);
  });

  it('does not restart a node that has lost its data, which the steps of the README bring back', async () => {
    await real.sh('queue-03', 'docker kill rabbitmq; find /opt/keybuzz/rabbitmq/data -mindepth 1 -delete');
    await untilVerdict(real, rabbitmq, /^degraded: .* has lost its data on queue-03$/);
    for (const text of ['restart queue-03 rabbitmq', 'reboot queue-03']) {
      expect(describeOutcome(await command(real, text))).toMatch(/^refused: .*cluster of its own/);
    }
    await real.sh('queue-01', 'docker exec rabbitmq rabbitmqctl forget_cluster_node rabbit@queue-03');
    await real.sh('queue-03', 'docker start rabbitmq');
    await until(
      'RabbitMQ',
      300_000,
      async () => (await real.sh('queue-03', 'ss -Hltn sport = :5672')) || undefined,
      500,
    );
    await real.sh('queue-01', 'docker exec rabbitmq rabbitmq-queues grow rabbit@queue-03 all');
    await untilVerdict(real, rabbitmq, /^degraded: New queues .* are classic queues/);
  });

  it('is listed by services, and has a log', () => real.expectListedWithLog('queue-01', 'rabbitmq'));

  it("harms neither the applications' messages nor anything else", async () => {
    expect(await api('GET', 'queues?disable_stats=true&columns=name&sort=name')).toEqual([
      { name: 'mails' },
      { name: 'orders' },
    ]);
    for (const name of Object.keys(QUEUES)) {
      const request = { count: 2, ackmode: 'ack_requeue_false', encoding: 'auto' };
      expect(await api('POST', `queues/%2f/${name}/get`, request)).toMatchObject([{ payload: name }]);
    }
    await real.expectNoHarm();
  });
});
