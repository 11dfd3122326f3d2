import type { LiveDeployment } from '../deployment.ts';
import { sh, STORE, VOLUME } from './backups.ts';

/** Before `deploy backup`: keeps the full hour from adding a backup in the middle of a test. */
export async function postponeTimer(real: LiveDeployment, source: string): Promise<void> {
  const file = `/etc/systemd/system/keybuzz-backup@${source}.timer.d/test.conf`;
  await sh(real, STORE, `echo '[Timer]\nOnCalendar=\nOnCalendar=2099-01-01' | install -Dm 644 /dev/stdin ${file}`);
}

/** Runs a timer's job without KeyBuzz, and returns its result as JSON. */
export const runJob = (real: LiveDeployment, job: string, source: string): Promise<string> =>
  sh(real, STORE, `systemctl start keybuzz-${job}@${source}; cat ${VOLUME}/sources/${source}/${job}.json`);
