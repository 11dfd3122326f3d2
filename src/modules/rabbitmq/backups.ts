import type { Backup } from '../shared/define-module.ts';
import { fetchTask, healthyStep } from '../shared/steps.ts';

const timeoutSeconds = 2400;

/** Backs up the cluster's definitions, but not its messages. */
export const BACKUP: Backup = {
  schedule: 'hourly',
  inputs: ({ platform }) => ({ VHOST: platform.rabbitmq.vhost }),

  access: ({ name }) => [
    {
      id: 'access',
      title: 'Set up access to rabbitmq',
      effect: 'The backup host becomes an administrator of RabbitMQ',
      script: 'backup-access.sh',
      secretScope: name,
      timeoutSeconds,
    },
  ],

  fetch: ({ name }) => [
    {
      ...fetchTask(name, 'Bring it back or rebuild it first: restored queues need a copy on each node.'),
      timeoutSeconds,
    },
  ],

  replace: ({ name, hosts }) => [
    {
      id: 'import',
      title: 'Import the definitions',
      risk: 'destructive',
      effect: 'Old policies, permissions and shovels apply again, and lost queues come back empty',
      script: 'restore-import.sh',
      of: 'backup',
      secretScope: name,
      on: hosts.slice(0, 1),
      timeoutSeconds,
    },
    healthyStep(60),
  ],
};
