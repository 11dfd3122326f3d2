import { CHECKS } from '../../../src/modules/redis/checks.ts';
import { SENTINEL_CHECKS } from '../../../src/modules/redis/sentinel-checks.ts';
import type { Fixture } from '../../fleet/injected.ts';
import type { Fault } from '../answers.ts';
import { healthy, peersSeenBy } from './cluster.ts';

/** Removes every fact about Redis. */
export const SILENT_REDIS = Object.fromEntries(
  Object.keys(healthy()[1]?.facts ?? {})
    .filter((key) => key.startsWith('redis.'))
    .map((key) => [key, '']),
);

/** The checks that need an answer from every Redis. Only the Sentinels' checks and `entry-follows` can do without. */
const CHECKS_OF_SERVERS = CHECKS.filter(
  (check) => !SENTINEL_CHECKS.includes(check) && check.id !== 'entry-follows',
).map(({ id }) => id);

/** The checks that no fault in test/fleet/redis/faults.ts can make fail on a deployed cluster, and the test that shows each. */
export const FIXTURES: readonly Fixture[] = [
  { check: 'entry-follows', test: 'test/fleet/running/redis.test.ts', because: 'only an adopted HAProxy fails it' },
  { check: 'password', test: 'test/fleet/running/redis.test.ts', because: 'only an adopted Sentinel has no password' },
];

/** Each fault, and exactly the checks that must detect it. test/fleet/redis/faults.ts has more faults, such as a stopped node. */
export const FAULTS: [title: string, faults: Fault[], noticed: string[]][] = [
  [
    'two primaries',
    [['redis-03', { 'redis.role': 'master' }]],
    [
      'one-primary: fail',
      'replica-links: fail',
      'replication-lag: fail',
      'min-replicas: fail',
      'haproxy-points-to-primary: fail',
      'update-primary: fail',
    ],
  ],
  [
    'no primary',
    [
      [
        'redis-01',
        {
          'redis.role': 'slave',
          'redis.master_host': '10.0.0.124',
          'redis.saved-primary': '10.0.0.124',
          'redis.master_link_status': 'down',
          'redis.master_last_io_seconds_ago': '3',
        },
      ],
    ],
    [
      'one-primary: fail',
      'sentinels-agree: fail',
      'replica-links: fail',
      'replication-lag: fail',
      'min-replicas: fail',
      'haproxy-points-to-primary: fail',
      'update-primary: fail',
    ],
  ],
  [
    'a Sentinel that names another primary',
    [['redis-02', { 'sentinel.ip': '10.0.0.125', 'sentinel.peers': peersSeenBy('redis-02', 'redis-03') }]],
    ['sentinels-agree: fail'],
  ],
  [
    'Sentinels that agree on an unknown host',
    ['redis-01', 'redis-02', 'redis-03'].map((host): Fault => [
      host,
      { 'sentinel.ip': '10.0.0.99', 'sentinel.peers': peersSeenBy(host, 'none') },
    ]),
    ['sentinels-agree: fail'],
  ],
  [
    'a Sentinel without quorum',
    [['redis-02', { 'sentinel.ckquorum': '-NOQUORUM 1 usable Sentinels' }]],
    ['ckquorum: fail'],
  ],
  [
    'a Sentinel that sees an outsider in place of another Sentinel',
    [['redis-02', { 'sentinel.peers': peersSeenBy('redis-02').replace('125,port=26379', '99,port=26379') }]],
    ['sentinel-peers: fail'],
  ],
  [
    'a Sentinel that sees an outsider in place of a replica',
    [['redis-02', { 'sentinel.peers': peersSeenBy('redis-02').replace('125,port=6379', '125,port=6380') }]],
    ['sentinel-peers: fail'],
  ],
  [
    'a Sentinel that considers the primary down',
    [['redis-02', { 'sentinel.flags': 's_down,master' }]],
    ['sentinel-peers: fail'],
  ],
  ['a failover that has just happened', [['redis-02', { 'sentinel.role-reported-time': '9999' }]], ['settled: fail']],
  [
    'a failover in progress',
    [['redis-02', { 'sentinel.flags': 'master,failover_in_progress' }]],
    ['sentinel-peers: fail', 'settled: fail'],
  ],
  ['a stopped timer', [['haproxy-01', { 'updater.timer': 'stopped' }]], ['update-primary: fail']],
  ['our HAProxy without the timer', [['haproxy-01', { 'updater.timer': 'absent' }]], ['update-primary: fail']],
  [
    'a HAProxy installed by hand without the timer',
    [['haproxy-01', { 'updater.timer': 'absent', 'proxy.ours': 'no' }]],
    [],
  ],
  ...['lacks-nodes', 'ignores-role', 'ignores-replicas', 'keeps-sessions', 'stale'].map(
    (entry): (typeof FAULTS)[number] => [
      `an entry that routes to the primary by luck (${entry})`,
      [['haproxy-01', { 'updater.timer': 'absent', 'proxy.ours': 'no', 'proxy.entry': entry }]],
      ['entry-follows: fail', 'update-primary: fail'],
    ],
  ),
  ['a Sentinel without a password', [['redis-02', { 'sentinel.password': 'no' }]], ['password: fail']],
  ["a Sentinel that can't save", [['redis-02', { 'sentinel.saved': 'no' }]], ['keeps-state: fail']],
  ['a role from arguments', [['redis-02', { 'redis.has-file': 'no' }]], ['keeps-state: fail']],
  ['a role that was not saved', [['redis-02', { 'redis.saved-primary': 'none' }]], ['keeps-state: fail']],
  ['a timer without a result', [['haproxy-01', { 'updater.age': '' }]], ['update-primary: fail']],
  ['a stale result', [['haproxy-02', { 'updater.age': '11' }]], ['update-primary: fail']],
  [
    'a result that has just become unknown',
    [['haproxy-02', { 'updater.state': 'unknown', 'updater.master': '', 'updater.since': '3' }]],
    ['update-primary: warn'],
  ],
  [
    'a result that stays unknown',
    [['haproxy-02', { 'updater.state': 'unknown', 'updater.master': '', 'updater.since': '11' }]],
    ['update-primary: fail'],
  ],
  ['a timer with another primary', [['haproxy-02', { 'updater.master': '10.0.0.124' }]], ['update-primary: fail']],
  ['TILT', [['redis-03', { 'sentinel.tilt': '1' }]], ['tilt: fail']],
  ['a broken link', [['redis-03', { 'redis.master_link_status': 'down' }]], ['replica-links: fail']],
  ['an idle link', [['redis-03', { 'redis.master_last_io_seconds_ago': '10' }]], ['replica-links: fail']],
  [
    'a replica of a replica',
    [['redis-03', { 'redis.master_host': '10.0.0.124', 'redis.saved-primary': '10.0.0.124' }]],
    ['replica-links: fail'],
  ],
  [
    'a replica with too much lag',
    [['redis-01', { 'redis.master_repl_offset': String(54313 + 1024 * 1024) }]],
    ['replication-lag: fail'],
  ],
  [
    'a replica that is not yet online',
    [
      [
        'redis-01',
        {
          'redis.replicas':
            'ip=10.0.0.124,port=6379,state=online,offset=54455,lag=0 ip=10.0.0.125,port=6379,state=send_bulk,offset=0,lag=0',
        },
      ],
    ],
    ['replication-lag: fail'],
  ],
  ['a setting that was reset', [['redis-02', { 'redis.min-replicas-to-write': '0' }]], ['min-replicas: fail']],
  ['a lag limit that is too high', [['redis-02', { 'redis.min-replicas-max-lag': '30' }]], ['min-replicas: fail']],
  ['a primary without a good replica', [['redis-01', { 'redis.min_slaves_good_slaves': '0' }]], ['min-replicas: fail']],
  ['a failing append-only file', [['redis-02', { 'redis.aof_last_write_status': 'err' }]], ['persistence: fail']],
  ['no append-only file', [['redis-02', { 'redis.aof_enabled': '0' }]], ['keeps-state: fail']],
  ['a failing snapshot', [['redis-02', { 'redis.rdb_last_bgsave_status': 'err' }]], ['persistence: fail']],
  ['data being loaded', [['redis-02', { 'redis.loading': '1' }]], ['persistence: fail']],
  ['nearly full memory', [['redis-01', { 'redis.maxmemory': '1200000' }]], ['memory: warn']],
  ['full memory', [['redis-01', { 'redis.maxmemory': '1067336' }]], ['memory: fail']],
  [
    'few free connections',
    [['redis-01', { 'redis.connected_clients': '80', 'redis.maxclients': '100' }]],
    ['memory: warn'],
  ],
  ['a write that is rejected for memory', [['redis-01', { 'redis.write.error': '-OOM' }]], ['memory: fail']],
  [
    'a write that is rejected for replicas',
    [['redis-01', { 'redis.write.error': '-NOREPLICAS' }]],
    ['replica-links: fail'],
  ],
  ['a write with an unknown error', [['redis-01', { 'redis.write.error': '-NOPERM' }]], ['persistence: fail']],
  ['one replica that is never promoted', [['redis-02', { 'redis.slave_priority': '0' }]], []],
  [
    'no replica to promote',
    ['redis-02', 'redis-03'].map((host): Fault => [host, { 'redis.slave_priority': '0' }]),
    ['sentinel-peers: fail'],
  ],
  ['an eviction policy', [['redis-01', { 'redis.maxmemory_policy': 'allkeys-lru' }]], ['eviction: fail']],
  [
    'a proxy that routes to another node',
    [['haproxy-02', { 'proxy.run_id': 'id-of-02' }]],
    ['haproxy-points-to-primary: fail'],
  ],
  ['a proxy that is down', [['haproxy-02', { proxy: 'stopped' }]], ['haproxy-points-to-primary: fail']],
  ['a proxy with nothing behind it', [['haproxy-02', { proxy: 'silent' }]], ['haproxy-points-to-primary: fail']],
  [
    'an eviction policy while another node is stopped',
    [
      ['redis-02', { 'redis.maxmemory_policy': 'allkeys-lru' }],
      ['redis-03', { ...SILENT_REDIS, redis: 'stopped' }],
    ],
    ['replica-links: fail', 'replication-lag: fail', 'persistence: fail', 'eviction: fail'],
  ],
  [
    'another password',
    [['redis-03', { ...SILENT_REDIS, redis: 'wrong-password' }]],
    CHECKS_OF_SERVERS.map((check) => `${check}: unknown`),
  ],
];
