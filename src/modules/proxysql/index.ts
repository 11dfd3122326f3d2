import type { Module, ServiceSummary } from '../contract/module.ts';
import { CREDENTIALS } from '../shared/mariadb-credentials.ts';
import { probeHostOf } from '../shared/steps.ts';
import { assessProxysql } from './assess.ts';
import { CHECKS } from './checks.ts';
import { findMembers, ROLES } from './members.ts';
import { planProxysql, probesOf } from './plan.ts';

const FILES = ['/etc/proxysql.cnf', '/var/lib/proxysql/proxysql.db'];

const SERVICE: ServiceSummary = {
  facts: [
    { label: 'Proxies', check: 'entry', counts: 'working' },
    { label: 'Writer', check: 'one-writer' },
    { label: 'Config in sync', check: 'agree' },
    { label: 'Load balancer', check: 'load-balancer' },
  ],
  works: 'The other proxy takes all traffic',
  atRisk: 'If it fails too, applications lose MariaDB',
  outage: "Applications can't reach MariaDB",
};

/** Module 8: two ProxySQL that route applications to the one Galera node that takes the writes. */
export const proxysql: Module = {
  name: 'proxysql',
  number: 8,
  title: 'ProxySQL',
  requires: ['base', 'mariadb'],
  verbs: ['status', 'plan', 'deploy', 'failover', 'drill', 'validate', 'remove', 'adopt'],
  locks: ['mariadb', 'proxysql'],
  credentials: [
    { name: 'ADMIN_PASSWORD', bytes: 32, files: FILES },
    { name: 'MONITOR_PASSWORD', bytes: 32, files: FILES },
    // All of them: whichever module is adopted first writes mariadb.env, and nothing is imported into it later.
    ...CREDENTIALS.map((spec) => ({ ...spec, of: 'mariadb', files: spec.name === 'APP_PASSWORD' ? FILES : [] })),
  ],
  checks: CHECKS,
  service: SERVICE,
  roles: ROLES,
  checklist: [{ section: 'stateful', title: 'MariaDB and ProxySQL', modules: ['mariadb', 'proxysql'] }],
  traces: ['6032', 'proxysql.service', '/opt/keybuzz/proxysql'],
  adoption: { ports: { proxies: ['6032'] }, canFailOver: false },
  hosts: (inventory) => {
    const { proxies, servers } = findMembers(inventory);
    const probeHost = probeHostOf(inventory);
    return [...proxies, ...servers, ...(probeHost === undefined ? [] : [probeHost])];
  },
  plan: planProxysql,
  probes: probesOf,
  assess: assessProxysql,
};
