import type { Module, ServiceSummary } from '../contract/module.ts';
import { probeHostOf } from '../shared/steps.ts';
import { assessPostgresql } from './assess.ts';
import { CHECKS } from './checks.ts';
import { findMembers, ROLES } from './members.ts';
import { planMigration } from './plan-migration.ts';
import { planPromotion, planPostgresql, probesOf } from './plan.ts';

const PATRONI_FILE = '/etc/patroni/config.yml';
const SUPERUSER_PASSWORD = 'postgres.env:POSTGRES_SUPERPASS';

const SERVICE: ServiceSummary = {
  facts: [
    { label: 'Primary', check: 'one-primary' },
    { label: 'Replicas', check: 'replicas', counts: 'streaming' },
    { label: 'Last backup', check: 'backup' },
    { label: 'HAProxy', check: 'write-entry', counts: 'route to the primary' },
  ],
  works: 'Reads and writes work',
  atRisk: 'If one more node fails, writes stop',
  outage: "Applications can't write",
};

/**
 * Module 3: three PostgreSQL nodes under Patroni; HAProxy routes 5432 to the primary and 5433 to replicas, with
 * PgBouncer on 6432.
 */
export const postgresql: Module = {
  name: 'postgresql',
  number: 3,
  title: 'PostgreSQL',
  requires: ['base'],
  verbs: ['status', 'plan', 'deploy', 'failover', 'drill', 'validate', 'migrate', 'remove', 'adopt'],
  locks: ['haproxy', 'postgresql'],
  credentials: [
    { name: 'POSTGRES_PASSWORD', bytes: 32, importedFrom: SUPERUSER_PASSWORD, files: [PATRONI_FILE] },
    { name: 'REPLICATION_PASSWORD', bytes: 32, files: [PATRONI_FILE, '/var/lib/postgresql/pgpass'] },
    // The running fleet's installer names an application user but never creates it, so the superuser tests the endpoints.
    { name: 'APP_USER', importedFrom: 'postgres.env:POSTGRES_SUPERUSER', isName: true, files: [] },
    { name: 'APP_DATABASE', importedFrom: 'postgres.env:POSTGRES_DB', isName: true, files: [] },
    { name: 'APP_PASSWORD', bytes: 32, importedFrom: SUPERUSER_PASSWORD, files: ['/etc/pgbouncer/userlist.txt'] },
    { name: 'PATRONI_PASSWORD', bytes: 32, files: [PATRONI_FILE] },
    { name: 'RAFT_PASSWORD', bytes: 32, files: [PATRONI_FILE] },
    { name: 'ETCD_PASSWORD', bytes: 32, files: [PATRONI_FILE] },
    { name: 'ETCD_ROOT_PASSWORD', bytes: 32, files: [] },
  ],
  checks: CHECKS,
  restartChecks: ['one-primary', 'replicas'],
  service: SERVICE,
  roles: ROLES,
  checklist: [
    { section: 'stateful', title: 'PostgreSQL' },
    { section: 'failovers', title: 'PostgreSQL' },
  ],
  traces: ['5432', 'patroni.service', '/opt/keybuzz/postgresql/data', '/opt/keybuzz/postgres/data'],
  adoption: { ports: { servers: ['8008', '2379?'], proxies: ['5432', '5433?', '6432?'] }, canFailOver: true },
  hosts: (inventory) => {
    const { servers, proxies } = findMembers(inventory);
    const probeHost = probeHostOf(inventory);
    return [...servers, ...proxies, ...(probeHost === undefined ? [] : [probeHost])];
  },
  plan: planPostgresql,
  migration: planMigration,
  promotion: planPromotion,
  probes: probesOf,
  assess: assessPostgresql,
};
