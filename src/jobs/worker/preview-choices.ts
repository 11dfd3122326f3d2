import { RefusedError } from '../../core/errors.ts';
import type { HostReport } from '../../modules/contract/checks.ts';
import type { Choices } from '../../modules/contract/facts.ts';
import { BOT_ITSELF, hostsOfStep, moduleOfStep, type Choice, type Step } from '../../modules/contract/plan.ts';
import type { Problem } from '../run/events.ts';
import { toProblem } from '../run/preview.ts';
import { runChecks } from '../steps/checks.ts';
import { getModule, type ReadJob } from '../steps/worker-context.ts';
import { isRedisFailure } from '../store/redis.ts';
import { chooseRepair } from './preview-repair.ts';

// The worker compares hosts and chooses. A script is told the choice, and only checks that the choice still holds.

type Made = Pick<Choices, 'repair' | 'chosen'>;

/** Lets the modules make the choices of these steps. Throws RefusedError if a module refuses. */
async function chooseForSteps({ context, state, installs, signal }: ReadJob, steps: readonly Step[]): Promise<Made> {
  const chosen = { ...state.preview?.chosen };
  // A module's status is collected once, so that all of its steps agree.
  const statuses = new Map<string, readonly HostReport[]>();
  for (const step of steps) {
    if (step.kind !== 'script' || step.choice === undefined) continue;
    const module = getModule(context, step.of ?? moduleOfStep(state.plan, step.id));
    const fallback = installs.includes(module.name) ? 'generated' : undefined;
    const reports = statuses.get(module.name) ?? (await runChecks(context, { module, fallback }, signal)).reports;
    statuses.set(module.name, reports);
    const choice = module.choose?.(context.inventory, reports, step.choice, hostsOfStep(step)) ?? {};
    if ('reason' in choice) throw new RefusedError(choice.reason, { code: 'KEYBUZZ_NO_CHOICE', fix: choice.fix });
    chosen[step.id] = choice;
  }
  return Object.keys(chosen).length === 0 ? {} : { chosen };
}

/** A plan has the steps of all repairs that may be needed. The steps of the repairs that are not chosen get no host. */
async function chooseForRepair(job: ReadJob): Promise<Made> {
  const { choice = {}, skippedStep, ...repair } = await chooseRepair(job);
  const chosen: Record<string, Choice> = {};
  for (const step of job.state.plan.steps) {
    if (step.kind !== 'script' || step.repair === undefined) continue;
    chosen[step.id] = step.repair.name === repair.name && step.id !== skippedStep ? choice : { hosts: [] };
  }
  return { repair, chosen };
}

/**
 * Makes the choices that these steps need before they can be previewed. If a choice is refused, the result has the refusal and
 * the choices of the previous preview. Throws when the worker must stop, or when our own Redis doesn't answer.
 */
export async function makeChoices(job: ReadJob, steps: readonly Step[]): Promise<Made & { refusals: Problem[] }> {
  const { plan, preview } = job.state;
  try {
    const made = await (plan.repairTarget === undefined ? chooseForSteps(job, steps) : chooseForRepair(job));
    return { ...made, refusals: [] };
  } catch (error) {
    job.signal.throwIfAborted();
    if (isRedisFailure(error)) throw error;
    const { repair, chosen } = preview ?? {};
    return { ...(repair && { repair }), ...(chosen && { chosen }), refusals: [toProblem('', BOT_ITSELF, error)] };
  }
}
