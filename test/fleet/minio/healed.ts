import { expect } from '@jest/globals';
import type { LiveDeployment } from '../deployment.ts';
import type { FailoverResult } from '../operator.ts';

/**
 * Expects that a move ended with a complete heal. A node that stops can cut off one upload of each of the two clients that
 * the witness has there. If that reached a single drive, MinIO discards it, and the heal counts it as gone.
 */
export async function expectHealed(real: Pick<LiveDeployment, 'events'>, { run }: FailoverResult): Promise<void> {
  const events = await real.events(run);
  const results = events.flatMap((event) => (event.type === 'host.finished' ? (event.checks ?? []) : []));
  expect(results.find(({ check }) => check === 'heal')?.text).toMatch(/objects are complete(?:$|, [12] gone:)/);
}
