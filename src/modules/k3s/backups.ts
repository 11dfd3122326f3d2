import type { Backup } from '../shared/define-module.ts';

/** Backs up the etcd of the masters. We can't test K3s' own restore, so that is left to people. */
export const BACKUP: Backup = {
  schedule: 'sixHourly',
  // The backup host only runs etcd to open snapshots.
  packages: ['etcd-client', 'etcd-server=etcd.service'],
  access: ({ name, hosts }) => [
    {
      id: 'access',
      title: 'Set up the snapshots of k3s',
      effect: 'The backup host gets the server token and all Kubernetes secrets',
      script: 'backup-access.sh',
      secretScope: name,
      // The masters look for a request at different seconds, because one snapshot is enough.
      inputs: (host) => ({ SECOND: String(Math.floor((60 * hosts.indexOf(host)) / hosts.length)) }),
      timeoutSeconds: 900,
    },
  ],
};
