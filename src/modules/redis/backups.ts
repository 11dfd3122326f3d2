import type { Backup } from '../shared/define-module.ts';
import { fetchTask, healthyStep } from '../shared/steps.ts';

/** Backs up the cluster as the RDB file of a replica. */
export const BACKUP: Backup = {
  schedule: 'hourly',

  access: ({ name, stores }) => [
    {
      id: 'access',
      title: 'Copy the software of redis',
      risk: 'safe',
      script: 'backup-access.sh',
      secretScope: name,
      timeoutSeconds: 1800,
    },
    {
      id: 'login',
      title: 'Set up access to redis',
      effect: 'The backup host gets the Redis password',
      script: 'backup-login.sh',
      of: name,
      on: stores,
      timeoutSeconds: 900,
    },
  ],

  fetch: ({ name }) => [fetchTask(name, 'Bring it back or rebuild it first: it could return as a second primary.')],

  // All nodes get the same files while they are stopped, so no node can serve or pass on other data.
  replace({ name, hosts }) {
    // A cluster that is backed up must be restorable, even if it was never adopted.
    const task = { of: name, timeoutSeconds: 3600 };
    const start = { ...task, script: 'restore-start.sh', inputs: { PROGRAM: 'redis' } };
    return [
      {
        ...task,
        id: 'stop',
        title: 'Stop Redis and replace its data',
        risk: 'destructive',
        effect: 'redis is down until the restored data has started',
        script: 'restore-stop.sh',
      },
      { ...start, id: 'start', title: 'Start Redis with the restored data', on: hosts.slice(0, 1) },
      // This step also runs on the primary, whose arguments may have made it a replica if it has restarted since.
      { ...start, id: 'join', title: 'Join the other nodes' },
      { ...start, id: 'sentinels', title: 'Start the Sentinels', inputs: { PROGRAM: 'sentinel' } },
      healthyStep(120),
    ];
  },
};
