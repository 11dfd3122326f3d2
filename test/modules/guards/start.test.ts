import { describe, expect, it } from '@jest/globals';
import type { Inventory } from '../../../src/inventory/index.ts';
import { guardReboot, guardStart } from '../../../src/modules/shared/guards/start.ts';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import type { Module, Inspector } from '../../../src/modules/contract/module.ts';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { stub } from '../../helpers/stub.ts';
import { silentReports, type Fault } from '../answers.ts';
import * as mariadbCluster from '../mariadb/cluster.ts';
import * as rabbitmqCluster from '../rabbitmq/cluster.ts';
import * as redisCluster from '../redis/cluster.ts';
import { cutOff, forgetful, NODES, saved, stop, stopSentinel } from '../redis/outages.ts';

function answerWith(inventory: Inventory, hosts: HostReport[]): Inspector {
  const unmounted = hosts.filter(({ facts }) => 'disk.unmounted' in facts).map((one) => one.host);
  const runChecks = (module: Module) => Promise.resolve({ results: module.assess(inventory, hosts), hosts, unmounted });
  return stub<Inspector>({ inventory, runChecks });
}

function guard(module: Module, inventory: Inventory, host: string, hosts: HostReport[]): Promise<void> {
  return guardReboot(module, host, answerWith(inventory, hosts));
}

const ALL_STOPPED = NODES.map((host) => stop(host));
const NO_SENTINELS = NODES.map(stopSentinel);

describe.each<[string, (inspector: Inspector) => Promise<void>]>([
  ['its reboot', (inspector) => guardReboot(redis, 'redis-03', inspector)],
  ['the start of Redis', (inspector) => guardStart(redis, { host: 'redis-03', ports: [6379] }, inspector)],
  ['the start of Sentinel', (inspector) => guardStart(redis, { host: 'redis-03', ports: [26379] }, inspector)],
])('on a host whose Redis and Sentinel are stopped, %s', (_, start) => {
  function startWith(faults: Fault[], unreachable: string[] = []): Promise<void> {
    const reports = redisCluster.withFaults(stop('redis-03'), stopSentinel('redis-03'), ...faults);
    return start(answerWith(redisCluster.buildInventory(), silentReports(reports, unreachable)));
  }

  it.each<[string, Fault[], string[]?]>([
    ['the last primary runs', []],
    ['the last primary runs alone', [stop('redis-02')]],
    ['the last primary has no free connection', [['redis-01', { redis: 'refuses', 'redis.role': '' }]]],
    ['only its replica can reach the last primary', [], ['redis-01']],
    ["a primary has a replica, and the Sentinels can't save", forgetful()],
    ['no other node than the primary has data', [stop('redis-02', 0), stop('redis-03', 0), ...forgetful()]],
    ['no node has data', NODES.map((host) => stop(host, 0))],
    [
      'Redis is not installed there, although another host is unreachable',
      [...NODES.map((host) => stop(host, 0)), ['redis-03', { 'redis.installed': 'no' }]],
      ['redis-02'],
    ],
  ])('is allowed if %s', async (...[, faults, unreachable]) => {
    await expect(startWith(faults, unreachable)).resolves.toBeUndefined();
  });

  it.each<[string, Fault[], string[]?]>([
    ['all nodes are stopped', ALL_STOPPED],
    ['all nodes and Sentinels are stopped', [...ALL_STOPPED, ...NO_SENTINELS]],
    ['only a replica runs', [stop('redis-01'), cutOff('redis-02')]],
    ['the last primary hangs', [stop('redis-01'), ['redis-01', { redis: 'silent' }], cutOff('redis-02')]],
    ['an old primary runs', [stop('redis-02'), saved('redis-03', 'redis-02', 1)]],
    ['an old primary runs with a replica', [saved('redis-03', 'redis-03', 1)]],
    ["a primary runs alone, and the Sentinels can't save", [stop('redis-02'), ...forgetful()]],
    [
      'the replica of an unreachable primary hears nothing',
      [
        ['redis-02', { 'redis.master_last_io_seconds_ago': '11' }],
        ['haproxy-01', { proxy: 'silent' }],
        ['haproxy-02', { proxy: 'silent' }],
      ],
      ['redis-01'],
    ],
  ])('is refused in favour of the repair if %s', async (...[, faults, unreachable]) => {
    await expect(startWith(faults, unreachable)).rejects.toMatchObject({
      fix: expect.stringContaining('`repair redis'),
    });
  });
});

describe('while all Redis nodes are stopped', () => {
  const inspect = (...faults: Fault[]) =>
    answerWith(redisCluster.buildInventory(), redisCluster.withFaults(...ALL_STOPPED, ...faults));

  it('a host may reboot to get its volume back', async () => {
    const inspector = inspect(stop('redis-01', 0), ['redis-01', { 'disk.unmounted': '/data' }]);
    await expect(guardReboot(redis, 'redis-01', inspector)).resolves.toBeUndefined();
  });

  it('HAProxy may start on the port of Redis', async () => {
    await expect(guardStart(redis, { host: 'haproxy-01', ports: [6379] }, inspect())).resolves.toBeUndefined();
  });
});

describe('the reboot of an adopted RabbitMQ node', () => {
  it('is refused once it has lost its data', async () => {
    const facts = { broker: 'stopped', rabbitmq: 'stopped', amqp: 'no', 'broker.empty': '/data' };
    const answers = rabbitmqCluster.healthy().map((one) => (one.host === 'queue-03' ? { ...one, facts } : one));
    const rebooting = guard(rabbitmq, rabbitmqCluster.buildInventory(), 'queue-03', answers);
    await expect(rebooting).rejects.toThrow('would start a cluster of its own');
  });
});

describe('the reboot of a MariaDB node while all are stopped', () => {
  const reboot = (positions: string[], inventory = mariadbCluster.buildInventory()) =>
    guard(mariadb, inventory, 'maria-02', mariadbCluster.stopped(...positions));

  it('is refused after a crash, which needs a repair', async () => {
    await expect(reboot(['-1', '-1', '-1'])).rejects.toMatchObject({ fix: 'Type `repair mariadb`.' });
  });

  it('is refused after a clean stop, which needs a deploy', async () => {
    await expect(reboot(['5*', '4', '3'])).rejects.toMatchObject({ fix: 'Type `deploy mariadb`.' });
  });

  it('is allowed before the first deploy', async () => {
    await expect(reboot(['none', 'none', 'none'])).resolves.toBeUndefined();
  });

  it('is allowed if the inventory has too few hosts for a cluster', async () => {
    const inventory = mariadbCluster.buildInventory((host) => (host.name === 'maria-03' ? undefined : host));
    await expect(reboot(['none', 'none'], inventory)).resolves.toBeUndefined();
  });
});
