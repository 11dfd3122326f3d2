import type { Host } from '../../inventory/index.ts';
import type { Step } from './plan.ts';

/** When a source is backed up: a calendar event of systemd, and the interval in seconds. */
export const SCHEDULES = {
  hourly: { calendar: '*:00', seconds: 3600 },
  afterHourly: { calendar: '*:15', seconds: 3600 },
  // Not on the hour, when K3s takes its own snapshot and refuses another.
  sixHourly: { calendar: '0/6:05', seconds: 6 * 3600 },
  daily: { calendar: '00:30', seconds: 86_400 },
  weekly: { calendar: 'Sat 01:00', seconds: 7 * 86_400 },
};

/** Something that is backed up and restored as a whole: a cluster, which has its module's name, or a standalone host. */
export interface BackupSource {
  name: string;
  /** Selects the driver on the backup host: the kind `redis` has `redis_driver.py`. See backup/scripts/lib/jobs.py. */
  kind: string;
  hosts: readonly Host[];
  schedule: keyof typeof SCHEDULES;
  /** What carries its writes to the backup host between two backups. */
  stream?: 'WAL' | 'binlog';
  /**
   * The Debian packages that the driver needs on the backup host. If a package would start a server, name the server's
   * unit too, as in `etcd-server=etcd.service`. That unit is then not started.
   */
  packages?: readonly string[];
  /** In `deploy backup`: let the backup host read it. */
  access: Step[];
  /** In `restore`: fetch the checked copy, while the service still runs. If one fails, the run ends. */
  fetch: Step[];
  /** Then put it in place of the data. If one fails, the run is paused. None: only `--copy` works. */
  replace: Step[];
  /** Its restore overwrites nothing, so no backup is taken before it. */
  onlyAdds?: true;
}

/** The time limit of a step that moves all of a source's data. */
export const TRANSFER_SECONDS = 12 * 3600;
