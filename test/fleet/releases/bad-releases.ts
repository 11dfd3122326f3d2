import { expect } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import { until } from '../host/process.ts';
import { IMAGE, type Shape } from './manifests.ts';
import type { Shop } from './shop.ts';

interface BadRelease {
  /** Also the name of its app. */
  name: string;
  tag: string;
  cause: RegExp;
  log?: string;
  /** Its pods get requests before they are known to be bad. */
  failsRequests?: true;
  shape?: Shape;
}

export const CRASH: BadRelease = {
  name: 'crash',
  tag: 'crash',
  cause: /Cause: crash-\S+ keeps crashing \(exit code 3\)/,
  log: 'no such table: users',
};

export const BAD_RELEASES: BadRelease[] = [
  CRASH,
  {
    name: 'late-crash',
    tag: 'late-crash',
    cause: /Cause: late-crash-\S+ stopped being ready \(exit code 1\)/,
    log: 'out of memory',
    failsRequests: true,
  },
  {
    name: 'never-ready',
    tag: 'never-ready',
    cause: /was not ready within 30 s \(Readiness probe failed: [^)]*404\)/,
    log: 'waiting for the database',
    shape: { spec: { progressDeadlineSeconds: 30 } },
  },
  { name: 'full-quota', tag: '1.1', cause: /Cause: [^*]*exceeded quota: few/ },
  {
    name: 'error-page',
    tag: 'error-page',
    cause: /error-page.shop.example.org\/ returns 500, and returned 200 before/,
    log: 'template not found',
    failsRequests: true,
  },
  { name: 'missing-image', tag: `1.9@sha256:${'0'.repeat(64)}`, cause: /could not pull \S+ \(not found\)/ },
];

/** Releases a bad version of an app that is installed. It must end with the old one running, and the cause in Slack. */
export async function expectRollback(
  shop: Shop,
  { name, tag, cause, log = '', failsRequests }: BadRelease,
): Promise<void> {
  if (name === 'full-quota') await shop.kubectl('-n shop create quota few --hard=pods=2');
  const { ending, shown, requests } = await shop.typeUnderLoad(name, `release shop/${name} ${tag}`);
  expect(shown).toContain('failed and was rolled back*: 1.0 is running');
  // After a mismatch, Jest prints the compared text. A whole Slack thread is too long for CI's log, so compare only the cause.
  expect(/Cause: .{0,500}/.exec(shown)?.[0]).toMatch(cause);
  expect(shown).toContain(log);
  expect(ending?.ending).toBe('failed');
  expect(await shop.readImage(name)).toBe(`${IMAGE}:1.0`);
  await shop.untilServing(name, '1.0');
  if (!failsRequests) expect(requests.failed).toEqual([]);
}

export async function expectMissingTag(shop: Shop, name: string): Promise<void> {
  const { ending, shown, requests } = await shop.typeUnderLoad(name, `release shop/${name} 1.9`);
  expect(shown).toContain(`${name} has no tag 1.9`);
  expect([ending?.ending, requests.failed, await shop.readImage(name)]).toEqual(['refused', [], `${IMAGE}:1.0`]);
}

/** Approves a release, and waits until the app's Deployment has the new image. */
export async function startRollout(shop: Shop, name: string, tag: string): Promise<RunState> {
  const run = await shop.decide('approver', await shop.run('operator', `release shop/${name} ${tag}`), 'approve');
  await untilImage(shop, name, `:${tag}@`);
  return run;
}

export async function untilImage(shop: Shop, name: string, part: string): Promise<void> {
  await until(
    `${name} has ${part}`,
    120_000,
    async () => (await shop.readImage(name)).includes(part) || undefined,
    300,
  );
}
