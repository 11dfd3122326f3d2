import type { CheckResult } from '../../../src/modules/contract/checks.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import { findRemedy } from '../../../src/modules/contract/remedy.ts';
import { assessHealth } from '../../../src/presenters/run/health.ts';
import { until } from '../host/process.ts';
import type { Movable } from '../operator.ts';

/** `degraded: <headline> [<offered command>]`, or `healthy: <warnings>`. */
function describeVerdict(module: Module, results: CheckResult[]): string {
  const { state, cause } = assessHealth(module, { results, unreachable: [] });
  const warnings = results.filter(({ answer }) => answer === 'warn').map(({ text }) => text);
  const { command: offered } = findRemedy(module, results);
  return `${state}: ${cause || warnings.join('; ')}${offered === undefined ? '' : ` [${offered}]`}`;
}

/** Waits until the module's verdict matches, and prints each new one meanwhile. */
export async function untilVerdict(real: Movable, module: Module, expected: RegExp): Promise<void> {
  const seen = new Set<string>();
  const matches = async () => {
    const verdict = describeVerdict(module, await real.ask(module));
    if (!seen.has(verdict)) process.stdout.write(`${module.title} is ${verdict}\n`);
    seen.add(verdict);
    return expected.test(verdict) || undefined;
  };
  await until(`${module.title} to be ${expected.source}`, 120_000, matches, 1000);
}
