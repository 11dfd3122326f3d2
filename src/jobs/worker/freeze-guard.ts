import { isChange, isRolling, stageOfStep, stepsOfStage, isAlways } from '../../modules/contract/plan.ts';
import type { ChangeFreeze } from '../approvals/change-freeze.ts';
import type { EventBody } from '../run/events.ts';
import { end, hasTouched, pauseRun, type NextAction } from '../run/next-action.ts';
import type { RunState } from '../run/state.ts';
import type { WorkerContext } from '../steps/worker-context.ts';
import type { RunLog } from '../store/run-log.ts';

/**
 * Decides what a change freeze means for a run that is about to change something. A run that has changed nothing yet is
 * refused. One that has is paused where a cancel would stop it, or continues if the freeze is a window. A module with
 * clean-up steps is never paused halfway. Undefined: the run continues.
 */
function freezeDecision(state: RunState, stepId: string, changeFreeze: ChangeFreeze): NextAction | undefined {
  const { by, reason, fix } = changeFreeze;
  const step = state.plan.steps.find(({ id }) => id === stepId);
  if (state.breakGlass !== undefined || step === undefined || !isChange(step) || isAlways(step)) return undefined;
  if (!hasTouched(state)) return end(state, 'refused', reason, `${fix} Then start it again: \`${state.command}\`.`);
  // A rolling run asks before each turn.
  if (by === 'window' || isRolling(state.plan)) return undefined;
  const stage = stageOfStep(state.plan, stepId);
  const hasCleanUp = stage !== undefined && stepsOfStage(state.plan, stage).some(isAlways);
  if (hasCleanUp && hasTouched(state, stage)) return undefined;
  return pauseRun(state, reason, `${fix} Then type \`resume ${state.runId}\`.`, stage);
}

interface GuardContext {
  context: WorkerContext;
  log: RunLog;
}

async function carryOut({ context, log }: GuardContext, state: RunState, next: NextAction): Promise<void> {
  const append = (body: EventBody) => log.append((newest) => (newest.seq === state.seq ? body : undefined));
  if (next.do === 'append') await append(next.body);
  if (next.do !== 'release-locks') return;
  const waiting = await context.locks.release(state.runId, state.plan.locks, state.fences);
  await append({ type: 'locks.released' });
  for (const runId of waiting) await context.queues.enqueue(runId);
}

/**
 * Applies a change freeze before a run changes these hosts. Returns the hosts that may be worked on: without a freeze
 * all of them, otherwise those where work has already begun. Undefined: the run was refused or paused, so its next
 * action must be decided again.
 */
export async function guardChange(
  guard: GuardContext,
  state: RunState,
  { step, hosts }: { step: string; hosts: readonly string[] },
): Promise<readonly string[] | undefined> {
  const changeFreeze = await guard.context.changeFreeze();
  const next = changeFreeze === undefined ? undefined : freezeDecision(state, step, changeFreeze);
  if (next === undefined) return hosts;
  const progress = state.steps.find(({ id }) => id === step)?.hosts ?? [];
  const running = progress.filter(({ host, status }) => status === 'running' && hosts.includes(host));
  if (running.length > 0) return running.map(({ host }) => host);
  await carryOut(guard, state, next);
  return undefined;
}
