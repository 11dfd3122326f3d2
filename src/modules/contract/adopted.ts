import { isPassing } from './checks.ts';
import type { Module, Operation } from './module.ts';
import type { ChecksStep, Step } from './plan.ts';

/** Whether `adopt` needs credentials of the running service. */
export function importsCredentials({ credentials }: Pick<Module, 'credentials'>): boolean {
  return credentials.some(({ importedFrom }) => importedFrom !== undefined);
}

/** The check that refuses to stop a node of an adopted module before its repair; none for other modules. */
export function requireRepair({ name, adoption, isAdopted }: Module): ChecksStep[] {
  if (isAdopted !== true || adoption?.repair === undefined) return [];
  const step = { id: `${name}-repaired`, title: `Check that ${name} can fail over`, must: [adoption.repair.check] };
  return [{ ...step, kind: 'checks', risk: 'none', of: name, deadlineSeconds: 0, isRequirement: true, isStrict: true }];
}

/** Our targets for the outage only hold with our settings. */
function withoutTimeLimit(step: Step): Step {
  const isFailover = step.kind === 'script' && step.onlyChanged === true;
  return isFailover ? { ...step, effect: 'Writes stop until another node takes over' } : step;
}

function adoptedOperations(module: Module): Module['operations'] {
  const { repair, canFailOver = false } = module.adoption ?? {};
  const pick = (commands: string[]) =>
    Object.entries(module.operations).filter(([command]) => commands.includes(command));
  const afterRepair =
    (operation: Operation): Operation =>
    (inventory) => [...requireRepair({ ...module, isAdopted: true }), ...operation(inventory).map(withoutTimeLimit)];
  const failovers = pick(['failover', 'drill']).map(
    ([command, operation]) => [command, afterRepair(operation)] as const,
  );
  return {
    ...Object.fromEntries(pick(['adopt', 'adopt --undo', 'repair'])),
    ...(canFailOver && Object.fromEntries([...pick(['validate', 'failover --emergency']), ...failovers])),
    ...(repair && { deploy: repair.operation }),
  };
}

/**
 * What a module is once it was adopted: it needs no other module, `deploy` is only its repair, and its settings, which
 * someone else chose, only warn.
 */
function asAdopted(module: Module): Module {
  const isHealth = (id: string) => module.checks.every((check) => check.id !== id || check.isSetting !== true);
  return {
    ...module,
    isAdopted: true,
    requires: [],
    operations: adoptedOperations(module),
    assess: (inventory, reports) =>
      module
        .assess(inventory, reports)
        .map((result) =>
          isPassing(result.answer) || isHealth(result.check) || result.isOutage
            ? result
            : { ...result, answer: 'warn', isTolerated: true },
        ),
  };
}

/** The modules, with those named in `adopted` as they behave after `adopt`. */
export function withAdopted(modules: readonly Module[], adopted: readonly string[]): Module[] {
  return modules.map((module) => (adopted.includes(module.name) ? asAdopted(module) : module));
}

/** What to type instead of a command that an adopted module refuses. */
export function whatWorksOn({ name, adoption }: Pick<Module, 'name' | 'adoption'>): string {
  const moves = adoption?.canFailOver === true ? '`validate`, `failover`, `drill`, ' : '';
  return `Type \`status ${name}\` to see what is wrong. You can also use ${moves}\`restart\` and \`logs\`.`;
}
