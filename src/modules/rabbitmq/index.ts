import type { Module, ServiceSummary } from '../contract/module.ts';
import { probeHostOf } from '../shared/steps.ts';
import { assessRabbitmq } from './assess.ts';
import { CHECKS } from './checks.ts';
import { findMembers, ROLES } from './members.ts';
import { planRabbitmq, probesOf } from './plan.ts';

const SERVICE: ServiceSummary = {
  facts: [
    { label: 'Nodes', check: 'in-service', counts: 'in service' },
    { label: 'Queues', check: 'queue-members', counts: 'fully replicated' },
    { label: 'Memory and disk', check: 'alarms', counts: 'nodes OK' },
    { label: 'HAProxy', check: 'entry', counts: 'route to the cluster' },
  ],
  works: 'Queues still work',
  atRisk: 'If one more node fails, queues stop',
  outage: "Applications can't publish or consume messages",
};

/** An adopted cluster has one user, for both applications and monitoring. */
const PASSWORD = 'rabbitmq.env:RABBITMQ_PASSWORD';

/** Module 5: three RabbitMQ nodes with quorum queues; HAProxy routes port 5672 to the nodes that are in service. */
export const rabbitmq: Module = {
  name: 'rabbitmq',
  number: 5,
  title: 'RabbitMQ',
  requires: ['base'],
  verbs: ['status', 'plan', 'deploy', 'adopt', 'failover', 'drill', 'validate', 'remove'],
  locks: ['haproxy', 'rabbitmq'],
  credentials: [
    { name: 'ERLANG_COOKIE', bytes: 32, files: ['/var/lib/rabbitmq/.erlang.cookie'] },
    // RabbitMQ itself stores hashes; HAProxy's health check has the password in base64.
    { name: 'MONITOR_PASSWORD', bytes: 32, files: ['/etc/haproxy/conf.d/50-rabbitmq.cfg'], importedFrom: PASSWORD },
    { name: 'APP_PASSWORD', bytes: 32, files: [], importedFrom: PASSWORD },
    { name: 'ADOPTED_USER', isName: true, files: [], importedFrom: 'rabbitmq.env:RABBITMQ_USER' },
    { name: 'ADOPTED_VHOST', isName: true, files: [] },
  ],
  adoption: { ports: { servers: ['5672'], proxies: ['5672'] }, canFailOver: true },
  checks: CHECKS,
  restartChecks: ['in-service', 'quorum-critical'],
  service: SERVICE,
  roles: ROLES,
  checklist: [
    { section: 'stateful', title: 'RabbitMQ' },
    { section: 'failovers', title: 'RabbitMQ' },
  ],
  traces: ['5672', 'rabbitmq-server.service', '/opt/keybuzz/rabbitmq/data'],
  hosts: (inventory) => {
    const { servers, proxies } = findMembers(inventory);
    const probeHost = probeHostOf(inventory);
    return [...servers, ...proxies, ...(probeHost === undefined ? [] : [probeHost])];
  },
  plan: planRabbitmq,
  probes: probesOf,
  assess: assessRabbitmq,
};
