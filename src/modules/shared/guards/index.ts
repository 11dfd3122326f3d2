import { PreviewFacts } from '../../contract/facts.ts';
import type { Inspector, Module, ScriptPreview } from '../../contract/module.ts';
import { guardDeploy, guardReboot, guardStart } from './start.ts';
import { guardHandover, guardStop } from './stop.ts';

/**
 * The guard of a module that has nodes. Throws RefusedError if a script would start a node that must stay down, or stop a
 * node that its cluster needs. The module's checks only run if the script touches one of the module's nodes.
 */
export async function guardNodes(module: Module, preview: ScriptPreview, inspector: Inspector): Promise<void> {
  const { host } = preview;
  const { interrupts, starts, 'out-of-service': isOutOfService } = PreviewFacts.parse(preview.facts);
  if (isOutOfService && preview.module === module.name) await guardDeploy(module, inspector);
  if (starts !== undefined) await guardStart(module, { host, ports: starts }, inspector);
  if (interrupts !== undefined && preview.isReboot) await guardReboot(module, host, inspector);
  if (interrupts !== undefined) await guardStop(module, { host, ports: interrupts }, inspector);
  // A module's own failover has preflight checks for this, but a step in the plan of another module has none.
  if (preview.handsOver === module.name) await guardHandover(module, host, inspector);
}
