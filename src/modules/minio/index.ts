import type { Host } from '../../inventory/index.ts';
import { defineCluster } from '../shared/define-cluster.ts';
import { dnsRecordsStep, nodeHost, s3Host } from '../shared/dns-records.ts';
import { downloadInputs, withAddresses } from '../shared/inputs.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import { removalTask, TEST, type Installation, type ScriptTask } from '../shared/steps.ts';
import { BACKUP } from './backups.ts';
import { CHECKS, refuseHeal } from './checks.ts';
import { readCluster } from './cluster.ts';
import { SERVER_PIN } from './pin.ts';
import { API_PORT, DATA, formatVolumes } from './volumes.ts';

const MINIO: Installation = {
  program: 'MinIO',
  config: '/etc/default/minio',
  port: API_PORT,
  units: ['minio.service'],
  data: [DATA],
  files: ['/etc/systemd/system/minio.service'],
};

/** A heal visits every object, so this only ends one that hangs. */
const HEAL_SECONDS = 7 * 24 * 3600;

/** One node heals the objects of all. */
function healTask(node: Host, cause: 'deploy' | 'failover'): ScriptTask {
  return {
    id: 'heal',
    title: 'Heal the objects that a node missed',
    risk: 'safe',
    script: 'heal-objects.sh',
    on: [node],
    inputs: { CAUSE: cause },
    timeoutSeconds: HEAL_SECONDS,
  };
}

/** Module 6: three MinIO nodes with erasure coding across all of them; each accepts every request. */
export const minio = defineCluster({
  name: 'minio',
  aliases: ['s3'],
  number: 6,
  title: 'MinIO',
  roles: {
    servers: {
      hosts: { role: 'storage', subrole: 'minio' },
      count: SERVER_COUNT,
      advice: 'Once MinIO has data, its nodes are fixed. README.md of the module explains how to move to others.',
      // MinIO's data depends on the order of the nodes, and rows of servers.tsv may move.
      order: (a, b) => (a.name < b.name ? -1 : 1),
      // The nodes talk to each other on the port of S3, and sign their requests.
      ports: { minio: ['9000 from network', '9001 from network'] },
    },
  },
  credentials: [
    { name: 'ROOT_PASSWORD', bytes: 32, importedFrom: 'minio.env:MINIO_ROOT_PASSWORD', files: [MINIO.config] },
    { name: 'ROOT_USER', bytes: 16, files: [MINIO.config] },
    { name: 'ADOPTED_USER', isName: true, importedFrom: 'minio.env:MINIO_ROOT_USER', files: [] },
  ],
  inputs({ servers, platform }) {
    const names = servers.map((host) => nodeHost(host, platform));
    return {
      SERVER_FQDNS: names,
      S3_HOST: s3Host(platform),
      DRIVES_PER_NODE: String(platform.minio.drivesPerNode),
      VOLUMES: formatVolumes(names, platform.minio.drivesPerNode),
    };
  },

  status: ({ servers }) => [{ script: 'status-server.sh', on: servers, timeoutSeconds: 40 }],
  checks: CHECKS,
  read: readCluster,
  service: {
    facts: [
      { label: 'Nodes', check: 'live', counts: 'running' },
      { label: 'Drives', check: 'drives', counts: 'online' },
      { label: 'Disk', check: 'disk' },
      { label: 'S3 endpoint', check: 'entry', counts: 'nodes reach it' },
    ],
    works: 'Reads and writes work',
    atRisk: 'If one more node fails, file storage stops',
    outage: "Applications can't read or write files",
  },
  checklist: [{ section: 'stateful', title: 'MinIO' }],
  traces: ['9000', ...MINIO.units, DATA],

  backup: BACKUP,
  adoption: { ports: { servers: ['9000'] }, canFailOver: true },

  deploy: ({ servers, platform }) => [
    dnsRecordsStep(servers, platform),
    {
      id: 'install',
      title: 'Install and configure MinIO',
      risk: 'safe',
      script: 'install-server.sh',
      on: servers,
      inputs: downloadInputs(SERVER_PIN, platform),
      order: 'first-then-rest',
      timeoutSeconds: 900,
    },
    // All together: a node serves only once enough of them run.
    {
      id: 'start',
      title: 'Start MinIO on all nodes',
      effect: 'File storage pauses if MinIO restarts',
      script: 'start-server.sh',
      on: servers,
      inputs: downloadInputs(SERVER_PIN, platform),
      timeoutSeconds: 300,
    },
    healTask(servers[0], 'deploy'),
  ],

  repairs: [
    {
      name: 'heal',
      refuse: refuseHeal,
      tasks: ({ servers }) => [
        {
          ...healTask(servers[0], 'deploy'),
          risk: 'disruptive',
          effect: 'File storage may be slower; no object changes',
        },
      ],
    },
  ],

  validate: ({ servers }) => [
    {
      id: 'servers',
      title: 'Test an object through each node',
      script: 'test-server.sh',
      on: servers,
      ...TEST,
      order: 'one-by-one',
      timeoutSeconds: 90,
    },
  ],

  node: {
    // All nodes do the same work, so any node will do.
    choose: ({ servers }) => ({ hosts: servers.slice(-1).map(({ host }) => host.name) }),
    endpoints: ({ servers, platform }) => [...withAddresses(servers, API_PORT), `s3=${s3Host(platform)}:${API_PORT}`],
    outageSeconds: { failover: 5, drill: 10 },
    titles: {
      failover: 'Stop one node for maintenance',
      drill: 'Kill one node and check the others',
      rejoin: 'Bring the node back',
    },
    catchUp: ({ servers }) => healTask(servers[0], 'failover'),
  },

  // Through the restarted node, the only one that is sure to be up then. It counts as a read,
  // since the host may be unreachable during the plan.
  catchUp: ({ servers }, { host, service = '' }) =>
    servers
      .filter(({ name }) => name === host)
      .map((node) => ({
        id: 'heal-minio',
        title: 'Heal MinIO if its node was away',
        risk: 'safe',
        mode: 'read',
        script: 'heal-after-restart.sh',
        on: [node],
        inputs: { RESTARTED_SERVICE: service },
        of: 'minio',
        timeoutSeconds: HEAL_SECONDS,
      })),

  remove: ({ servers }) => [
    removalTask({
      id: 'servers',
      title: 'Uninstall MinIO, keep the data',
      effect: 'Applications lose file storage',
      installation: MINIO,
      on: servers,
      timeoutSeconds: 300,
    }),
  ],
});
