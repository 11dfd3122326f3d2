import PQueue from 'p-queue';
import { createRedact } from '../../../src/core/secret.ts';
import { runRead, type SshPool, type SshTarget } from '../../../src/ssh/index.ts';
import type { Job } from './job.ts';

/** As many as a worker checks at once: HOSTS_AT_ONCE of src/jobs/steps/worker-context.ts. */
const HOSTS_AT_ONCE = 52;

/** Longer than any answer here takes on a loaded machine. */
const TIMEOUT_SECONDS = 60;

/** Runs the script on all targets as the worker's checks do. Throws unless each result is ok. */
export async function readAll(pool: SshPool, targets: readonly SshTarget[], job: Job): Promise<void> {
  const queue = new PQueue({ concurrency: HOSTS_AT_ONCE });
  const request = {
    script: job.script,
    inputs: job.inputs,
    secrets: job.secrets,
    mode: 'read' as const,
    timeoutSeconds: TIMEOUT_SECONDS,
    redact: createRedact(job.secrets),
  };
  await Promise.all(
    targets.map((target) =>
      queue.add(async () => {
        const { outcome, reason, output } = await runRead(pool, target, request);
        if (outcome !== 'ok' || !output.includes(job.mark)) throw new Error(`${target.host}: ${outcome}: ${reason}`);
      }),
    ),
  );
}
