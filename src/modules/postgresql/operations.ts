import type { Host } from '../../inventory/index.ts';
import { listGating } from '../contract/checks.ts';
import { writeProbeTasks } from '../shared/define-cluster.ts';
import { clusterInputs } from '../shared/inputs.ts';
import { findProbeHost, type Site } from '../shared/roles.ts';
import { checksStep, powerOffStep, TEST, type ScriptTask, type Task } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { ENTRY_PORTS, PATRONI_PORT } from './ports.ts';

type ClusterSite = Site<'servers' | 'proxies'>;

/** `name=address:port` of each endpoint that applications write to. */
export function listEndpoints({ proxies }: ClusterSite): string[] {
  return proxies.flatMap(({ name, privateIp }) =>
    [ENTRY_PORTS.write, ENTRY_PORTS.pooler].map((port) => `${name}-${port}=${privateIp}:${port}`),
  );
}

/** All at once, as a single node has no majority. It restarts nothing that runs, so an existing majority stays. */
export function installEtcd({ servers }: ClusterSite, { isMigration = false } = {}): ScriptTask {
  return {
    id: 'store',
    title: isMigration ? 'Install etcd' : 'Install etcd if Patroni uses it',
    risk: 'safe',
    script: 'deploy-etcd.sh',
    on: servers,
    inputs: { IS_MIGRATION: isMigration ? 'yes' : 'no' },
    timeoutSeconds: 600,
  };
}

/** Tests each proxy's endpoints, waiting up to `waitSeconds` until they route to the primary among `servers`. */
export function testEndpoints(
  { servers, proxies }: Pick<ClusterSite, 'proxies'> & { servers: Host[] },
  waitSeconds: number,
): ScriptTask {
  return {
    id: 'proxies',
    title: 'Test a write through each HAProxy',
    script: 'test-proxy.sh',
    on: proxies,
    ...TEST,
    inputs: { ...clusterInputs({ servers }), WAIT_SECONDS: String(waitSeconds) },
    timeoutSeconds: 90 + waitSeconds,
  };
}

/**
 * Powers off the host of a lost primary. Then the replica with most of its writes is promoted. Returns no tasks for a host
 * that is not a node.
 */
export function replaceLostPrimary({ servers, proxies }: ClusterSite, host?: string): Task[] {
  const lost = servers.find(({ name }) => name === host);
  if (lost === undefined) return [];
  const remaining = servers.filter((server) => server !== lost);
  return [
    powerOffStep('postgresql', lost, [ENTRY_PORTS.write, PATRONI_PORT]),
    {
      id: 'promote',
      title: 'Promote the most recent replica',
      risk: 'destructive',
      effect: 'Writes work again, the last ones may be lost',
      script: 'promote-server.sh',
      choice: 'promotion',
      on: remaining,
      inputs: { LOST: lost.name },
      timeoutSeconds: 180,
    },
    // HAProxy checks Patroni every second, then PgBouncer reconnects.
    testEndpoints({ servers: remaining, proxies }, 60),
  ];
}

/**
 * Moves Patroni from RAFT to etcd. Even after a failure, Patroni is resumed wherever that is safe, and running it again
 * continues with the remaining nodes. Throws ConfigError when the inventory has no host for the write probe.
 */
export function migrateToEtcd(site: ClusterSite): Task[] {
  const { servers } = site;
  // HAProxy marks the primary down while its Patroni restarts.
  const probe = writeProbeTasks(findProbeHost('postgresql', site), listEndpoints(site), 10);
  const swap = {
    script: 'migrate-server.sh',
    on: servers,
    order: 'one-by-one',
    timeoutSeconds: 900,
    onlyChanged: true,
  } as const;
  const healthy = listGating(CHECKS, 'failover');
  return [
    // These also pass after a migration that stopped half way.
    checksStep(
      'before',
      'Preflight checks',
      ['one-primary', 'replicas', 'replication-lag', 'write-entry', 'pooler'],
      0,
    ),
    installEtcd(site, { isMigration: true }),
    probe.start,
    {
      id: 'pause',
      title: 'Pause Patroni',
      effect: 'No automatic failover while Patroni is paused',
      script: 'migrate-pause.sh',
      on: servers,
      timeoutSeconds: 120,
      onlyChanged: true,
    },
    // The primary first: from then on, only nodes in etcd may elect one (decision 0024).
    {
      id: 'primary-swap',
      title: 'Move the primary to etcd',
      effect: 'Connections drop, and writes pause for a few seconds',
      ...swap,
      inputs: { PART: 'primary' },
    },
    {
      id: 'replica-swap',
      title: 'Move the replicas to etcd',
      effect: 'Reads reconnect to the other replica',
      ...swap,
      inputs: { PART: 'replica' },
    },
    {
      id: 'resume',
      title: 'Resume Patroni',
      effect: 'Automatic failover works again',
      script: 'migrate-resume.sh',
      on: servers,
      timeoutSeconds: 180,
      always: true,
    },
    checksStep('after', 'Wait until the cluster is healthy', healthy, 120),
    {
      id: 'clean',
      title: "Move RAFT's old data away",
      risk: 'safe',
      script: 'migrate-cleanup.sh',
      on: servers,
      timeoutSeconds: 60,
    },
    probe.stop,
    probe.verdict,
  ];
}
