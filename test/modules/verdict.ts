import type { CheckResult } from '../../src/modules/contract/checks.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import { findRemedy } from '../../src/modules/contract/remedy.ts';
import { assessHealth } from '../../src/presenters/run/health.ts';

/** `degraded: <headline> [<offered command>]`, or `healthy: <warnings>`. */
export function describeVerdict(module: Module, results: CheckResult[]): string {
  const { state, cause } = assessHealth(module, { results, unreachable: [] });
  const warnings = results.filter(({ answer }) => answer === 'warn').map(({ text }) => text);
  const { command: offered } = findRemedy(module, results);
  return `${state}: ${cause || warnings.join('; ')}${offered === undefined ? '' : ` [${offered}]`}`;
}
