import type { Host } from '../../inventory/index.ts';
import type { Backup } from '../shared/define-module.ts';
import { fetchTask, healthyStep, type Task } from '../shared/steps.ts';

const CLUSTER = 'postgresql';

function rebuildReplicas(on: readonly Host[]): Task[] {
  return [
    { id: 'join', title: 'Join the other nodes', script: 'restore-join.sh', on, timeoutSeconds: 300 },
    { id: 'replicas', title: 'Copy the data to the replicas', script: 'repair-copy.sh', on, timeoutSeconds: 3600 },
    healthyStep(120),
  ];
}

/** Backs up the cluster and each standalone host with Barman, and streams their WAL. */
export const BACKUP: Backup = {
  schedule: 'weekly',
  stream: 'WAL',
  packages: ['postgresql-client-17'],
  standalone: { stack: 'postgres-standalone' },
  inputs: ({ name, platform }) => ({
    IS_CLUSTER: name === CLUSTER ? 'yes' : 'no',
    DATABASE: platform.postgresql.database,
  }),

  access: ({ name }) => [
    {
      id: 'access',
      title: `Set up access to ${name}`,
      effect: 'PostgreSQL reloads, and limits the WAL that any slot may hold',
      script: 'backup-access.sh',
      secretScope: name,
      timeoutSeconds: 1800,
    },
  ],

  fetch: ({ name }) => [fetchTask(name, 'Bring it back or rebuild it first: it could return as a second primary.')],

  replace: ({ name, hosts }) => [
    {
      id: 'stop',
      title: 'Stop PostgreSQL and move its data aside',
      risk: 'destructive',
      effect: `${name} is down until the restored data has started`,
      script: 'restore-stop.sh',
    },
    {
      id: 'start',
      title: 'Start PostgreSQL with the restored data',
      script: 'restore-start.sh',
      // A cluster that is backed up must be restorable, even if it was never adopted.
      ...(name === CLUSTER && { of: CLUSTER }),
    },
    ...(name === CLUSTER ? rebuildReplicas(hosts.slice(1)) : []),
  ],
};
