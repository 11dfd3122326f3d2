import * as z from 'zod';
import { RefusedError } from '../../core/errors.ts';
import type { CloudChange, CloudPreview } from '../../hetzner/index.ts';
import { getPlace, isLifeCycle, CloudWork } from '../../modules/contract/cloud.ts';
import { LocalStepBase } from '../../modules/contract/plan.ts';
import { portsIn } from '../../modules/contract/services.ts';
import type { Change } from '../run/events.ts';
import { nameHost, toProblem } from '../run/preview.ts';
import { findHostState, hasSameLocks, type HostState, type RunState } from '../run/state.ts';
import { isRedisFailure } from '../store/redis.ts';
import { performPowerOff, previewPowerOff } from '../steps/power-off.ts';
import { performPower, previewPower } from '../steps/power.ts';
import {
  requireProject,
  type WorkerContext,
  type Found,
  type ReadJob,
  type RunJob,
  type LocalKind,
} from '../steps/worker-context.ts';

const HetznerStep = LocalStepBase.extend({
  kind: z.literal('hetzner'),
  work: z.array(CloudWork),
  /** How long a load balancer may go without progress towards its desired state. */
  timeoutSeconds: z.number().int().positive(),
});
export type HetznerStep = z.infer<typeof HetznerStep>;

declare module '../../modules/contract/plan.ts' {
  interface StepsByKind {
    hetzner: HetznerStep;
  }
}

function findWork(step: HetznerStep, place: string): CloudWork {
  const work = step.work.find((candidate) => getPlace(candidate) === place);
  if (work === undefined) throw new Error(`Step ${step.id} has no work for ${place}`);
  return work;
}

const toChange = (step: HetznerStep, host: string, change: CloudChange): Change => ({ host, step: step.id, ...change });

/** True if the work is skipped. Without a Hetzner project, DNS records and load balancers are managed elsewhere. */
const isManagedElsewhere = ({ hetzner }: WorkerContext, work: CloudWork): boolean =>
  (work.do === 'records' || isLifeCycle(work)) && hetzner === undefined;

async function previewWork(
  context: WorkerContext,
  work: CloudWork,
  checkpoint: HostState['checkpoint'],
  signal: AbortSignal,
): Promise<CloudPreview> {
  if (work.do === 'power') return previewPower(context, work, checkpoint, signal);
  if (work.do === 'fence') return previewPowerOff(context, work, signal);
  if (isManagedElsewhere(context, work)) return { changes: [], notes: [], obstacles: [] };
  return requireProject(context).preview(work, signal);
}

async function preview({ context, state, signal }: ReadJob, step: HetznerStep, host: string): Promise<Found> {
  try {
    const checkpoint = findHostState(state, step.id, host)?.checkpoint;
    const { changes, notes, obstacles } = await previewWork(context, findWork(step, host), checkpoint, signal);
    return {
      changes: changes.map((change) => toChange(step, host, change)),
      diffs: notes.length === 0 ? [] : [{ host, target: host, text: notes.join('\n') }],
      problems: obstacles.map(({ reason, fix }) => ({ host, step: step.id, reason: nameHost(host, reason), fix })),
    };
  } catch (error) {
    // A single reboot can go ahead without its load balancer.
    if (isRedisFailure(error) || !step.work.some(isLifeCycle)) throw error;
    return { leftOut: toProblem(step.id, host, error) };
  }
}

/** Previews the return of a host that an earlier run has taken out. Only the targets of a managed load balancer are known. */
async function previewLeftOver(job: ReadJob, step: HetznerStep, host: string): Promise<Found> {
  if ((await job.inspector.readManagement(step.onlyFor ?? '')) === 'unmanaged') return {};
  const work = step.work.map((one) => (one.do === 'rejoin' ? { ...one, do: 'restore' as const } : one));
  return preview(job, { ...step, work }, host);
}

/** True if exactly this change was approved. In a run that needs no approval, the preview must have shown the change. */
function wasShown(state: RunState, change: Change): boolean {
  const shown = state.approval?.changes ?? state.preview?.changes ?? [];
  const { host, kind, target, detail } = change;
  return shown.some(
    (seen) => seen.host === host && seen.kind === kind && seen.target === target && seen.detail === detail,
  );
}

/** Throws RefusedError if the run has lost its locks. Unlike our hosts, Hetzner can't check fencing numbers. */
function requireLocks(host: string, current: RunState, earlier: RunState): void {
  if (hasSameLocks(current, earlier) && current.status !== 'ended') return;
  throw new RefusedError(`${host} was not changed: the run has lost its lock.`, {
    code: 'KEYBUZZ_FENCED',
    fix: 'Type `lock` to see who has it now.',
  });
}

/**
 * Returns the listen ports on which a target was healthy when this run took it out of its load balancer. Returns no port if
 * an earlier run took the target out, or if the work is not about a target.
 */
function readHealthyPorts(state: RunState, work: CloudWork): number[] {
  if (!('target' in work)) return [];
  const place = getPlace(work);
  const isForSameTarget = (other: CloudWork) =>
    'target' in other && other.target === work.target && getPlace(other) === place;
  return state.plan.steps
    .filter((step) => step.kind === 'hetzner' && step.work.some(isForSameTarget))
    .flatMap(({ id }) => portsIn(findHostState(state, id, place)?.checkpoint?.healthyPorts));
}

async function perform(
  { context, state, log, signal }: RunJob & { state: RunState },
  step: HetznerStep,
  host: string,
): Promise<CloudChange[]> {
  const isApproved = async (change: CloudChange) => {
    const now = await log.refresh();
    requireLocks(host, now, state);
    // Leaving and rejoining a load balancer follow from the host's approved reboot, and can change nothing else.
    return step.work.some(isLifeCycle) || wasShown(now, toChange(step, host, change));
  };
  const saveCheckpoint = async (checkpoint: Record<string, string>, change?: CloudChange) => {
    const after = await log.append((now) => {
      const found = findHostState(now, step.id, host);
      if (found?.status !== 'running' || found.checkpoint !== undefined) return undefined;
      if (change !== undefined && !wasShown(now, toChange(step, host, change))) return undefined;
      return { type: 'host.noted', step: step.id, host, attempt: found.attempt, note: checkpoint };
    });
    return findHostState(after, step.id, host)?.checkpoint;
  };
  const preconditions = { isApproved, timeoutMs: step.timeoutSeconds * 1000 };
  const work = findWork(step, host);
  if (work.do === 'fence') return performPowerOff(context, work, preconditions, signal);
  if (work.do === 'power') {
    const checkpoint = findHostState(state, step.id, host)?.checkpoint;
    return performPower(context, work, { ...preconditions, checkpoint, saveCheckpoint }, signal);
  }
  if (isManagedElsewhere(context, work)) return [];
  const saveHealthyPorts = async (ports: readonly number[]) => {
    await saveCheckpoint({ healthyPorts: ports.join() });
  };
  const healthyBefore = readHealthyPorts(state, work);
  return requireProject(context).apply(work, { ...preconditions, saveHealthyPorts, healthyBefore }, signal);
}

/**
 * Changes load balancers, DNS zones and servers through Hetzner's API. The step applies the difference between the desired and
 * the current state, but only as far as the approved preview has shown it.
 */
export const hetzner: LocalKind<HetznerStep> = {
  schema: HetznerStep,
  preview,
  previewLeftOver,
  apply: async (job, step, host) => (await perform(job, step, host)).map((one) => toChange(step, host, one)),
};
