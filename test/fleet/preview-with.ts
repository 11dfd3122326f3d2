import { join } from 'node:path';
import { loadInventory, parsePlatform } from '../../src/inventory/index.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import { planSteps } from '../modules/operations.ts';
import type { Fleet } from './host/fleet.ts';
import { runScript, type Ran } from './run-script.ts';

/** Previews the first script of a deploy on its first host, as if platform.yaml had this text. */
export function previewWith(
  fleet: Fleet,
  module: Module,
  text: string,
  secrets: Record<string, string> = {},
): Promise<Ran> {
  const shipped = loadInventory(join(import.meta.dirname, '../../inventory/servers.tsv'));
  const inventory = { ...shipped, platform: parsePlatform(text, 'platform.yaml') };
  const step = planSteps(module, 'deploy', inventory).find((one) => one.kind === 'script');
  const inputs = step?.work[0]?.inputs;
  if (step === undefined || inputs === undefined) throw new Error(`The deploy of ${module.name} has no script.`);
  return runScript(fleet, { address: String(inputs.ADDRESS), script: step.script, inputs, secrets }, 'check');
}
