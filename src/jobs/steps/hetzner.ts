import { RefusedError } from '../../core/errors.ts';
import type { CloudChange, CloudPreview } from '../../hetzner/index.ts';
import { getPlace, isLifeCycle, type CloudWork } from '../../modules/contract/cloud.ts';
import type { HetznerStep } from '../../modules/contract/plan.ts';
import { portsIn } from '../../modules/contract/services.ts';
import type { Change } from '../run/events.ts';
import { nameHost, toProblem, type Preview } from '../run/preview.ts';
import { findHostState, hasSameLocks, type HostState, type RunState } from '../run/state.ts';
import { isRedisFailure } from '../store/redis.ts';
import { performFence, previewFence } from './fence.ts';
import { doLocally, type LocalTask } from './local-action.ts';
import { performPower, previewPower } from './power.ts';
import { requireProject, type WorkerContext } from './worker-context.ts';

function findWork(step: HetznerStep, place: string): CloudWork {
  const work = step.work.find((candidate) => getPlace(candidate) === place);
  if (work === undefined) throw new Error(`Step ${step.id} has no work for ${place}`);
  return work;
}

const toChange = (step: HetznerStep, host: string, change: CloudChange): Change => ({ host, step: step.id, ...change });

/** Without a Hetzner project, DNS records and load balancers are managed elsewhere. */
const isManagedElsewhere = ({ hetzner }: WorkerContext, work: CloudWork): boolean =>
  (work.do === 'records' || isLifeCycle(work)) && hetzner === undefined;

async function previewWork(
  context: WorkerContext,
  work: CloudWork,
  note: HostState['note'],
  signal: AbortSignal,
): Promise<CloudPreview> {
  if (work.do === 'power') return previewPower(context, work, note, signal);
  if (work.do === 'fence') return previewFence(context, work, signal);
  if (isManagedElsewhere(context, work)) return { changes: [], notes: [], obstacles: [] };
  return requireProject(context).preview(work, signal);
}

/**
 * Previews the work on one load balancer, zone or server; nothing is changed. Obstacles become problems. Throws when
 * the worker must stop, or Redis does not answer.
 */
export async function previewAtHetzner(
  context: WorkerContext,
  state: RunState,
  { step, host }: { step: HetznerStep; host: string },
  signal: AbortSignal,
): Promise<Preview> {
  try {
    const work = findWork(step, host);
    const { changes, notes, obstacles } = await previewWork(
      context,
      work,
      findHostState(state, step.id, host)?.note,
      signal,
    );
    return {
      changes: changes.map((change) => toChange(step, host, change)),
      diffs: notes.length === 0 ? [] : [{ host, target: host, text: notes.join('\n') }],
      problems: obstacles.map(({ reason, fix }) => ({ host, step: step.id, reason: nameHost(host, reason), fix })),
      isUnreachable: false,
    };
  } catch (error) {
    signal.throwIfAborted();
    if (isRedisFailure(error)) throw error;
    const problem = toProblem(step.id, host, error);
    const outcome = step.work.some(isLifeCycle) ? { problems: [], leftOut: problem } : { problems: [problem] };
    return { changes: [], diffs: [], ...outcome, isUnreachable: true };
  }
}

/** True when exactly this change was approved or, if no approval is needed, shown in the preview. */
function wasShown(state: RunState, change: Change): boolean {
  const shown = state.approval?.changes ?? state.preview?.changes ?? [];
  const { host, kind, target, detail } = change;
  return shown.some(
    (seen) => seen.host === host && seen.kind === kind && seen.target === target && seen.detail === detail,
  );
}

/** Throws RefusedError when the run has lost its locks: unlike our hosts, Hetzner can't check fences. */
function requireLocks(host: string, current: RunState, earlier: RunState): void {
  if (hasSameLocks(current, earlier) && current.status !== 'ended') return;
  throw new RefusedError(`${host} was not changed: the run has lost its lock.`, {
    code: 'KEYBUZZ_FENCED',
    fix: 'Type `lock` to see who has it now.',
  });
}

/**
 * The listen ports on which a target was healthy when this run took it out of its load balancer. None if an earlier run
 * took it out, or if the work is not about a target.
 */
function readHealthyPorts(state: RunState, work: CloudWork): number[] {
  if (!('target' in work)) return [];
  const place = getPlace(work);
  const isForSameTarget = (other: CloudWork) =>
    'target' in other && other.target === work.target && getPlace(other) === place;
  return state.plan.steps
    .filter((step) => step.kind === 'hetzner' && step.work.some(isForSameTarget))
    .flatMap(({ id }) => portsIn(findHostState(state, id, place)?.note?.healthyPorts));
}

/** Starts or continues the work of a step on one load balancer, zone or server. Throws when the worker must stop. */
export async function workAtHetzner(
  context: WorkerContext,
  { step, ...task }: Omit<LocalTask, 'step'> & { step: HetznerStep },
): Promise<void> {
  const { log, host, signal } = task;
  await doLocally({ ...task, step: step.id }, async (state) => {
    const isApproved = async (change: CloudChange) => {
      const now = await log.refresh();
      requireLocks(host, now, state);
      // It follows from the host's reboot, and can't do anything else.
      return step.work.some(isLifeCycle) || wasShown(now, toChange(step, host, change));
    };
    const preconditions = { isApproved, timeoutMs: step.timeoutSeconds * 1000 };
    const work = findWork(step, host);
    const writeNote = async (note: Record<string, string>, change?: CloudChange) => {
      const after = await log.append((now) => {
        const found = findHostState(now, step.id, host);
        if (found?.status !== 'running' || found.note !== undefined) return undefined;
        if (change !== undefined && !wasShown(now, toChange(step, host, change))) return undefined;
        return { type: 'host.noted', step: step.id, host, attempt: found.attempt, note };
      });
      return findHostState(after, step.id, host)?.note;
    };
    const perform = async (): Promise<CloudChange[]> => {
      if (work.do === 'fence') return performFence(context, work, preconditions, signal);
      if (isManagedElsewhere(context, work)) return [];
      if (work.do !== 'power') {
        const noteHealthyPorts = async (ports: readonly number[]) => {
          await writeNote({ healthyPorts: ports.join() });
        };
        const healthyBefore = readHealthyPorts(state, work);
        return requireProject(context).apply(work, { ...preconditions, noteHealthyPorts, healthyBefore }, signal);
      }
      return performPower(
        context,
        work,
        { ...preconditions, note: findHostState(state, step.id, host)?.note, writeNote },
        signal,
      );
    };
    const changes = await perform();
    return changes.map((change) => toChange(step, host, change));
  });
}
