import { setTimeout as delay } from 'node:timers/promises';
import * as z from 'zod';
import { select } from '../../inventory/index.ts';
import { ONE_PRIMARY, type CheckReport } from '../../modules/contract/checks.ts';
import { areCausedBy, notPassing, sentenceOfChecks } from '../../modules/contract/findings.ts';
import type { Module } from '../../modules/contract/module.ts';
import { ChecksStep } from '../../modules/contract/plan.ts';
import { runChecks, pollChecks } from '../steps/checks.ts';
import { getModule, type CheckKind, type ReadJob } from '../steps/worker-context.ts';

const CanSpareStep = ChecksStep.extend({
  kind: z.literal('can-spare'),
  of: z.string(),
  /** The host that has left the module, and is about to stop. */
  without: z.string(),
});
type CanSpareStep = z.infer<typeof CanSpareStep>;

declare module '../../modules/contract/plan.ts' {
  interface StepsByKind {
    'can-spare': CanSpareStep;
  }
}

/** How long a proxy may take to notice that a node has left, ms. With HAProxy's defaults it takes 6 s. */
const REROUTING_MS = 30_000;
const POLL_MS = 1_000;

function findLostPeer(host: string, { results, hosts }: CheckReport): string | undefined {
  const down = results.flatMap((result) => result.stopped ?? []).find((one) => one.host !== host);
  if (down !== undefined) return `${down.service} is down on ${down.host}.`;
  return hosts.find((one) => one.host !== host && one.outcome !== 'ok')?.reason;
}

/**
 * Runs the checks after a node has left. A proxy that still routes to that node seems to hang, so the checks are repeated until
 * the proxy has had time to notice.
 */
async function checkAfterRerouting({ context, signal }: ReadJob, module: Module): Promise<CheckReport> {
  const role = module.roles?.proxies;
  const proxies = role === undefined ? [] : select(context.inventory, role.hosts).map(({ name }) => name);
  const deadlineMs = performance.now() + REROUTING_MS;
  for (;;) {
    const report = await runChecks(context, { module }, signal);
    const stopped = report.results.flatMap((result) => result.stopped ?? []);
    const isRerouting = stopped.some(({ host, isHung }) => isHung && proxies.includes(host));
    if (!isRerouting || performance.now() > deadlineMs) return report;
    await delay(POLL_MS, undefined, { signal });
  }
}

/** Returns why the host must not stop after all, or undefined if it may stop. */
async function findObstacle(job: ReadJob, step: CanSpareStep): Promise<string | undefined> {
  const { must, without: host } = step;
  const module = getModule(job.context, step.of);
  const first = await checkAfterRerouting(job, module);
  const lost = findLostPeer(host, first);
  if (lost !== undefined || areCausedBy(first.results, host)) return lost;
  const isPassing = notPassing(first.results, must).length === 0;
  const { results } = isPassing ? first : await pollChecks(job.context, { ...step, module }, job.signal);
  if (results.some(({ check, value }) => check === ONE_PRIMARY && value === host)) {
    return `${host} has become the primary of ${module.title}.`;
  }
  return sentenceOfChecks(notPassing(results, must)) || undefined;
}

/** Checks right before a host stops that it is not the primary, and that the module's other hosts are up. */
export const canSpare: CheckKind<CanSpareStep> = {
  schema: CanSpareStep,

  async check(job, step) {
    const reason = await findObstacle(job, step);
    const fix = `${step.without} was not stopped. Type \`status ${step.of}\` to see what is wrong.`;
    return { failure: reason === undefined ? undefined : { outcome: 'failed', reason, fix } };
  },
};
