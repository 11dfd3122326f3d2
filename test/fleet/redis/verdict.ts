import type { Module } from '../../../src/modules/contract/module.ts';
import { describeVerdict } from '../../modules/verdict.ts';
import type { LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';

/** Waits until the module's verdict matches, and prints each new one meanwhile. */
export async function untilVerdict(real: LiveDeployment, module: Module, expected: RegExp): Promise<void> {
  const seen = new Set<string>();
  const matches = async () => {
    // These hosts have no firewall, so this check always warns.
    const results = (await real.ask(module)).filter(({ check }) => check !== 'cluster-ports');
    const verdict = describeVerdict(module, results);
    if (!seen.has(verdict)) process.stdout.write(`${module.title} is ${verdict}\n`);
    seen.add(verdict);
    return expected.test(verdict) || undefined;
  };
  await until(`${module.title} to be ${expected.source}`, 120_000, matches, 1000);
}
