import type { RunState } from '../../../src/jobs/index.ts';
import { listTurns } from '../../../src/jobs/run/turns.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import type { LiveDeployment } from '../deployment.ts';
import { command } from '../operator.ts';
import { describeApplication, type WitnessedModule } from '../witness/application.ts';
import { witnessed } from '../witness/witness.ts';

export const BOOT_ID = 'cat /proc/sys/kernel/random/boot_id';

/** What a run has changed: `service redis-server.service restart`. */
export function listMade({ steps }: RunState): string[] {
  const changes = steps.flatMap(({ hosts }) => hosts.flatMap((host) => host.changes));
  return changes.map(({ kind, target, detail }) => `${kind} ${target} ${detail}`);
}

/** Runs an update or a rolling restart. Throws unless it ends well and misses no host. */
export async function roll(real: LiveDeployment, text: string): Promise<RunState> {
  const run = await command(real, text);
  const missed = listTurns(run).flatMap(({ host, problem }) => (problem ? `${host}: ${problem.reason}` : []));
  if (run.ending?.ending === 'ok' && missed.length === 0) return run;
  throw new Error([`${text}: ${describeOutcome(run)}`, ...missed].join('\n'));
}

/** The same while the witness writes: it may lose nothing, and pause no longer than the limit or than the run reports. */
export async function rollWitnessed(
  real: LiveDeployment,
  module: WitnessedModule,
  text: string,
  pauseSecondsMax = 10,
): Promise<RunState> {
  return witnessed(
    // Each turn of MinIO ends with a heal of all objects.
    { ...(await describeApplication(real, module)), ...(module === 'minio' && { writeEveryMs: 400 }) },
    () => roll(real, text),
    ({ steps }) => {
      const outages = steps.flatMap(({ hosts }) => hosts.map(({ facts }) => Number(facts['outage-seconds'] ?? 0)));
      // The witness tolerates one second more.
      return { outageSeconds: Math.min(pauseSecondsMax - 1, Math.max(...outages)) };
    },
  );
}
