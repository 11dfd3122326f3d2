import type { Backup } from '../shared/define-module.ts';

/** Backs up the cluster's objects. The backup host does everything through S3, so no script runs on a node. */
export const BACKUP: Backup = {
  schedule: 'daily',
  onlyAdds: true,
  access: ({ name, stores }) => [
    {
      id: 'access',
      title: 'Set up access to minio',
      effect: 'The backup host gets the root login of MinIO',
      script: 'backup-access.sh',
      of: name,
      on: stores,
      timeoutSeconds: 60,
    },
  ],
  fetch: ({ name, stores }) => [
    {
      id: 'prepare',
      title: 'Compare the copy with MinIO',
      risk: 'safe',
      script: 'restore-prepare.sh',
      of: name,
      on: stores,
    },
  ],
  replace: ({ name, stores }) => [
    {
      id: 'upload',
      title: 'Upload the objects',
      risk: 'destructive',
      effect: 'Deleted buckets and objects come back',
      script: 'restore-upload.sh',
      of: name,
      on: stores,
    },
  ],
};
