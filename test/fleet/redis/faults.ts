import type { Fault } from '../../modules/answers.ts';
import { FIXTURES, SILENT_REDIS } from '../../modules/redis/faults.ts';
import type { InjectedFault, FaultTable } from '../injected.ts';
import { CANARIES } from './moves.ts';

const redis = (command: string): string =>
  `REDISCLI_AUTH=${CANARIES.REDIS_PASSWORD} redis-cli --no-auth-warning ${command}`;
const sentinel = (command: string): string =>
  `REDISCLI_AUTH=${CANARIES.SENTINEL_PASSWORD} redis-cli --no-auth-warning -p 26379 ${command}`;
/** Address and port, as this host's Sentinel names them. */
const PRIMARY = `$(${sentinel('sentinel get-master-addr-by-name kb-redis-master')})`;

const NO_TILT = `until ${sentinel('info sentinel')} | grep -q tilt:0; do sleep 0.1; done`;

const signal = (unit: string, name: string): string => `systemctl kill --signal=${name} ${unit}`;

/** The checks that fail without one of the replicas. */
const REPLICATION_FAILS = { 'replica-links': 'fail', 'replication-lag': 'fail' } as const;

interface RedisFault extends InjectedFault {
  /** The facts that change with the fault. test/modules/redis/assess.test.ts uses them to test `turns` without any hosts. */
  facts?: Fault[];
}

/** Faults of Redis, each injected as root on a host; `replica` is never the primary. */
export const FAULTS: readonly RedisFault[] = [
  {
    title: "a replica's Redis stopped",
    on: 'replica',
    make: 'systemctl stop redis-server',
    undo: 'systemctl start redis-server',
    facts: [
      ['redis-03', { ...SILENT_REDIS, redis: 'stopped' }],
      [
        'redis-01',
        {
          'redis.replicas': 'ip=10.0.0.124,port=6379,state=online,offset=54455,lag=0',
          'redis.min_slaves_good_slaves': '1',
        },
      ],
    ],
    turns: { ...REPLICATION_FAILS, persistence: 'fail' },
  },
  {
    title: "a replica's Redis hangs, so its role is unknown",
    on: 'replica',
    make: signal('redis-server', 'STOP'),
    undo: signal('redis-server', 'CONT'),
    facts: [['redis-03', { ...SILENT_REDIS, redis: 'silent' }]],
    turns: {
      ...REPLICATION_FAILS,
      persistence: 'fail',
      'one-primary': 'unknown',
      'haproxy-points-to-primary': 'unknown',
      'update-primary': 'unknown',
    },
  },
  {
    title: 'a replica promoted by hand, so that there are two primaries',
    on: 'replica',
    // Sentinel makes it a replica again after 8 s, too soon for two rounds of checks on a busy machine.
    make: `setsid bash -c 'while ${redis('replicaof no one')}; do sleep 0.2; done' >/dev/null 2>&1 & echo $! >/run/second.pid`,
    undo: `kill "$(cat /run/second.pid)"; rm /run/second.pid; ${redis(`replicaof ${PRIMARY}`)}`,
    turns: {
      ...REPLICATION_FAILS,
      'one-primary': 'fail',
      'min-replicas': 'fail',
      'keeps-state': 'fail',
      'haproxy-points-to-primary': 'fail',
      'update-primary': 'fail',
    },
  },
  {
    title: 'a Sentinel stopped',
    on: 'replica',
    make: 'systemctl stop redis-sentinel',
    undo: 'systemctl start redis-sentinel',
    facts: [['redis-03', { sentinel: 'stopped' }]],
    turns: {
      'sentinels-agree': 'fail',
      ckquorum: 'fail',
      'sentinel-peers': 'fail',
      tilt: 'fail',
      settled: 'fail',
    },
  },
  {
    title: 'a Sentinel with a quorum larger than the number of Sentinels',
    on: 'replica',
    make: sentinel('sentinel set kb-redis-master quorum 4'),
    undo: sentinel('sentinel set kb-redis-master quorum 2'),
    turns: { ckquorum: 'fail' },
  },
  {
    title: 'a Sentinel in TILT mode',
    on: 'replica',
    // What a clock that jumps by more than 2 s does, for 30 s: here each of its ticks is a jump.
    make: sentinel('sentinel debug tilt-trigger 10'),
    undo: `${sentinel('sentinel debug tilt-trigger 2000 tilt-period 100')} && ${NO_TILT} && ${sentinel('sentinel debug tilt-period 30000')}`,
    turns: { tilt: 'fail' },
  },
  {
    title: 'a replica that would accept writes without replicas',
    on: 'replica',
    make: redis('config set min-replicas-to-write 0'),
    undo: redis('config set min-replicas-to-write 1'),
    turns: { 'min-replicas': 'fail' },
  },
  {
    title: 'a replica without its append-only file',
    on: 'replica',
    make: redis('config set appendonly no'),
    undo: redis('config set appendonly yes'),
    turns: { 'keeps-state': 'fail' },
  },
  {
    title: 'a replica above its memory limit',
    on: 'replica',
    make: redis('config set maxmemory 1mb'),
    undo: redis('config set maxmemory 0'),
    turns: { memory: 'fail' },
  },
  {
    title: 'a replica with a policy that evicts keys',
    on: 'replica',
    make: redis('config set maxmemory-policy allkeys-lru'),
    undo: redis('config set maxmemory-policy noeviction'),
    facts: [['redis-03', { 'redis.maxmemory_policy': 'allkeys-lru' }]],
    turns: { eviction: 'fail' },
  },
  {
    title: 'a HAProxy stopped',
    on: 'haproxy-01',
    make: 'systemctl stop haproxy',
    undo: 'systemctl start haproxy',
    turns: { 'haproxy-points-to-primary': 'fail', 'entry-follows': 'unknown', 'update-primary': 'fail' },
  },
  {
    title: 'the timer of redis-update-master stopped',
    on: 'haproxy-01',
    make: 'systemctl stop keybuzz-redis-update-master.timer',
    undo: 'systemctl start keybuzz-redis-update-master.timer',
    turns: { 'update-primary': 'fail' },
  },
  {
    title: 'a HAProxy host without network',
    on: 'haproxy-02',
    make: { cable: 'cut' },
    undo: { cable: 'plugged' },
    turns: { 'haproxy-points-to-primary': 'unknown', 'entry-follows': 'unknown', 'update-primary': 'unknown' },
  },
];

export const REDIS_TABLE: FaultTable = {
  module: 'redis',
  unusual: { 'cluster-ports': 'warn' },
  faults: FAULTS,
  fixtures: FIXTURES,
};
