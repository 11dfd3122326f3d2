import type { Module, ServiceSummary } from '../contract/module.ts';
import { probeHostOf } from '../shared/steps.ts';
import { assessMariadb } from './assess.ts';
import { CHECKS } from './checks.ts';
import { CREDENTIALS } from '../shared/mariadb-credentials.ts';
import { findMembers, ROLES } from './members.ts';
import { planMariadb, probesOf } from './plan.ts';

const SERVICE: ServiceSummary = {
  facts: [
    { label: 'Nodes', check: 'ready', counts: 'ready' },
    { label: 'In sync', check: 'synced', counts: 'nodes' },
    { label: 'Disk', check: 'disk' },
    { label: 'Logins', check: 'app-database', counts: 'nodes' },
  ],
  works: 'Reads and writes work',
  atRisk: 'If one more node fails, the database stops',
  outage: "Applications can't read or write",
};

/** Module 7: a Galera cluster of three MariaDB nodes, all of which accept writes. */
export const mariadb: Module = {
  name: 'mariadb',
  number: 7,
  title: 'MariaDB',
  requires: ['base'],
  verbs: ['status', 'plan', 'deploy', 'failover', 'drill', 'validate', 'remove', 'adopt'],
  locks: ['mariadb'],
  credentials: CREDENTIALS,
  checks: CHECKS,
  restartChecks: ['primary', 'synced'],
  service: SERVICE,
  roles: ROLES,
  traces: ['3306', 'mariadb.service', '/opt/keybuzz/mariadb/data'],
  adoption: { ports: { servers: ['3306'] }, canFailOver: true, rebootCheck: 'restart-safe' },
  hosts: (inventory) => {
    const probeHost = probeHostOf(inventory);
    return [...findMembers(inventory).servers, ...(probeHost === undefined ? [] : [probeHost])];
  },
  plan: planMariadb,
  probes: probesOf,
  assess: assessMariadb,
};
