import { describe, expect, it } from '@jest/globals';
import { findModule } from '../../../src/modules/index.ts';
import { assessHealth } from '../../../src/presenters/run/health.ts';
import { describeVerdict } from '../verdict.ts';
import { faultyAnswers, type Fault } from '../answers.ts';
import * as apps from '../apps/cluster.ts';
import * as k3s from '../k3s/cluster.ts';
import * as minio from '../minio/cluster.ts';
import * as postgresql from '../postgresql/cluster.ts';
import * as proxysql from '../proxysql/cluster.ts';
import * as rabbitmq from '../rabbitmq/cluster.ts';
import * as redis from '../redis/cluster.ts';

const CLUSTERS = { apps, k3s, minio, postgresql, proxysql, rabbitmq, redis };
type Name = keyof typeof CLUSTERS;

/** Changed facts, by a pattern of the hosts that report them. */
type Changes = Record<string, Fault[1]>;

function assess(name: Name, changes: Changes) {
  const module = findModule(name);
  if (module === undefined) throw new Error(`There is no module ${name}.`);
  const healthy = CLUSTERS[name].healthy();
  const faults = Object.entries(changes).flatMap(([pattern, facts]) =>
    healthy.filter(({ host }) => new RegExp(pattern).test(host)).map(({ host }): Fault => [host, facts]),
  );
  return { module, results: CLUSTERS[name].assessAnswers(faultyAnswers(healthy, faults)) };
}

const STOPPED = { amqp: 'stopped', broker: 'stopped', 'broker.startable': 'yes' };
const FULL = { 'disk.used': '100' };
const failEverywhere = (status: string) =>
  Object.fromEntries(Object.keys(k3s.WORKERS).map((worker) => [`way.${worker}.platform-api`, status]));

describe('the verdict and its button', () => {
  it.each<[Name, string, Changes, RegExp]>([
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
    ['rabbitmq', 'one node left that has not paused', { 'queue-0[12]': STOPPED }, /^down: .* queue-01 and queue-02/],
    ['postgresql', 'no PgBouncer', { haproxy: { pooler: 'stopped' } }, /^down: PgBouncer .*\[deploy postgresql]$/],
    ['postgresql', 'a hung PgBouncer', { 'haproxy-01': { pooler: 'silent' } }, /^degraded: .*\[services haproxy-01]$/],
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
