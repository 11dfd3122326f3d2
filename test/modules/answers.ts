import type { CheckResult, HostReport } from '../../src/modules/contract/checks.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import { CLUSTER_PORTS } from '../../src/modules/shared/cluster-ports.ts';

/** Changed facts of one host. */
export type Fault = [host: string, facts: Record<string, string>];

/** The answers with these faults in them; an empty value removes the fact. */
export function faultyAnswers(healthy: readonly HostReport[], faults: readonly Fault[]): HostReport[] {
  return healthy.map((answer) => {
    const changed = faults.filter(([host]) => host === answer.host).map(([, facts]) => facts);
    const facts = Object.entries(Object.fromEntries([answer.facts, ...changed].flatMap((one) => Object.entries(one))));
    return { ...answer, facts: Object.fromEntries(facts.filter(([, value]) => value !== '')) };
  });
}

/** The answers when these hosts are unreachable. */
export function silentReports(healthy: readonly HostReport[], hosts: readonly string[]): HostReport[] {
  return healthy.map((answer) =>
    hosts.includes(answer.host) ? { ...answer, outcome: 'unknown', facts: {}, reason: 'no answer in 20 s' } : answer,
  );
}

/** The IDs of the checks that a module defines itself. test/modules/shared/cluster-ports.test.ts tests the shared one. */
export function listOwnChecks({ checks }: Pick<Module, 'checks'>): string[] {
  return checks.map(({ id }) => id).filter((id) => id !== CLUSTER_PORTS.id);
}

/** The results of these checks. */
export function keepOwnResults(results: readonly CheckResult[]): CheckResult[] {
  return results.filter(({ check }) => check !== CLUSTER_PORTS.id);
}
