import { defineCluster } from '../shared/define-cluster.ts';
import { withAddresses } from '../shared/inputs.ts';
import { haproxyRole, SERVER_COUNT } from '../shared/roles.ts';
import { checksStep, removalTask, ROLLING, TEST, type Installation } from '../shared/steps.ts';
import { BACKUP } from './backups.ts';
import { CHECKS } from './checks.ts';
import { readCluster, seedFirst } from './cluster.ts';
import { chooseForDeploy, chooseForFailover } from './primary.ts';
import { REBUILD } from './rebuild.ts';
import { START_ALL } from './start.ts';

const DATA = '/opt/keybuzz/redis/data';

/** The files that the start guard and the timer redis-update-master import. scripts/lib/program.sh installs them. */
const PYTHON_LIBRARIES = ['resp.py', 'script.py', 'sentinels.py'].map((file) => `/usr/local/lib/keybuzz/${file}`);

const REDIS: Installation = {
  program: 'Redis',
  package: 'redis-server',
  // Redis rewrites this file, and keeps the line.
  config: '/etc/redis/redis.conf',
  mark: 'include /etc/redis/keybuzz.conf$',
  port: 6379,
  units: ['redis-sentinel.service', 'redis-server.service'],
  data: [DATA],
  files: [
    '/etc/redis/keybuzz.conf',
    '/etc/redis/sentinel.conf',
    '/var/lib/keybuzz/redis.*',
    '/etc/keybuzz/redis-start-guard.conf',
    '/usr/local/lib/keybuzz/redis-start-guard',
    ...PYTHON_LIBRARIES,
  ],
};

/** The timer on each proxy that keeps HAProxy's backend up to date. */
const UPDATER: Installation = {
  program: 'redis-update-master',
  config: '/usr/local/lib/keybuzz/redis-update-master',
  units: ['keybuzz-redis-update-master.timer'],
  files: [
    '/etc/systemd/system/keybuzz-redis-update-master.timer',
    '/etc/systemd/system/keybuzz-redis-update-master.service',
    '/etc/keybuzz/redis-update-master.conf',
    '/run/keybuzz-redis-update-master/result',
    ...PYTHON_LIBRARIES,
  ],
};

/** Module 4: three Redis nodes, each with a Sentinel; HAProxy routes port 6379 to the primary. */
export const redis = defineCluster({
  name: 'redis',
  number: 4,
  title: 'Redis',
  locks: ['haproxy', 'redis'],
  roles: {
    servers: {
      hosts: { role: 'redis' },
      count: SERVER_COUNT,
      order: seedFirst,
      // The proxies ask the Sentinels for the primary. Applications go through the proxies.
      ports: { redis: ['6379 from network', '26379 from cluster'] },
    },
    // The first primary of a new cluster; afterwards the Sentinels choose it.
    seed: { hosts: { role: 'redis', subrole: 'master' }, count: 1 },
    proxies: haproxyRole('6379 from network'),
  },
  credentials: [
    {
      name: 'REDIS_PASSWORD',
      bytes: 32,
      importedFrom: 'redis.env:REDIS_PASSWORD',
      files: [
        '/etc/redis/keybuzz.conf',
        '/etc/redis/redis.conf',
        '/etc/redis/sentinel.conf',
        '/etc/haproxy/conf.d/40-redis.cfg',
        '/etc/keybuzz/redis-update-master.conf',
        '/etc/keybuzz/redis-start-guard.conf',
        '/etc/keybuzz-backup/redis.password',
      ],
    },
    {
      name: 'SENTINEL_PASSWORD',
      bytes: 32,
      service: { title: 'Sentinel', fact: 'sentinel' },
      files: [
        '/etc/redis/sentinel.conf',
        '/etc/keybuzz/redis-update-master.conf',
        '/etc/keybuzz/redis-start-guard.conf',
      ],
    },
  ],
  // Only for deploy: other verbs get the "master name" from Sentinel, as an adopted cluster has its own.
  inputs: ({ platform }) => ({ CLUSTER: platform.redis.cluster }),

  status: ({ servers, proxies }) => [
    { script: 'status-server.sh', on: servers, timeoutSeconds: 20 },
    { script: 'status-proxy.sh', on: proxies, timeoutSeconds: 20 },
  ],
  checks: CHECKS,
  read: readCluster,
  repairs: [REBUILD, START_ALL],
  choices: { deploy: chooseForDeploy },
  service: {
    facts: [
      { label: 'Primary', check: 'one-primary' },
      { label: 'Replicas', check: 'replica-links', counts: 'in sync' },
      { label: 'Sentinels', check: 'sentinels-agree', counts: 'agree' },
      { label: 'HAProxy', check: 'haproxy-points-to-primary', counts: 'route to the primary' },
    ],
    works: 'Reads and writes work',
    atRisk: 'If one more node fails, writes stop',
    outage: "Applications can't read or write",
  },
  checklist: [
    { section: 'stateful', title: 'Redis' },
    { section: 'stateful', title: 'HAProxy tracks the primary', checks: ['update-primary'] },
    { section: 'failovers', title: 'Redis' },
  ],
  traces: ['6379', 'redis-server.service', DATA],
  backup: BACKUP,

  adoption: {
    ports: { servers: ['6379', '26379'], proxies: ['6379'] },
    canFailOver: true,
    repair: {
      check: 'entry-follows',
      purpose: 'repair its HAProxy',
      tasks: ({ proxies }) => [
        {
          id: 'proxies',
          title: 'Make HAProxy follow a failover',
          effect: 'HAProxy restarts, and its clients reconnect',
          script: 'repair-proxy.sh',
          on: proxies,
          ...ROLLING,
          timeoutSeconds: 180,
        },
        checksStep(
          'checks',
          'Verify',
          CHECKS.map(({ id }) => id),
          60,
        ),
      ],
    },
  },

  deploy: ({ servers, proxies }) => [
    // The others copy the seed's data. The script restarts nothing that runs, so the primary doesn't have to be last.
    {
      id: 'servers',
      title: 'Install Redis and Sentinel',
      script: 'deploy-server.sh',
      choice: 'deploy',
      on: servers,
      ...ROLLING,
      timeoutSeconds: 900,
    },
    {
      id: 'proxies',
      title: 'Route port 6379 to the primary',
      effect: 'HAProxy reloads',
      script: 'deploy-proxy.sh',
      on: proxies,
      ...ROLLING,
      timeoutSeconds: 600,
    },
  ],

  validate: ({ proxies }) => [
    {
      id: 'proxies',
      title: 'Test a write through each HAProxy',
      script: 'test-proxy.sh',
      on: proxies,
      ...TEST,
      timeoutSeconds: 60,
    },
  ],

  node: {
    endpoints: ({ proxies }) => withAddresses(proxies),
    choose: chooseForFailover,
    // A node with much data takes minutes to load it. The test writes end after 900 s.
    timeoutSeconds: { leave: 120, rejoin: 900 },
    outageSeconds: { failover: 2, drill: 10 },
    titles: {
      failover: 'Promote a replica',
      drill: 'Kill the primary and wait for failover',
      rejoin: 'Bring the old primary back as a replica',
    },
  },

  remove: ({ servers, proxies }) => [
    removalTask({
      id: 'proxies',
      title: 'Close port 6379 on HAProxy',
      effect: 'Applications lose Redis',
      installation: UPDATER,
      fragment: '40-redis.cfg',
      on: proxies,
      order: 'one-by-one',
      timeoutSeconds: 120,
    }),
    removalTask({
      id: 'servers',
      title: 'Uninstall Redis and Sentinel, keep the data',
      effect: 'Redis stops on all nodes',
      installation: REDIS,
      on: servers,
      timeoutSeconds: 180,
    }),
  ],
});
