import { withNetmask } from '../../core/networks.ts';
import { defineCluster } from '../shared/define-cluster.ts';
import { withAddresses } from '../shared/inputs.ts';
import { CREDENTIALS } from '../shared/mariadb-credentials.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import { removalTask, ROLLING, TEST, type Installation } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { chooseWriter, readCluster } from './cluster.ts';

const PORT = 3306;

/** They contain passwords. */
const FILES = ['/etc/proxysql.cnf', '/var/lib/proxysql/proxysql.db'];

const PROXYSQL: Installation = {
  program: 'ProxySQL',
  package: 'proxysql',
  config: '/etc/proxysql.cnf',
  port: PORT,
  units: ['proxysql.service'],
  files: ['/var/lib/proxysql/proxysql*.db*'],
};

/** Module 8: two ProxySQL that route applications to the one Galera node that takes the writes. */
export const proxysql = defineCluster({
  name: 'proxysql',
  number: 8,
  title: 'ProxySQL',
  requires: ['base', 'mariadb'],
  locks: ['mariadb', 'proxysql'],
  roles: {
    proxies: {
      hosts: { role: 'db_proxy', subrole: 'proxysql' },
      count: 2,
      ports: { proxysql: ['3306 from network'] },
    },
    servers: { hosts: { role: 'db', subrole: 'mariadb' }, count: SERVER_COUNT },
  },
  credentials: [
    { name: 'ADMIN_PASSWORD', bytes: 32, files: FILES },
    { name: 'MONITOR_PASSWORD', bytes: 32, files: FILES },
    // All of them: whichever module is adopted first writes mariadb.env, and nothing is imported into it later.
    ...CREDENTIALS.map((spec) => ({ ...spec, of: 'mariadb', files: spec.name === 'APP_PASSWORD' ? FILES : [] })),
  ],
  inputs: ({ platform }) => ({
    DATABASE: platform.mariadb.database,
    // MariaDB's accounts don't take CIDR notation.
    NETWORK: withNetmask(platform.network),
    BALANCER_ADDRESS: platform.loadBalancers.mariadb.address,
  }),

  status: ({ proxies }) => [{ script: 'status-proxy.sh', on: proxies, timeoutSeconds: 60 }],
  checks: CHECKS,
  read: readCluster,
  service: {
    facts: [
      { label: 'Proxies', check: 'entry', counts: 'working' },
      { label: 'Writer', check: 'one-writer' },
      { label: 'Config in sync', check: 'agree' },
      { label: 'Load balancer', check: 'load-balancer' },
    ],
    works: 'The other proxy takes all traffic',
    atRisk: 'If it fails too, applications lose MariaDB',
    outage: "Applications can't reach MariaDB",
  },
  checklist: [{ section: 'stateful', title: 'MariaDB and ProxySQL', modules: ['mariadb', 'proxysql'] }],
  traces: ['6032', ...PROXYSQL.units, '/opt/keybuzz/proxysql'],
  adoption: { ports: { proxies: ['6032'] }, canFailOver: false },

  deploy: ({ servers: [first], proxies }) => [
    // On one node: Galera replicates users.
    {
      id: 'account',
      title: 'Create the monitoring user',
      risk: 'safe',
      script: 'deploy-account.sh',
      on: [first],
      timeoutSeconds: 120,
    },
    {
      id: 'proxies',
      title: 'Route port 3306 to the writer',
      effect: 'ProxySQL reloads or restarts, one proxy at a time',
      script: 'deploy-proxy.sh',
      on: proxies,
      ...ROLLING,
      timeoutSeconds: 600,
    },
  ],

  validate: ({ proxies }) => [
    {
      id: 'proxies',
      title: 'Test a write through each proxy',
      script: 'test-proxy.sh',
      on: proxies,
      ...TEST,
      timeoutSeconds: 90,
    },
  ],

  node: {
    choose: chooseWriter,
    endpoints: ({ proxies }) => withAddresses(proxies, PORT),
    outageSeconds: { failover: 5, drill: 10 },
    titles: {
      failover: 'Switch both proxies to another writer',
      drill: 'Kill the writer and wait for failover',
      rejoin: 'Bring the old writer back in sync',
    },
    moreDrills: ({ proxies }) => [
      {
        id: 'kill-proxy',
        title: 'Kill one proxy and test the other',
        effect: 'Connections through one proxy are lost',
        script: 'drill-proxy.sh',
        on: proxies,
        timeoutSeconds: 60,
        onlyChanged: true,
      },
      {
        id: 'recover-proxy',
        title: 'Start the killed proxy',
        effect: 'The proxy accepts connections again',
        script: 'recover-proxy.sh',
        on: proxies,
        timeoutSeconds: 90,
        always: true,
      },
    ],
  },

  remove: ({ proxies }) => [
    removalTask({
      id: 'proxies',
      title: 'Uninstall ProxySQL',
      effect: 'Applications lose MariaDB',
      installation: PROXYSQL,
      on: proxies,
      order: 'one-by-one',
      timeoutSeconds: 120,
    }),
  ],
});
