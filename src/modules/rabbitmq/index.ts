import { defineCluster } from '../shared/define-cluster.ts';
import { withAddresses } from '../shared/inputs.ts';
import { haproxyRole, SERVER_COUNT } from '../shared/roles.ts';
import { removalTask, ROLLING, TEST, type Installation } from '../shared/steps.ts';
import { BACKUP } from './backups.ts';
import { CHECKS } from './checks.ts';
import { chooseForDeploy, chooseForFailover, readCluster } from './cluster.ts';
import { START_ALL } from './repairs.ts';

/** An adopted cluster has one user, for both applications and monitoring. */
const PASSWORD = 'rabbitmq.env:RABBITMQ_PASSWORD';

const COOKIE = '/var/lib/rabbitmq/.erlang.cookie';
const DATA = '/opt/keybuzz/rabbitmq/data';

const RABBITMQ: Installation = {
  program: 'RabbitMQ',
  package: 'rabbitmq-server',
  config: '/etc/rabbitmq/rabbitmq.conf',
  port: 5672,
  units: ['rabbitmq-server.service'],
  data: [DATA],
  files: ['/etc/rabbitmq/rabbitmq-env.conf', '/etc/rabbitmq/enabled_plugins', COOKIE, '/opt/keybuzz/rabbitmq/joining'],
};

/** It restarts nothing that runs. The timeout covers the script's own, such as GROW_SECONDS for copying queues. */
const START = { script: 'deploy-server.sh', choice: 'deploy', ...ROLLING, timeoutSeconds: 1500 };

const IMPORT = { script: 'deploy-cluster.sh', risk: 'safe', timeoutSeconds: 180 } as const;

/** Module 5: three RabbitMQ nodes with quorum queues; HAProxy routes port 5672 to the nodes that are in service. */
export const rabbitmq = defineCluster({
  name: 'rabbitmq',
  aliases: ['rabbit', 'rmq'],
  number: 5,
  title: 'RabbitMQ',
  locks: ['haproxy', 'rabbitmq'],
  roles: {
    servers: {
      hosts: { role: 'queue', subrole: 'rabbitmq' },
      count: SERVER_COUNT,
      ports: { rabbitmq: ['5672 from network', '15672 from network', '25672 from peers', '4369 from peers'] },
    },
    proxies: haproxyRole('5672 from network'),
  },
  credentials: [
    { name: 'ERLANG_COOKIE', bytes: 32, files: [COOKIE] },
    // RabbitMQ itself stores hashes; HAProxy's health check has the password in base64.
    { name: 'MONITOR_PASSWORD', bytes: 32, files: ['/etc/haproxy/conf.d/50-rabbitmq.cfg'], importedFrom: PASSWORD },
    { name: 'APP_PASSWORD', bytes: 32, files: [], importedFrom: PASSWORD },
    { name: 'ADOPTED_USER', isName: true, files: [], importedFrom: 'rabbitmq.env:RABBITMQ_USER' },
    { name: 'ADOPTED_VHOST', isName: true, files: [] },
  ],
  inputs: ({ platform }) => ({ CLUSTER: platform.rabbitmq.cluster, VHOST: platform.rabbitmq.vhost }),

  status: ({ servers, proxies }) => [
    { script: 'status-server.sh', on: servers, timeoutSeconds: 30 },
    { script: 'status-proxy.sh', on: proxies, timeoutSeconds: 20 },
  ],
  checks: CHECKS,
  read: readCluster,
  choices: { deploy: chooseForDeploy },
  service: {
    facts: [
      { label: 'Nodes', check: 'in-service', counts: 'in service' },
      { label: 'Queues', check: 'queue-members', counts: 'fully replicated' },
      { label: 'Memory and disk', check: 'alarms', counts: 'nodes OK' },
      { label: 'HAProxy', check: 'entry', counts: 'route to the cluster' },
    ],
    works: 'Queues still work',
    atRisk: 'If one more node fails, queues stop',
    outage: "Applications can't publish messages",
  },
  checklist: [
    { section: 'stateful', title: 'RabbitMQ' },
    { section: 'failovers', title: 'RabbitMQ' },
  ],
  traces: ['5672', ...RABBITMQ.units, DATA],
  backup: BACKUP,
  adoption: { ports: { servers: ['5672'], proxies: ['5672'] }, canFailOver: true },

  // Joining nodes recognise the cluster by its users. What is replicated to every node is created once all have joined.
  deploy: ({ servers: [seed, ...others], proxies }) => [
    { id: 'seed', title: 'Start the first node', ...START, on: [seed] },
    {
      id: 'bootstrap',
      title: 'Import users and the virtual host',
      ...IMPORT,
      on: [seed],
      inputs: { PART: 'bootstrap' },
    },
    { id: 'servers', title: 'Join the other nodes', ...START, on: others },
    {
      id: 'complete',
      title: 'Import policies and the dead-letter queue',
      ...IMPORT,
      on: [seed],
      inputs: { PART: 'complete' },
    },
    {
      id: 'proxies',
      title: 'Route port 5672 to the nodes in service',
      effect: 'HAProxy reloads',
      script: 'deploy-proxy.sh',
      on: proxies,
      ...ROLLING,
      timeoutSeconds: 600,
    },
  ],

  repairs: [START_ALL],

  validate: ({ proxies }) => [
    {
      id: 'proxies',
      title: 'Test a message through each HAProxy',
      script: 'test-proxy.sh',
      on: proxies,
      ...TEST,
      timeoutSeconds: 60,
    },
  ],

  node: {
    choose: chooseForFailover,
    endpoints: ({ proxies }) => withAddresses(proxies),
    outageSeconds: { failover: 10, drill: 10 },
    titles: {
      failover: 'Drain and stop one node',
      drill: 'Kill one node and wait for new queue leaders',
      rejoin: 'Bring the node back into service',
    },
    // Draining, stopping and booting a busy node can each take minutes.
    timeoutSeconds: { leave: 540, rejoin: 240 },
  },

  remove: ({ servers, proxies }) => [
    removalTask({
      id: 'proxies',
      title: 'Close port 5672 on HAProxy',
      effect: 'Applications lose RabbitMQ',
      fragment: '50-rabbitmq.cfg',
      on: proxies,
      order: 'one-by-one',
      timeoutSeconds: 120,
    }),
    removalTask({
      id: 'servers',
      title: 'Uninstall RabbitMQ, keep the data',
      effect: 'RabbitMQ stops on all nodes',
      installation: RABBITMQ,
      on: servers,
      timeoutSeconds: 300,
    }),
  ],
});
