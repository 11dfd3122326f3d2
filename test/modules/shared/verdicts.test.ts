import { describe, expect, it } from '@jest/globals';
import { withAdopted } from '../../../src/modules/contract/adopted.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { assessHealth } from '../../../src/presenters/run/health.ts';
import { describeVerdict } from '../verdict.ts';
import { faultyAnswers, type Fault } from '../answers.ts';
import * as apps from '../apps/cluster.ts';
import * as k3s from '../k3s/cluster.ts';
import * as mariadb from '../mariadb/cluster.ts';
import * as minio from '../minio/cluster.ts';
import * as postgresql from '../postgresql/cluster.ts';
import * as proxysql from '../proxysql/cluster.ts';
import * as rabbitmq from '../rabbitmq/cluster.ts';
import * as redis from '../redis/cluster.ts';

const CLUSTERS = { apps, k3s, mariadb, minio, postgresql, proxysql, rabbitmq, redis };
type Name = keyof typeof CLUSTERS;

/** Changed facts, by a pattern of the hosts that report them. */
type Changes = Record<string, Fault[1]>;

function assess(name: Name, changes: Changes, adopted: Name[] = []) {
  const module = withAdopted(MODULES, adopted).find((one) => one.name === name);
  if (module === undefined) throw new Error(`There is no module ${name}.`);
  const healthy = CLUSTERS[name].healthy();
  const faults = Object.entries(changes).flatMap(([pattern, facts]) =>
    healthy.filter(({ host }) => new RegExp(pattern).test(host)).map(({ host }): Fault => [host, facts]),
  );
  return { module, results: module.assess(CLUSTERS[name].buildInventory(), faultyAnswers(healthy, faults)) };
}

const STOPPED = { amqp: 'stopped', broker: 'stopped', 'broker.startable': 'yes' };
const FULL = { 'disk.used': '100' };
const EXHAUSTED = { ...FULL, 'disk.exhausted': 'yes' };
const IDLE_SLOT = { 'postgresql.idle-slots': 'name=cdc,bytes=2000000000' };
const WAL_IS_GONE = {
  master: { 'postgresql.replicas': 'name=db-slave-01,state=streaming,sync=sync,lag=0' },
  'slave-02': { 'postgresql.position': '50331648' },
};
const REDIS_STOPPED = {
  redis: 'stopped',
  'redis.role': '',
  'redis.master_host': '',
  'redis.master_link_status': '',
  'redis.written': '1000',
  'sentinel.ip': redis.SERVERS['redis-01'],
};
const S3_ELSEWHERE = { entry: 'silent', 'dns.s3.keybuzz.io': '10.0.0.9' };
const failEverywhere = (status: string) =>
  Object.fromEntries(Object.keys(k3s.WORKERS).map((worker) => [`request.${worker}.platform-api`, status]));

describe('the verdict and its button', () => {
  it.each<[Name, string, Changes, RegExp]>([
    ['redis', 'stopped nodes', { redis: REDIS_STOPPED }, /^down: Redis is stopped on all nodes \[repair redis]$/],
    [
      'redis',
      'an empty last primary',
      { redis: REDIS_STOPPED, 'redis-01': { 'redis.written': '0' } },
      /^down: Redis is stopped on all nodes$/,
    ],
    [
      'redis',
      'stopped Sentinels too',
      { redis: { ...REDIS_STOPPED, sentinel: 'stopped', 'sentinel.ip': '' } },
      /\[repair redis]$/,
    ],
    ['postgresql', 'a primary with little space', { master: FULL }, /^degraded: .* 100% full$/],
    ['postgresql', 'a primary without space', { master: EXHAUSTED }, /^down: .* 100% full$/],
    [
      'postgresql',
      'a slot that took all space',
      { master: { ...EXHAUSTED, ...IDLE_SLOT } },
      /^down: .*slot cdc.*\[repair postgresql cdc]$/,
    ],
    [
      'postgresql',
      'a slot on a read-only disk',
      { master: { ...FULL, ...IDLE_SLOT, 'disk.read-only': '/data' } },
      /^down: .* is read-only$/,
    ],
    ['postgresql', 'no space for a rebuild', { ...WAL_IS_GONE, 'db-slave-02': EXHAUSTED }, /can't catch up.* needs$/],
    [
      'postgresql',
      'a replica with an archive',
      { ...WAL_IS_GONE, 'db-slave-02': { 'postgresql.restores': 't' } },
      /db-slave-02 can only catch up from the archive.* needs$/,
    ],
    ['mariadb', 'one node without space', { 'maria-01': EXHAUSTED }, /^degraded: .* 100% full$/],
    ['mariadb', 'all nodes without space', { maria: EXHAUSTED }, /^down: .* 100% full$/],
    ['minio', 'few inodes', { 'minio-01': { 'disk.inodes-used': '90' } }, /^healthy: .* uses 90% of its inodes/],
    ['minio', 'no inodes', { minio: { 'disk.inodes-used': '100' } }, /^down: .* has run out of inodes$/],
    [
      'minio',
      'a wrong S3 address',
      { minio: { ...S3_ELSEWHERE, 'minio.ours': 'yes' } },
      /^down: .* leads to no working node$/,
    ],
    ['rabbitmq', 'stopped nodes', { queue: STOPPED }, /^down: RabbitMQ is stopped on .*\[repair rabbitmq]$/],
    [
      'rabbitmq',
      'a node that was started alone',
      { queue: STOPPED, 'queue-01': { 'broker.error': '{error,{timeout_waiting_for_tables}}' } },
      /\[repair rabbitmq]$/,
    ],
    [
      'rabbitmq',
      'nodes that fail to start',
      { queue: { ...STOPPED, 'broker.error': 'Syntax error' } },
      /Syntax error.*\[services queue-01]$/,
    ],
    [
      'rabbitmq',
      'stopped nodes with full disks',
      { queue: STOPPED, 'queue-0[12]': FULL },
      /100% full \[services queue-01]$/,
    ],
    [
      'rabbitmq',
      'a full node behind an adopted HAProxy',
      { 'queue-01': { 'amqp.login': 'full' }, haproxy: { 'entry.up': 'a,b,c' } },
      /^down: .* no free connection$/,
    ],
    [
      'rabbitmq',
      'a partition that has outlasted its cause',
      {
        queue: {
          'broker.nodes': rabbitmq.nodesJson({
            'queue-01': { partitions: ['queue-02', 'queue-03'] },
            'queue-03': { partitions: ['queue-01'] },
          }),
        },
      },
      /^degraded: queue-01 has not rejoined .*\[services queue-01]$/,
    ],
    [
      'rabbitmq',
      'a crashed node beside a stopped node',
      {
        'queue-01': { broker: 'wrong-password', 'broker.nodes': '', 'broker.unreachable': 'queue-02' },
        'queue-02': STOPPED,
        'queue-03': {
          'broker.nodes': rabbitmq.nodesJson({ 'queue-01': { running: false }, 'queue-02': { running: false } }),
        },
      },
      /queue-01 is running, but has dropped out of the cluster \[services queue-01]$/,
    ],
    ['rabbitmq', 'one node left that has not paused', { 'queue-0[12]': STOPPED }, /^down: .* queue-01 and queue-02/],
    ['postgresql', 'no PgBouncer', { haproxy: { pooler: 'stopped' } }, /^down: PgBouncer .*\[deploy postgresql]$/],
    [
      'postgresql',
      'a hung PgBouncer',
      { 'haproxy-01': { pooler: 'silent' } },
      /^degraded: PgBouncer is not responding on haproxy-01 \[services haproxy-01]$/,
    ],
    [
      'redis',
      'a read-only disk that keeps it from starting',
      { 'redis-02': { redis: 'stopped', 'redis.error': "Can't open", 'disk.read-only': '/data' } },
      /^degraded: The disk of redis-02 is read-only/,
    ],
    ['minio', 'one full disk', { 'minio-01': FULL }, /^degraded: .* 100% full$/],
    ['minio', 'two full disks', { 'minio-0[12]': FULL }, /^down: .* 100% full$/],
    ['proxysql', 'a dead load balancer', { proxysql: { balancer: 'silent' } }, /^down: Applications can't log in/],
    ['k3s', "etcd's space alarm", { master: { 'etcd.out-of-space': 'yes' } }, /^down: etcd is out of space.*quota$/],
    ['apps', 'an app that fails', { master: failEverywhere('500') }, /^down: platform-api returns 500 at \S+$/],
    ['apps', 'an app without a route', { master: failEverywhere('404') }, /^down: .* 404 .*\[deploy apps]$/],
  ])('%s with %s', (name, _, changes, expected) => {
    const { module, results } = assess(name, changes);
    expect(describeVerdict(module, results)).toMatch(expected);
  });

  it('offers an adopted MinIO no heal while a disk is full', () => {
    const { module, results } = assess('minio', { 'minio-01': FULL, minio: { 'minio.healed': 'no' } });
    expect(results.find(({ check }) => check === 'healing')?.answer).toBe('fail');
    expect(describeVerdict({ ...module, isAdopted: true }, results)).toMatch(/100% full$/);
  });

  it('names an outage before an unreachable host that has nothing to do with it', () => {
    const { module, results } = assess('postgresql', { haproxy: { 'write.read-only': 'on' } });
    const unreachable = [{ host: 'db-slave-02', reason: 'timeout' }];
    expect(assessHealth(module, { results, unreachable }).cause).toContain('refuses writes');
  });

  it("allows no failover of Redis while a replica's disk is full", () => {
    const { module, results } = assess('redis', { 'redis-0[23]': FULL });
    const failed = module.checks.filter((_, at) => results[at]?.answer === 'fail');
    expect(failed.flatMap(({ gates }) => gates)).toContain('failover');
  });
});

describe('the S3 name of an adopted MinIO', () => {
  it.each<[string, Changes, RegExp]>([
    ['may lead elsewhere', { minio: S3_ELSEWHERE }, /^healthy/],
    [
      'must not lead only to a stopped node',
      {
        minio: { entry: 'stopped', 'dns.s3.keybuzz.io': minio.SERVERS['minio-01'] },
        'minio-01': { minio: 'stopped', 'minio.write': '' },
      },
      /^down: .* leads to no working node \[services minio-01]$/,
    ],
  ])('%s', (_, changes, wanted) => {
    const { module, results } = assess('minio', changes, ['minio']);
    expect(describeVerdict(module, results)).toMatch(wanted);
  });
});
