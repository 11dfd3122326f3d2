import { withScriptHashes } from '../../src/commands/planning/script-hashes.ts';
import type { Inventory } from '../../src/inventory/index.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import type { Plan, Step } from '../../src/modules/contract/plan.ts';
import { assembleScript } from '../../src/modules/index.ts';

/** The steps of a module's operation. Throws if it has no such operation. */
export function planSteps({ name, operations }: Module, command: string, inventory: Inventory): Step[] {
  const operation = operations[command];
  if (operation === undefined) throw new Error(`${name} has no operation ${command}.`);
  return operation(inventory);
}

/** The plan as a command would start it: with the hashes of our scripts. */
export function withRealHashes(plan: Plan): Plan {
  return withScriptHashes(plan, (script) => assembleScript(script).hash);
}
