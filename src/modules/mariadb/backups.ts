import type { Backup } from '../shared/define-module.ts';
import { checksStep, fetchTask } from '../shared/steps.ts';

const unreachableFix = 'Bring it back or rebuild it first: it could return as a second cluster.';

/** Backs up the cluster as an hourly dump, and streams the binlog of one node. */
export const BACKUP: Backup = {
  schedule: 'hourly',
  stream: 'binlog',
  packages: ['mariadb-client'],
  inputs: ({ platform }) => ({ DATABASE: platform.mariadb.database }),

  // A script gets the credentials of only one module. So the first script leaves the hash of the backup's password on
  // the host, where the second script reads it.
  access: ({ name, hosts }) => [
    {
      id: 'software',
      title: 'Copy the software of mariadb',
      risk: 'safe',
      script: 'backup-software.sh',
      secretScope: name,
      timeoutSeconds: 1800,
    },
    {
      id: 'access',
      title: 'Set up access to mariadb',
      effect: 'The backup host can read all MariaDB data',
      script: 'backup-access.sh',
      of: name,
      on: hosts.slice(0, 1),
      timeoutSeconds: 120,
    },
  ],

  fetch: ({ name, hosts }) => [
    fetchTask(name, unreachableFix),
    {
      id: 'open',
      title: 'Test the copy on the first node',
      risk: 'safe',
      script: 'restore-open.sh',
      of: name,
      on: hosts.slice(0, 1),
      unreachableFix,
    },
  ],

  replace: ({ name, hosts }) => [
    {
      id: 'stop',
      title: 'Stop MariaDB and move its data aside',
      risk: 'destructive',
      effect: 'mariadb is down until the restored data has started',
      script: 'restore-stop.sh',
      of: name,
    },
    { id: 'start', title: 'Start MariaDB with the restored data', script: 'restore-start.sh', of: name },
    {
      id: 'join',
      title: 'Copy the data to the other nodes',
      effect: 'The node that sends the copy may pause its clients',
      script: 'restore-join.sh',
      of: name,
      on: hosts.slice(1),
      order: 'one-by-one',
    },
    checksStep('checks', 'Wait until the cluster is healthy', ['ready', 'synced'], 120),
  ],
};
