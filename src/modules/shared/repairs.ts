import { usageError } from '../../core/errors.ts';
import type { Host } from '../../inventory/index.ts';
import type { CheckResult, NamedRepair } from '../contract/checks.ts';
import type { ChosenRepair, Refusal } from '../contract/module.ts';
import type { Choice } from '../contract/plan.ts';
import { MissingFact } from './findings.ts';
import type { Site } from './roles.ts';
import { healthyStep, type Task } from './steps.ts';

/** A way out of a fault that a deploy can't fix. A finding names it, and `repair <module> [<target>]` runs it. */
export interface Repair<R extends string, State> {
  name: string;
  /** What its target is; left out: it repairs the whole cluster. A slot is never chosen for the operator. */
  takes?: 'host' | 'slot';
  /** Its safety rule: why it must not run now. Tested in every preview until its first change step is done. */
  refuse: (state: State, target: string) => Refusal | undefined;
  /**
   * Chooses the hosts and inputs of the repair's steps. It is only called if `refuse` allows the repair, and the choice is final
   * once the first change step and any step with `isPlannedAgain` are done. By default, a repair that takes a host only runs on that host.
   */
  choose?: (state: State, target: string) => Choice;
  /**
   * A script only runs on the hosts for which it has shown a change in the plan. `hosts` are those that may be the target:
   * without a typed one all servers, of which the worker previews only the one that a check names.
   */
  tasks: (site: Site<R>, target: { hosts: readonly Host[]; slot: string }) => Task[];
}

const SETTLING_SECONDS = 60;

type Rule<State> = Pick<Repair<never, State>, 'name' | 'takes' | 'refuse' | 'choose'>;

const listServers = (site: object): readonly Host[] => (site as Partial<Site<'servers'>>).servers ?? [];

/** The repairs that fit what was typed after the module's name. */
function listFitting<One extends Pick<Rule<never>, 'takes'>>(
  repairs: readonly One[],
  site: object,
  target: string,
): One[] {
  if (target === '') return repairs.filter(({ takes }) => takes !== 'slot');
  const isServer = listServers(site).some(({ name }) => name === target);
  return repairs.filter(({ takes }) => (isServer ? takes === 'host' : takes === 'slot' && /^\w+$/.test(target)));
}

/** The tasks of all repairs that fit the typed target, of which the worker chooses one. Throws CommandError without any. */
export function listRepairTasks<R extends string, State>(
  module: string,
  repairs: readonly Repair<R, State>[],
  site: Site<R>,
  target: string,
): Task[] {
  const fitting = listFitting(repairs, site, target);
  if (fitting.length === 0) {
    throw usageError(
      `${module} has no repair for \`${target}\`.`,
      `Type \`repair ${module}\`: it finds what needs one.`,
    );
  }
  const hosts = listServers(site).filter(({ name }) => target === '' || name === target);
  const tasks = fitting.flatMap(({ name, tasks: list }) =>
    list(site, { hosts, slot: target }).map((task) =>
      'kind' in task ? task : { ...task, onlyChanged: true, repair: { name } },
    ),
  );
  return [...tasks, healthyStep(SETTLING_SECONDS)];
}

/** Why a repair must not run now. A fact that its rule needs but a host did not report is such a reason. */
function findRefusal<State>(
  repairs: readonly Rule<State>[],
  state: State,
  { name, target = '' }: NamedRepair,
): Refusal | undefined {
  try {
    return repairs.find((repair) => repair.name === name)?.refuse(state, target);
  } catch (error) {
    if (error instanceof MissingFact) return { reason: `${error.message}.`, fix: 'Fix that first, then try again.' };
    throw error;
  }
}

/** A result whose repair would be refused says why, instead of offering it. */
export function withSafeRepair<State>(repairs: readonly Rule<State>[], state: State, result: CheckResult): CheckResult {
  const { repair, ...rest } = result;
  const refusal = repair && findRefusal(repairs, state, repair);
  return refusal === undefined ? result : { ...rest, fix: `${refusal.reason} ${refusal.fix}` };
}

function makeChoice<State>(repairs: readonly Rule<State>[], state: State, { name, target = '' }: NamedRepair): Choice {
  const repair = repairs.find((one) => one.name === name);
  return repair?.choose?.(state, target) ?? (repair?.takes === 'host' ? { hosts: [target] } : {});
}

/**
 * See `Module.chooseRepair`. If several repairs fit, a repair that may run comes first. If none may run, the refusal is that of a
 * repair that a check names.
 */
export function chooseRepair<State>(
  repairs: readonly Rule<State>[],
  { site, state, results }: { site: object; state: State; results: readonly CheckResult[] },
  wanted: NamedRepair | string,
): ChosenRepair | undefined {
  const offered = results.flatMap(({ repair }) => repair ?? []);

  function listCandidates(target: string): NamedRepair[] {
    const names = listFitting(repairs, site, target).map(({ name }) => name);
    const named = offered.filter(({ name }) => names.includes(name));
    if (target === '') return named;
    return [...named.map(({ name }) => name), ...names].map((name) => ({ name, target }));
  }

  const tested = (typeof wanted === 'string' ? listCandidates(wanted) : [wanted]).map((repair): ChosenRepair => {
    const refusal = findRefusal(repairs, state, repair);
    return refusal === undefined ? { ...repair, choice: makeChoice(repairs, state, repair) } : { ...repair, refusal };
  });
  return tested.find(({ refusal }) => refusal === undefined) ?? tested[0];
}
