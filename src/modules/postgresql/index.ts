import { defineCluster } from '../shared/define-cluster.ts';
import { backupInputs } from '../shared/inputs.ts';
import { haproxyRole, SERVER_COUNT } from '../shared/roles.ts';
import { removalTask, ROLLING, type Installation } from '../shared/steps.ts';
import { BACKUP } from './backups.ts';
import { CHECKS } from './checks.ts';
import { chooseForDeploy, chooseForFailover, choosePromotion } from './choices.ts';
import { readCluster } from './cluster.ts';
import { installEtcd, listEndpoints, migrateToEtcd, replaceLostPrimary, testEndpoints } from './operations.ts';
import { REPAIRS } from './repairs.ts';

const HOME = '/opt/keybuzz/postgresql';
const PASSWORD_FILE = '/var/lib/postgresql/pgpass';
const POOLER_USERS = '/etc/pgbouncer/userlist.txt';
const SUPERUSER_PASSWORD = 'postgres.env:POSTGRES_SUPERPASS';

const PATRONI: Installation = {
  program: 'PostgreSQL',
  package: 'patroni',
  config: '/etc/patroni/config.yml',
  port: 5432,
  units: ['patroni.service'],
  data: [`${HOME}/data`, `${HOME}/raft`],
  files: [
    PASSWORD_FILE,
    '/etc/patroni/pre_promote.py',
    '/var/lib/keybuzz/postgresql.restore',
    '/var/lib/keybuzz/postgresql.layout',
    '/var/lib/keybuzz/postgresql.rebuild',
  ],
};

const ETCD: Installation = {
  program: 'etcd',
  config: '/etc/default/etcd',
  units: ['etcd.service'],
  data: [`${HOME}/etcd`],
};

const PGBOUNCER: Installation = {
  program: 'PgBouncer',
  config: '/etc/pgbouncer/pgbouncer.ini',
  units: ['pgbouncer.service'],
  files: [POOLER_USERS],
};

/**
 * Module 3: three PostgreSQL nodes under Patroni; HAProxy routes 5432 to the primary and 5433 to replicas, with
 * PgBouncer on 6432.
 */
export const postgresql = defineCluster({
  name: 'postgresql',
  aliases: ['postgres', 'pg', 'pgsql', 'psql'],
  number: 3,
  title: 'PostgreSQL',
  locks: ['haproxy', 'postgresql'],
  roles: {
    // Found by stack, as other PostgreSQL hosts belong to no cluster.
    servers: {
      hosts: { stack: 'patroni-node' },
      count: SERVER_COUNT,
      // HAProxy asks Patroni's REST API on 8008 for the primary.
      ports: {
        postgresql: [
          '5432 from network',
          '8008 from cluster',
          '7000 from peers',
          '6432 from network',
          '2379:2380 from peers',
        ],
      },
    },
    proxies: haproxyRole('5432 from network', '5433 from network', '6432 from network'),
  },
  credentials: [
    { name: 'POSTGRES_PASSWORD', bytes: 32, importedFrom: SUPERUSER_PASSWORD, files: [PATRONI.config] },
    { name: 'REPLICATION_PASSWORD', bytes: 32, files: [PATRONI.config, PASSWORD_FILE] },
    // The running fleet's installer names an application user but never creates it, so the superuser tests the endpoints.
    { name: 'APP_USER', importedFrom: 'postgres.env:POSTGRES_SUPERUSER', isName: true, files: [] },
    { name: 'APP_DATABASE', importedFrom: 'postgres.env:POSTGRES_DB', isName: true, files: [] },
    { name: 'APP_PASSWORD', bytes: 32, importedFrom: SUPERUSER_PASSWORD, files: [POOLER_USERS] },
    { name: 'PATRONI_PASSWORD', bytes: 32, files: [PATRONI.config] },
    { name: 'RAFT_PASSWORD', bytes: 32, files: [PATRONI.config] },
    { name: 'ETCD_PASSWORD', bytes: 32, files: [PATRONI.config] },
    { name: 'ETCD_ROOT_PASSWORD', bytes: 32, files: [] },
  ],
  inputs: ({ hosts, platform: { network, postgresql: settings } }) => ({
    ...backupInputs({ hosts }),
    CLUSTER: settings.cluster,
    NETWORK: network,
    // Also the name of the applications' user.
    DATABASE: settings.database,
    STORE: settings.store,
    VERSION: settings.version,
    SYNCHRONOUS: String(settings.synchronous),
  }),

  status: ({ servers, proxies }) => [
    { script: 'status-server.sh', on: servers, timeoutSeconds: 20 },
    { script: 'status-proxy.sh', on: proxies, timeoutSeconds: 30 },
  ],
  checks: CHECKS,
  read: readCluster,
  choices: { deploy: chooseForDeploy, promotion: choosePromotion },
  service: {
    facts: [
      { label: 'Primary', check: 'one-primary' },
      { label: 'Replicas', check: 'replicas', counts: 'streaming' },
      { label: 'HAProxy', check: 'write-entry', counts: 'route to the primary' },
    ],
    works: 'Reads and writes work',
    atRisk: 'If one more node fails, writes stop',
    outage: "Applications can't write",
  },
  checklist: [
    { section: 'stateful', title: 'PostgreSQL' },
    { section: 'failovers', title: 'PostgreSQL' },
  ],
  traces: ['5432', ...PATRONI.units, `${HOME}/data`, '/opt/keybuzz/postgres/data'],
  adoption: { ports: { servers: ['8008', '2379?'], proxies: ['5432', '5433?', '6432?'] }, canFailOver: true },

  deploy: (site) => [
    { ...installEtcd(site), choice: 'deploy' },
    // The script restarts nothing that runs, so the primary doesn't have to be last.
    {
      id: 'servers',
      title: 'Install PostgreSQL and Patroni',
      effect: 'Patroni reloads',
      script: 'deploy-server.sh',
      choice: 'deploy',
      on: site.servers,
      ...ROLLING,
      timeoutSeconds: 1800,
    },
    // On every server, as the primary isn't known beforehand.
    {
      id: 'cluster',
      title: 'Create databases, users and extensions',
      risk: 'safe',
      script: 'deploy-cluster.sh',
      on: site.servers,
      timeoutSeconds: 180,
    },
    {
      id: 'proxies',
      title: 'Set up HAProxy and PgBouncer',
      effect: 'HAProxy and PgBouncer reload',
      script: 'deploy-proxy.sh',
      on: site.proxies,
      ...ROLLING,
      timeoutSeconds: 600,
    },
  ],

  validate: (site) => [testEndpoints(site, 0)],

  node: {
    endpoints: listEndpoints,
    choose: chooseForFailover,
    // A killed primary's lock lasts for ttl (20 s; Patroni's default of 30 s if adopted), then come the election and HAProxy's check.
    outageSeconds: { failover: 10, drill: 35 },
    titles: {
      failover: 'Promote a replica',
      drill: 'Kill the primary and wait for failover',
      rejoin: 'Bring the old primary back as a replica',
    },
  },

  operations: { 'failover --emergency': replaceLostPrimary, migrate: migrateToEtcd },
  repairs: REPAIRS,
  backup: BACKUP,

  remove: ({ servers, proxies }) => [
    removalTask({
      id: 'proxies',
      title: 'Close ports 5432, 5433 and 6432',
      effect: 'Applications lose PostgreSQL',
      installation: PGBOUNCER,
      fragment: '30-postgresql.cfg',
      on: proxies,
      order: 'one-by-one',
      timeoutSeconds: 120,
    }),
    removalTask({
      id: 'servers',
      title: 'Uninstall PostgreSQL, keep the data',
      effect: 'PostgreSQL stops on all nodes',
      installation: PATRONI,
      on: servers,
      timeoutSeconds: 420,
    }),
    // Whatever the store: a migration may have left etcd beside RAFT.
    removalTask({
      id: 'store',
      title: "Uninstall Patroni's etcd, if it has one",
      effect: 'etcd stops on all nodes',
      installation: ETCD,
      on: servers,
      timeoutSeconds: 120,
    }),
  ],
});
