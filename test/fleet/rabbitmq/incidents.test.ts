import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { connect } from 'amqplib';
import { findRemedy } from '../../../src/modules/contract/remedy.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { command, restartService } from '../operator.ts';
import { reinstall } from '../power.ts';
import { untilVerdict } from '../redis/verdict.ts';
import { readRefusal } from '../volumes/volume.ts';
import { describeApplication } from '../witness/application.ts';
import { witnessed } from '../witness/witness.ts';
import { CANARIES, listRunning, on, PROXIES, servers, SHARED_CORES } from './cluster.ts';
import { SINGLE_COPY } from './faults.ts';

const BACKLOG =
  'healthy: Queue orders has 50000 messages and no consumer; Queue keybuzz.dead-letters has 500 dead letters.*';

async function fillQueues(): Promise<void> {
  const connection = await connect(`amqp://keybuzz:${CANARIES.APP_PASSWORD}@${PROXIES['haproxy-01']}/keybuzz`);
  const channel = await connection.createConfirmChannel();
  await channel.assertQueue('orders');
  for (const [queue, messages] of Object.entries({ orders: 50_000, 'keybuzz.dead-letters': 500 })) {
    for (let sent = 0; sent < messages; sent += 1) channel.sendToQueue(queue, Buffer.from('order'));
  }
  await channel.waitForConfirms();
  await connection.close();
}

describe('incidents of RabbitMQ', () => {
  let real: LiveDeployment;
  let undo: (() => Promise<unknown>) | undefined;

  const verdict = (pattern: string) => untilVerdict(real, rabbitmq, new RegExp(`^${pattern}$`));
  const deploy = async () => describeOutcome(await command(real, 'deploy rabbitmq'));

  beforeAll(async () => {
    real = await openLiveDeployment({ deployed: ['rabbitmq'] });
    await fillQueues();
  });

  afterEach(async () => {
    await undo?.();
    undo = undefined;
    await verdict(BACKLOG);
  });

  afterAll(async () => {
    await real.close();
  });

  it('warns of a queue without consumers, and of dead letters', async () => {
    await verdict(BACKLOG);
  });

  it.each([
    ['memory', 'set_vm_memory_high_watermark', '0.00001', '0.4'],
    ['disk space', 'set_disk_free_limit', '9000GB', '1GB'],
  ])('is down while a node is low on %s', async (resource, setting, low, usual) => {
    undo = () => on(real, 'queue-02', `rabbitmqctl ${setting} ${usual}`);
    await on(real, 'queue-02', `rabbitmqctl ${setting} ${low}`);
    const numbers = String.raw`\(\d+ MB (used|free), limit [\d.]+ MB\)`;
    await verdict(`down: queue-02 is low on ${resource} ${numbers}, so publishers are blocked`);
    expect(findRemedy(rabbitmq, await real.ask(rabbitmq)).fix).toContain('is orders, with 50000 messages');
  });

  it("quotes why a node can't start", async () => {
    const file = '/etc/rabbitmq/rabbitmq.conf';
    undo = () => on(real, 'queue-03', `sed -i /^nonsense/d ${file}; systemctl restart rabbitmq-server`);
    await on(real, 'queue-03', `echo 'nonsense = 1' >>${file}; ! systemctl restart rabbitmq-server`);
    await verdict(String.raw`degraded: RabbitMQ on queue-03 can't start: “.*nonsense.*” \[services queue-03\]`);
  });

  it('is down while a queue has no majority', async () => {
    undo = () => on(real, 'queue-03', `systemctl start rabbitmq-server; ${SINGLE_COPY.undo}`);
    await on(real, 'queue-03', `${SINGLE_COPY.make}; systemctl stop rabbitmq-server`);
    await verdict(String.raw`down: No majority of replicas is online for keybuzz/fault-1 .* \[deploy rabbitmq\]`);
  });

  it.each([
    ['degraded', ['queue-01']],
    ['down', servers],
  ])('is %s while %j run without their queue replicas, and restarts them', async (state, hosts) => {
    for (const host of hosts) await on(real, host, "rabbitmqctl eval 'ra_system:stop(quorum_queues).'");
    await verdict(String.raw`${state}: .* is running, but its queue replicas have stopped \[services queue-01\]`);
    for (const host of hosts) await restartService(real, host, 'rabbitmq-server');
  });

  it('names a node that has paused because it is cut off', async () => {
    undo = () => real.fleet.heal();
    await witnessed(await describeApplication(real, 'rabbitmq'), async () => {
      for (const host of ['queue-01', 'queue-02']) await real.fleet.splitBetween('queue-03', host);
      await verdict("degraded: queue-03 has paused: it can't reach queue-01 and queue-02");
    });
  });

  it('lets the first node join again after its host was reinstalled', async () => {
    await reinstall(real, 'queue-01');
    await on(real, 'queue-01', `systemctl set-environment ${SHARED_CORES}`);
    await verdict(String.raw`degraded: RabbitMQ is down on queue-01 \[deploy rabbitmq\]`);
    expect(await witnessed(await describeApplication(real, 'rabbitmq'), deploy)).toMatch(/^ok/);
    expect(await listRunning(real, 'queue-01')).toEqual(servers);
    expect((await real.ask(rabbitmq)).find(({ check }) => check === 'queue-members')?.answer).toBe('pass');
  });

  it('starts stopped nodes together, and never an empty one as a cluster of its own', async () => {
    const control = (host: string, verb: string) => on(real, host, `systemctl ${verb} rabbitmq-server`);
    await control('queue-01', 'stop');
    await on(real, 'queue-01', 'find /opt/keybuzz/rabbitmq/data -mindepth 1 -delete');
    await control('queue-01', 'start');
    expect(await control('queue-01', 'show -p ActiveState --value')).toBe('inactive\n');
    await control('queue-02', 'stop');
    await verdict(String.raw`down: RabbitMQ is stopped on queue-02 \[repair rabbitmq\]`);
    expect(await readRefusal(real, 'deploy rabbitmq')).toContain('join while other nodes are out of service');
    await control('queue-03', 'stop');
    expect(await readRefusal(real, 'deploy rabbitmq')).toContain(
      'stopped on every node, and at least one node has data',
    );
    expect(await readRefusal(real, 'restart queue-02 rabbitmq-server')).toContain('`repair rabbitmq`');
    await command(real, 'repair rabbitmq');
    await verdict(String.raw`degraded: RabbitMQ is down on queue-01 \[deploy rabbitmq\]`);
    expect(await deploy()).toMatch(/^ok/);
  });
});
