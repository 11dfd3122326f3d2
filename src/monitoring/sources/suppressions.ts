import { CommandError } from '../../core/errors.ts';
import { OWN_NAMESPACE } from '../../modules/contract/apps.ts';
import { type Module, hostsOfModule } from '../../modules/contract/module.ts';
import { type Plan, type Step, isRolling, listStages, stepsOfStage } from '../../modules/contract/plan.ts';
import type { SubjectState } from '../alerts/state.ts';
import { describeHolder, type Holder } from '../../jobs/locks/locks.ts';
import { isRequirement } from '../../jobs/run/next-action.ts';
import { listTurns } from '../../jobs/run/turns.ts';
import type { WorkerContext } from '../../jobs/steps/worker-context.ts';
import { openLog } from '../../jobs/store/run-log.ts';

/** Where people or runs are at work, so that failures are expected. */
export interface Suppressions {
  /** For each suppressed module, a sentence that says who works on it. */
  modules: ReadonlyMap<string, string>;
  /** The hosts of the suppressed modules. A run that reboots a host or restarts a service suppresses only that host. */
  hosts: ReadonlySet<string>;
  /** The suppressed hosts that an approved run turns off. */
  turnedOff: ReadonlySet<string>;
}

/** What one lock suppresses. */
interface Suppression {
  modules: Module[];
  hosts: string[];
  turnedOff: string[];
  why: string;
}

/**
 * Returns the modules that a person's lock suppresses. A lock that is named like a module suppresses only that module. Any other
 * lock suppresses all modules that take the lock.
 */
function findSuppressedModules(lock: string, modules: readonly Module[]): Module[] {
  const named = modules.filter(({ name }) => name === lock);
  return named.length > 0 ? named : modules.filter(({ locks }) => locks.includes(lock));
}

/**
 * Returns the plan that a run is carrying out. For a rolling run, it returns one plan for each host that has its turn. A paused
 * run has no such plan, although it keeps its locks. Neither has a run that has ended or lost its log, whose locks the sweep will
 * release.
 */
async function readRunningPlans(context: WorkerContext, run: string): Promise<Plan[]> {
  try {
    const state = await openLog(context.store, run).refresh();
    if (state.status === 'paused' || state.status === 'ended') return [];
    if (!isRolling(state.plan)) return [state.plan];
    return listTurns(state).flatMap(({ status, run: own }) => (status === 'running' ? [own.plan] : []));
  } catch (error) {
    if (error instanceof CommandError) return [];
    throw error;
  }
}

/** Other modules that the steps check before and after their work. Preflight checks are no work on a module. */
function checkedBy(steps: readonly Step[]): string[] {
  return steps.flatMap((step) => (step.kind === 'checks' && !isRequirement(step) ? (step.of ?? []) : []));
}

function suppressionOfPlan(context: WorkerContext, plan: Plan, lock: string): Omit<Suppression, 'why'> {
  // A run over several modules only suppresses the module whose stage holds this lock now.
  const held = listStages(plan).filter(({ locks }) => locks.includes(lock));
  const steps = held.flatMap((stage) => stepsOfStage(plan, stage));
  const names = new Set([...held.map(({ module }) => module), ...checkedBy(steps)]);
  const modules = context.modules.filter(({ name }) => names.has(name));
  // Only the checks of platform.yaml's apps fail during a good rollout.
  if (plan.app !== undefined)
    return { modules: plan.app.namespace === OWN_NAMESPACE ? modules : [], hosts: [], turnedOff: [] };
  const hosts =
    plan.host === undefined ? modules.flatMap((module) => hostsOfModule(module, context.inventory)) : [plan.host.name];
  return { modules, hosts, turnedOff: plan.host?.goesDown === true ? hosts : [] };
}

function listSuppressions(context: WorkerContext, holder: Holder, plans: readonly Plan[]): Suppression[] {
  const { lock, run, owner, reason } = holder;
  if (run === '') {
    const modules = findSuppressedModules(lock, context.modules);
    const hosts = modules.flatMap((module) => hostsOfModule(module, context.inventory));
    return [{ modules, hosts, turnedOff: [], why: `${owner} has locked ${lock} (${reason})` }];
  }
  return plans.map((plan) => ({
    ...suppressionOfPlan(context, plan, lock),
    why: `${describeHolder(holder)} is running`,
  }));
}

/** Returns what maintenance locks and running changes suppress. Each covers its own module, but not other modules with its lock. */
export async function readSuppressions(context: WorkerContext): Promise<Suppressions> {
  const holders = await context.locks.list();
  const found: Suppression[] = [];
  for (const run of new Set(holders.map((holder) => holder.run))) {
    const plans = run === '' ? [] : await readRunningPlans(context, run);
    found.push(...holders.flatMap((holder) => (holder.run === run ? listSuppressions(context, holder, plans) : [])));
  }
  return {
    modules: new Map(found.flatMap(({ modules, why }) => modules.map(({ name }) => [name, why] as const))),
    hosts: new Set(found.flatMap(({ hosts }) => hosts)),
    turnedOff: new Set(found.flatMap(({ turnedOff }) => turnedOff)),
  };
}

interface HostStates {
  unreachable: readonly string[];
  suppressions: Suppressions;
  /** State of the alerts about hosts. */
  hosts: SubjectState;
}

/**
 * Returns the unreachable hosts that excuse a module's failed checks. A suppressed host without an alert only excuses the modules
 * that are suppressed themselves, because otherwise nobody would be alerted at all. A host that an approved run turns off excuses
 * every module.
 */
export function listExcusedHosts(module: string, { unreachable, suppressions, hosts }: HostStates): string[] {
  if (suppressions.modules.has(module)) return [...unreachable];
  const isExcuse = (host: string) => !suppressions.hosts.has(host) || suppressions.turnedOff.has(host);
  return unreachable.filter((host) => isExcuse(host) || hosts.watches[host]?.isAlarming === true);
}
