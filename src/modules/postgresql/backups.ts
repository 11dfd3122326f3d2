import { select, type Host, type Inventory } from '../../inventory/index.ts';
import { TRANSFER_SECONDS, type BackupSource } from '../contract/backups.ts';
import { backupInputs, clusterInputs } from '../shared/inputs.ts';
import { checksStep, expandTask, type Task } from '../shared/steps.ts';

const CLUSTER = 'postgresql';

function replaceData(name: string, hosts: readonly Host[]): Task[] {
  return [
    {
      id: 'stop',
      title: 'Stop PostgreSQL and move its data aside',
      risk: 'destructive',
      effect: `${name} is down until the restored data has started`,
      script: 'restore-stop.sh',
      on: hosts,
      timeoutSeconds: TRANSFER_SECONDS,
    },
    {
      id: 'start',
      title: 'Start PostgreSQL with the restored data',
      script: 'restore-start.sh',
      // A cluster that is backed up must be restorable, even if it was never adopted.
      ...(name === CLUSTER && { of: CLUSTER }),
      on: hosts,
      timeoutSeconds: TRANSFER_SECONDS,
    },
  ];
}

function rebuildReplicas(on: readonly Host[]): Task[] {
  return [
    { id: 'join', title: 'Join the other nodes', script: 'restore-join.sh', on, timeoutSeconds: 300 },
    { id: 'replicas', title: 'Copy the data to the replicas', script: 'repair-copy.sh', on, timeoutSeconds: 3600 },
    { ...checksStep('checks', 'Wait until the cluster is healthy', [], 120), awaitsAll: true },
  ];
}

function defineSource(name: string, hosts: readonly Host[], inventory: Inventory): BackupSource {
  const isCluster = name === CLUSTER;
  const inputs = {
    ...clusterInputs({ servers: hosts }),
    ...backupInputs(inventory),
    SOURCE: name,
    IS_CLUSTER: isCluster ? 'yes' : 'no',
    DATABASE: inventory.platform.postgresql.database,
  };
  const expand = (...tasks: Task[]) => tasks.map((task) => expandTask(task, { name: CLUSTER, inputs }));
  return {
    name,
    kind: 'postgresql',
    hosts,
    schedule: 'weekly',
    stream: 'WAL',
    access: expand({
      id: 'access',
      title: `Set up access to ${name}`,
      effect: 'PostgreSQL reloads, and limits the WAL that any slot may hold',
      script: 'backup-access.sh',
      secretScope: name,
      on: hosts,
      timeoutSeconds: 1800,
    }),
    fetch: expand({
      id: 'fetch',
      title: 'Fetch the copy',
      risk: 'safe',
      script: 'restore-fetch.sh',
      of: 'backup',
      secretScope: name,
      on: hosts,
      timeoutSeconds: TRANSFER_SECONDS,
      unreachableFix: 'Bring it back or rebuild it first: it could return as a second primary.',
    }),
    replace: expand(...replaceData(name, hosts), ...(isCluster ? rebuildReplicas(hosts.slice(1)) : [])),
  };
}

/** The cluster, if the platform has one, and each standalone host. */
export function listBackupSources(inventory: Inventory): BackupSource[] {
  const nodes = select(inventory, { stack: 'patroni-node' });
  return [
    ...(nodes.length === 0 ? [] : [defineSource(CLUSTER, nodes, inventory)]),
    ...select(inventory, { stack: 'postgres-standalone' }).map((host) => defineSource(host.name, [host], inventory)),
  ];
}
