import { change } from '../backup.ts';
import type { Call, ScriptResult, SimulatedHost } from '../world.ts';

const granted = new WeakSet<SimulatedHost>();

function saveLogin(call: Call): ScriptResult {
  const changes = granted.has(call.host) ? [] : ['file /etc/keybuzz-backup/minio.login'];
  return change(call, changes, { onEnd: () => granted.add(call.host) });
}

function upload(call: Call): ScriptResult {
  const date = new Date().toISOString().slice(0, 19).replace(/[-:]/g, '').replace('T', '-');
  const changes = [
    'buckets minio filled if empty or missing; what others lack goes into <bucket>-restored-<date>',
    'users minio imported if MinIO was rebuilt and has none',
  ];
  return change(call, changes, {
    lines: [1500, `::check buckets pass 1 Filled 1 bucket: attachments-restored-${date} (simulated)`],
  });
}

/** Simulates the scripts of MinIO's backups and restores. */
export const MINIO_BACKUP_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  'minio/backup-access.sh': saveLogin,
  'minio/restore-prepare.sh': (call) => change(call, ['copy minio compared with the present buckets']),
  'minio/restore-upload.sh': upload,
};
