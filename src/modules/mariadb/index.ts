import { withNetmask } from '../../core/networks.ts';
import type { Role } from '../contract/module.ts';
import { defineCluster } from '../shared/define-cluster.ts';
import { withAddresses } from '../shared/inputs.ts';
import { CREDENTIALS } from '../shared/mariadb-credentials.ts';
import { listPeerAddresses } from '../shared/ports.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import { checksStep, removalTask, ROLLING, TEST, type Installation } from '../shared/steps.ts';
import { BACKUP } from './backups.ts';
import { CHECKS } from './checks.ts';
import { readCluster } from './cluster.ts';
import { chooseForDeploy, chooseForFailover, markDanger } from './outage.ts';
import { REPAIRS } from './repairs.ts';

const PORT = 3306;
const DATA = '/opt/keybuzz/mariadb/data';

const MARIADB: Installation = {
  program: 'MariaDB',
  config: '/etc/mysql/mariadb.conf.d/90-keybuzz.cnf',
  port: PORT,
  units: ['mariadb.service'],
  data: [DATA],
};

const SERVERS: Role = {
  hosts: { role: 'db', subrole: 'mariadb' },
  count: SERVER_COUNT,
  // Galera has no login: whoever joins the cluster reads and changes all data.
  ports: {
    mariadb: ['3306 from network', '4567 from peers', '4567/udp from peers', '4568 from peers', '4444 from peers'],
  },
  otherPeers: ({ mariadb }) => mariadb.otherNodes,
};

/** Module 7: a Galera cluster of three MariaDB nodes, all of which accept writes. */
export const mariadb = defineCluster({
  name: 'mariadb',
  aliases: ['mysql', 'maria', 'galera'],
  number: 7,
  title: 'MariaDB',
  roles: { servers: SERVERS },
  credentials: CREDENTIALS,
  inputs: (site) => ({
    CLUSTER: site.platform.mariadb.cluster,
    DATABASE: site.platform.mariadb.database,
    GCACHE: site.platform.mariadb.gcache,
    ALLOWLIST: listPeerAddresses(SERVERS, site),
    // MariaDB's accounts don't take CIDR notation.
    NETWORK: withNetmask(site.platform.network),
  }),

  status: ({ servers }) => [{ script: 'status-server.sh', on: servers, timeoutSeconds: 60 }],
  checks: CHECKS,
  read: (site, reports) => markDanger(readCluster(site, reports)),
  service: {
    facts: [
      { label: 'Nodes', check: 'ready', counts: 'ready' },
      { label: 'In sync', check: 'synced', counts: 'nodes' },
      { label: 'Disk', check: 'disk' },
      { label: 'Logins', check: 'app-database', counts: 'nodes' },
    ],
    works: 'Reads and writes work',
    atRisk: 'If one more node fails, the database stops',
    outage: "Applications can't read or write",
  },
  traces: ['3306', ...MARIADB.units, DATA],
  adoption: { ports: { servers: ['3306'] }, canFailOver: true },
  repairs: REPAIRS,
  choices: { deploy: chooseForDeploy },
  backup: BACKUP,

  // If no node runs, the only one that may bootstraps the cluster. The others then join, or restart with a new configuration.
  deploy: ({ servers }) => [
    {
      id: 'install',
      title: 'Install MariaDB and Galera',
      risk: 'safe',
      script: 'install-server.sh',
      on: servers,
      order: 'first-then-rest',
      timeoutSeconds: 900,
    },
    checksStep('may-bootstrap', 'Find the node that can bootstrap the cluster', ['bootstrap'], 0),
    {
      id: 'bootstrap',
      title: 'Start the first node',
      effect: 'MariaDB starts on one node',
      script: 'bootstrap-server.sh',
      choice: 'deploy',
      on: servers,
      timeoutSeconds: 300,
    },
    // The running nodes get the allowlist before any node joins, because a new node is not on their lists yet.
    {
      id: 'allowlist',
      title: "Admit only the cluster's nodes",
      effect: 'Galera refuses every other address, and nothing restarts',
      script: 'deploy-allowlist.sh',
      on: servers,
      order: 'one-by-one',
      onlyChanged: true,
      timeoutSeconds: 60,
    },
    {
      id: 'servers',
      title: 'Start and sync all nodes',
      effect: 'If MariaDB needs a restart, one node is down at a time',
      script: 'join-server.sh',
      on: servers,
      ...ROLLING,
      timeoutSeconds: 1800,
    },
    {
      id: 'cluster',
      title: 'Create the application database and user',
      risk: 'safe',
      script: 'deploy-cluster.sh',
      choice: 'deploy',
      on: [servers[0]],
      timeoutSeconds: 120,
    },
  ],

  validate: ({ servers }) => [
    {
      id: 'servers',
      title: 'Test a write on each node',
      script: 'test-server.sh',
      on: servers,
      ...TEST,
      timeoutSeconds: 90,
    },
  ],

  node: {
    choose: chooseForFailover,
    endpoints: ({ servers }) => withAddresses(servers, PORT),
    // A node that is stopped cleanly leaves at once. A killed one is dropped after 2 s, or Galera's default of 5 s if adopted.
    outageSeconds: { failover: 3, drill: 10 },
    titles: {
      failover: 'Stop one node',
      drill: 'Kill one node and wait for failover',
      rejoin: 'Start and sync the stopped node',
    },
  },

  // One at a time, so that Galera marks the last one as having the newest data (`safe_to_bootstrap`).
  remove: ({ servers }) => [
    removalTask({
      id: 'servers',
      title: 'Uninstall MariaDB, keep the data',
      effect: 'Applications lose MariaDB',
      installation: MARIADB,
      on: servers,
      order: 'one-by-one',
      timeoutSeconds: 420,
    }),
  ],
});
