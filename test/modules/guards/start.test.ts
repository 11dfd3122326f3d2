import { describe, expect, it } from '@jest/globals';
import type { Inventory } from '../../../src/inventory/index.ts';
import { guardReboot, guardStart } from '../../../src/modules/shared/guards/start.ts';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import type { Module, Inspector } from '../../../src/modules/contract/module.ts';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { stub } from '../../helpers/stub.ts';
import { silentReports } from '../answers.ts';
import * as mariadbCluster from '../mariadb/cluster.ts';
import * as rabbitmqCluster from '../rabbitmq/cluster.ts';
import * as redisCluster from '../redis/cluster.ts';

type Fault = Parameters<typeof redisCluster.withFaults>[number];

function answerWith(inventory: Inventory, hosts: HostReport[]): Inspector {
  const unmounted = hosts.filter(({ facts }) => 'disk.unmounted' in facts).map((one) => one.host);
  const runChecks = (module: Module) => Promise.resolve({ results: module.assess(inventory, hosts), hosts, unmounted });
  return stub<Inspector>({ inventory, runChecks });
}

function guard(module: Module, inventory: Inventory, host: string, hosts: HostReport[]): Promise<void> {
  return guardReboot(module, host, answerWith(inventory, hosts));
}

const stop = (host: string, written = '9000'): Fault => [
  host,
  {
    redis: 'stopped',
    'redis.role': '',
    'redis.master_host': '',
    'redis.master_link_status': '',
    'redis.written': written,
  },
];
const stopSentinels = (...hosts: string[]) =>
  hosts.map((host): Fault => [host, { sentinel: 'stopped', 'sentinel.ip': '' }]);
const OTHERS = [stop('redis-02'), stop('redis-03')];
const cutOff = (seconds: string): Fault => [
  'redis-03',
  { 'redis.master_link_status': 'down', 'redis.master_link_down_since_seconds': seconds },
];
const CUT_OFF = cutOff('5');
const RESTARTED = cutOff('-1');
const ADOPTED: Fault = ['redis-03', { 'redis.ours': '' }];
const BOTH_CUT_OFF: Fault[] = [['redis-02', CUT_OFF[1]], CUT_OFF];

describe('the reboot of a stopped Redis node', () => {
  const reboot = (host: string, ...faults: Fault[]) =>
    guard(redis, redisCluster.buildInventory(), host, redisCluster.withFaults(...faults));

  it('is allowed while another is the primary', async () => {
    await expect(reboot('redis-03', stop('redis-03', '1000'))).resolves.toBeUndefined();
  });

  it('is refused while all are stopped, since they have to start in order', async () => {
    await expect(reboot('redis-02', stop('redis-01'), ...OTHERS)).rejects.toMatchObject({
      fix: 'Type `repair redis`.',
    });
  });

  it('is refused if the others might copy its old data', async () => {
    await expect(reboot('redis-01', stop('redis-01', '1000'), ...OTHERS)).rejects.toThrow('could overwrite');
  });

  describe('while the last primary is unreachable', () => {
    function rebootAfter(seconds: string): Promise<void> {
      const answers = redisCluster.withFaults(stop('redis-02'), [
        'redis-03',
        { 'redis.master_last_io_seconds_ago': seconds },
      ]);
      return guard(redis, redisCluster.buildInventory(), 'redis-02', silentReports(answers, ['redis-01']));
    }

    it('is refused, although a replica still reports its link as up', async () => {
      await expect(rebootAfter('11')).rejects.toMatchObject({
        fix: expect.stringContaining('on redis-01, the last'),
      });
    });

    it('is allowed if a replica still hears from it', async () => {
      await expect(rebootAfter('1')).resolves.toBeUndefined();
    });
  });

  it('is only allowed for the last primary, however close together two nodes have stopped', async () => {
    const faults: Fault[] = [stop('redis-01'), stop('redis-02'), CUT_OFF];
    await expect(reboot('redis-01', ...faults)).resolves.toBeUndefined();
    await expect(reboot('redis-02', ...faults)).rejects.toThrow('could overwrite newer data on redis-01');
  });

  it('is allowed for the last primary, although its Sentinel must not start before it', async () => {
    const faults = [stop('redis-01'), stop('redis-02'), CUT_OFF, ...stopSentinels('redis-01', 'redis-02')];
    await expect(reboot('redis-01', ...faults)).resolves.toBeUndefined();
  });

  describe('that only one Sentinel and one replica name as the primary', () => {
    const faults = [stop('redis-01'), stop('redis-02'), ...stopSentinels('redis-02', 'redis-03')];

    it('is allowed if the replica has saved its role, or has not restarted', async () => {
      await expect(reboot('redis-01', ...faults, RESTARTED)).resolves.toBeUndefined();
      await expect(reboot('redis-01', ...faults, ADOPTED, CUT_OFF)).resolves.toBeUndefined();
    });

    it('is refused if the replica may have restarted in its first role', async () => {
      await expect(reboot('redis-01', ...faults, ADOPTED, RESTARTED)).rejects.toThrow('could overwrite');
      const onRedis6 = cutOff('1799000000');
      await expect(reboot('redis-01', ...faults, ADOPTED, onRedis6)).rejects.toThrow('could overwrite');
    });

    it('is refused if it is empty, although another node acts as the primary', async () => {
      const promoted: Fault = ['redis-02', { 'redis.role': 'master', 'redis.master_host': '' }];
      const others = [promoted, ADOPTED, RESTARTED, ...stopSentinels('redis-01', 'redis-02')];
      await expect(reboot('redis-01', stop('redis-01', '0'), ...others)).rejects.toThrow('could overwrite');
    });
  });

  it('is refused if the last primary has lost its data, unless no other node has recent data', async () => {
    const faults = [stop('redis-01', '0'), stop('redis-02')];
    await expect(reboot('redis-02', ...faults, stop('redis-03', '9030'))).rejects.toThrow('newer data on redis-03');
    await expect(reboot('redis-02', ...faults, stop('redis-03', '1000'))).resolves.toBeUndefined();
  });

  it('is refused for a node that hangs, unless it is the last primary', async () => {
    const hang = (host: string): Fault => [host, { ...stop(host, '')[1], redis: 'silent' }];
    await expect(reboot('redis-02', stop('redis-01'), hang('redis-02'), stop('redis-03'))).rejects.toThrow(
      'could overwrite',
    );
    await expect(reboot('redis-01', hang('redis-01'), ...OTHERS)).resolves.toBeUndefined();
  });

  it('is refused for an empty node while the others are unreachable', async () => {
    const answers = silentReports(redisCluster.withFaults(stop('redis-01', '0')), ['redis-02', 'redis-03']);
    await expect(guard(redis, redisCluster.buildInventory(), 'redis-01', answers)).rejects.toThrow('could overwrite');
  });

  it('is refused while nothing runs that knows the last primary', async () => {
    const faults = Object.keys(redisCluster.SERVERS).flatMap((host): Fault[] => [stop(host), ...stopSentinels(host)]);
    await expect(reboot('redis-01', ...faults)).rejects.toMatchObject({
      fix: expect.stringContaining('Start the Sentinels'),
    });
  });

  it('is refused for the node that the replicas follow while no Sentinel confirms it', async () => {
    const sentinels = stopSentinels(...Object.keys(redisCluster.SERVERS));
    await expect(reboot('redis-01', stop('redis-01'), ...BOTH_CUT_OFF, ...sentinels)).rejects.toMatchObject({
      fix: expect.stringContaining('See "There is no primary"'),
    });
  });

  describe('after a failover to redis-02', () => {
    const knows = (host: string): Fault => [host, { 'sentinel.ip': redisCluster.SERVERS['redis-02'] }];

    it('is only allowed for that node while the first primary runs', async () => {
      const faults = [...OTHERS, knows('redis-02'), knows('redis-03')];
      await expect(reboot('redis-03', ...faults)).rejects.toThrow('newer data on redis-02');
      await expect(reboot('redis-02', ...faults)).resolves.toBeUndefined();
    });

    it('is refused while the first primary runs with only its own Sentinel', async () => {
      await expect(reboot('redis-02', ...OTHERS, ...stopSentinels('redis-02', 'redis-03'))).rejects.toMatchObject({
        fix: expect.stringContaining('Only one node is left'),
      });
    });

    it('is refused for an empty node, too, whose Sentinel would help to promote the first primary', async () => {
      const faults = [stop('redis-02'), stop('redis-03', '0'), ...stopSentinels('redis-02', 'redis-03')];
      await expect(reboot('redis-03', ...faults)).rejects.toThrow('newer data on redis-02');
    });

    it('is refused for the first primary, although expiring keys have made its files the newest', async () => {
      const faults = [stop('redis-01', '9900'), ...OTHERS, knows('redis-02'), knows('redis-03')];
      await expect(reboot('redis-01', ...faults)).rejects.toThrow('newer data on redis-02');
    });

    it('is refused in favour of the repair, although the first primary has the latest snapshot', async () => {
      const snapshot: Fault[] = [stop('redis-01', '9900'), ['redis-01', { 'redis.appended': '1000' }]];
      await expect(
        reboot('redis-01', ...snapshot, ...OTHERS, knows('redis-02'), knows('redis-03')),
      ).rejects.toMatchObject({
        fix: 'Type `repair redis`.',
      });
    });

    it('is refused for the first primary, although a replica still follows it', async () => {
      const sentinels = [...stopSentinels('redis-01', 'redis-02'), knows('redis-03')];
      await expect(reboot('redis-01', stop('redis-01'), stop('redis-02'), CUT_OFF, ...sentinels)).rejects.toMatchObject(
        {
          fix: expect.stringContaining('See "There is no primary"'),
        },
      );
    });
  });

  describe('once the Sentinels may have forgotten a failover', () => {
    const forgetful = Object.keys(redisCluster.SERVERS).map((host): Fault => [
      host,
      { 'sentinel.saved': 'no', 'sentinel.peers': '' },
    ]);

    it.each<[string, Fault[]]>([
      ['all are stopped', OTHERS],
      ['a replica follows it', [stop('redis-02'), CUT_OFF]],
    ])('is refused for the node that they name, if %s', async (_, faults) => {
      await expect(reboot('redis-01', stop('redis-01'), ...faults, ...forgetful)).rejects.toMatchObject({
        fix: expect.stringContaining('See "There is no primary"'),
      });
    });

    it('points to the README if only that node is stopped', async () => {
      await expect(reboot('redis-01', stop('redis-01'), ...BOTH_CUT_OFF, ...forgetful)).rejects.toMatchObject({
        fix: expect.stringContaining('See "There is no primary"'),
      });
    });

    it('is refused while that node runs alone', async () => {
      await expect(reboot('redis-02', ...OTHERS, ...forgetful)).rejects.toThrow('redis-01 may be an old primary');
    });

    it('is allowed while that node has a replica', async () => {
      await expect(reboot('redis-02', stop('redis-02'), ...forgetful)).resolves.toBeUndefined();
    });
  });

  it('is refused if its data and the last primary are unknown, unless Redis is not installed', async () => {
    const hosts = Object.keys(redisCluster.SERVERS);
    const faults = [...hosts.map((host) => stop(host, '')), ...stopSentinels(...hosts)];
    await expect(reboot('redis-01', ...faults, ['redis-01', { 'redis.installed': 'yes' }])).rejects.toThrow(
      'could overwrite',
    );
    await expect(reboot('redis-01', ...faults)).resolves.toBeUndefined();
  });

  it('is allowed while the primary has no free connection', async () => {
    await expect(
      reboot('redis-02', ['redis-01', { redis: 'refuses', 'redis.role': '' }], ...OTHERS),
    ).resolves.toBeUndefined();
  });

  it('is allowed if the host needs it to get its volume back', async () => {
    const unmounted: Fault = ['redis-01', { 'disk.unmounted': '/data' }];
    await expect(reboot('redis-01', stop('redis-01', '0'), ...OTHERS, unmounted)).resolves.toBeUndefined();
  });
});

describe('the start of a Sentinel', () => {
  function startOn(host: string, ...faults: Fault[]): Promise<void> {
    const inventory = redisCluster.buildInventory();
    const inspector = answerWith(inventory, redisCluster.withFaults(...faults));
    return guardStart(redis, { host, ports: [26379], program: 'Sentinel' }, inspector);
  }

  const start = (...faults: Fault[]) => startOn('redis-02', ...faults, ...stopSentinels('redis-02', 'redis-03'));

  describe.each(['redis-01', 'redis-02'])('on %s, while a replica runs alone', (host) => {
    const faults = [stop('redis-02'), CUT_OFF, ...stopSentinels('redis-01', 'redis-02')];

    it('is refused until the last primary is back', async () => {
      await expect(startOn(host, stop('redis-01'), ...faults)).rejects.toMatchObject({
        fix: expect.stringContaining('First bring back Redis on redis-01'),
      });
    });

    it('is refused if the replica and its Sentinel disagree on the last primary', async () => {
      const knows: Fault = ['redis-03', { 'sentinel.ip': redisCluster.SERVERS['redis-02'] }];
      await expect(startOn(host, stop('redis-01'), ...faults, knows)).rejects.toThrow('could promote redis-03');
    });

    it('is allowed if the replica has priority 0, which is never promoted', async () => {
      const passive: Fault = ['redis-03', { 'redis.slave_priority': '0' }];
      await expect(startOn(host, stop('redis-01'), ...faults, passive)).resolves.toBeUndefined();
    });

    it('is allowed if the last primary has lost its data', async () => {
      await expect(startOn(host, stop('redis-01', '0'), ...faults)).resolves.toBeUndefined();
    });

    it('is refused even then if the replica has restarted, unless no other node has data', async () => {
      const restarted = [stop('redis-01', '0'), ...faults, RESTARTED];
      await expect(startOn(host, ...restarted)).rejects.toThrow('older data than redis-02');
      await expect(startOn(host, ...restarted, stop('redis-02', '0'))).resolves.toBeUndefined();
    });
  });

  it('is refused while a primary runs alone, which two Sentinels would promote', async () => {
    await expect(start(...OTHERS)).rejects.toThrow('redis-01 may be an old primary');
  });

  it('is refused if only the primary is stopped, since a replica may have missed its writes', async () => {
    await expect(start(stop('redis-01'), ...BOTH_CUT_OFF)).rejects.toMatchObject({
      fix: expect.stringContaining('First bring back Redis on redis-01'),
    });
  });

  it('is refused if the primary is lost and a replica has restarted, which they would prefer to the other', async () => {
    const lost = [stop('redis-01', '0'), ...BOTH_CUT_OFF];
    await expect(start(...lost)).resolves.toBeUndefined();
    await expect(start(...lost, RESTARTED)).rejects.toThrow(
      'promote redis-03, which may have older data than redis-02',
    );
    await expect(start(...lost, RESTARTED, ['redis-03', { 'redis.slave_priority': '0' }])).resolves.toBeUndefined();
  });

  it("is allowed while no Sentinel runs, since one alone can't promote a replica", async () => {
    await expect(start(stop('redis-01'), ...BOTH_CUT_OFF, ...stopSentinels('redis-01'))).resolves.toBeUndefined();
  });

  it('is allowed while the primary runs and a replica connects to it', async () => {
    await expect(start(stop('redis-02'), RESTARTED)).resolves.toBeUndefined();
  });

  it('is allowed if no other node has data', async () => {
    await expect(start(stop('redis-02', '0'), stop('redis-03', '0'))).resolves.toBeUndefined();
  });

  it('is allowed while all nodes are stopped, since their repair needs it', async () => {
    await expect(start(stop('redis-01'), ...OTHERS)).resolves.toBeUndefined();
  });
});

describe('the start of HAProxy on the port of Redis', () => {
  it('is allowed while all nodes are stopped', async () => {
    const inventory = redisCluster.buildInventory();
    const inspector = answerWith(inventory, redisCluster.withFaults(stop('redis-01'), ...OTHERS));
    const service = { host: 'haproxy-01', ports: [6379], program: undefined };
    await expect(guardStart(redis, service, inspector)).resolves.toBeUndefined();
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
