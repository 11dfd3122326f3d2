import type { Module, ServiceSummary } from '../contract/module.ts';
import { probeHostOf } from '../shared/steps.ts';
import { assessMinio } from './assess.ts';
import { CHECKS } from './checks.ts';
import { findServers, ROLES } from './members.ts';
import { planCatchUp, planHeal, planMinio, probesOf } from './plan.ts';

const SERVICE: ServiceSummary = {
  facts: [
    { label: 'Nodes', check: 'live', counts: 'running' },
    { label: 'Drives', check: 'drives', counts: 'online' },
    { label: 'Disk', check: 'disk' },
    { label: 'S3 endpoint', check: 'entry', counts: 'nodes reach it' },
  ],
  works: 'Reads and writes work',
  atRisk: 'If one more node fails, file storage stops',
  outage: "Applications can't read or write files",
};

/** Module 6: three MinIO nodes with erasure coding across all of them; each accepts every request. */
export const minio: Module = {
  name: 'minio',
  number: 6,
  title: 'MinIO',
  requires: ['base'],
  verbs: ['status', 'plan', 'deploy', 'failover', 'drill', 'validate', 'remove', 'adopt'],
  locks: ['minio'],
  credentials: [
    { name: 'ROOT_PASSWORD', bytes: 32, importedFrom: 'minio.env:MINIO_ROOT_PASSWORD', files: ['/etc/default/minio'] },
    { name: 'ROOT_USER', bytes: 16, files: ['/etc/default/minio'] },
    { name: 'ADOPTED_USER', isName: true, importedFrom: 'minio.env:MINIO_ROOT_USER', files: [] },
  ],
  checks: CHECKS,
  restartChecks: ['maintenance'],
  service: SERVICE,
  roles: ROLES,
  checklist: [{ section: 'stateful', title: 'MinIO' }],
  traces: ['9000', 'minio.service', '/opt/keybuzz/minio/data'],
  adoption: {
    ports: { servers: ['9000'] },
    canFailOver: true,
    repair: { check: 'healing', purpose: 'heal its objects', plan: planHeal },
  },
  hosts: (inventory) => {
    const probeHost = probeHostOf(inventory);
    return [...findServers(inventory), ...(probeHost === undefined ? [] : [probeHost])];
  },
  plan: planMinio,
  catchUp: planCatchUp,
  probes: probesOf,
  assess: assessMinio,
};
