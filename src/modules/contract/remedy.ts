import { findCausal, type CheckResult, type CheckSpec } from './checks.ts';
import type { Module } from './module.ts';

/** What to do about failed checks. Both are left out when KeyBuzz knows nothing that would help. */
export interface Remedy {
  /** A command whose plan addresses the cause, or `services <host>`, which leads to logs and restart. */
  command?: string;
  /** What a person has to do, in sentences. */
  fix?: string;
}

/** Whether a deploy would make a failed check pass: it is no help against a hung service or a full disk. */
export function needsDeploy(checks: readonly CheckSpec[], results: readonly CheckResult[]): boolean {
  const failed = results.filter(({ answer }) => answer === 'fail');
  const causal = findCausal(failed);
  if (causal?.fix !== undefined || causal?.repair !== undefined) return false;
  const stopped = failed.flatMap((result) => result.stopped ?? []);
  if (stopped.length > 0) return stopped.every(({ isHung }) => !isHung);
  const fixable = checks.filter(({ isCause, isBeyondDeploy }) => !isCause && !isBeyondDeploy).map(({ id }) => id);
  return failed.some(({ check, fix, repair }) => fixable.includes(check) && fix === undefined && repair === undefined);
}

/** The remedy for the results of a module's checks. A warning's repair only counts while nothing fails. */
export function findRemedy(
  module: Pick<Module, 'name' | 'checks' | 'operations' | 'adoption' | 'isAdopted'>,
  results: readonly CheckResult[],
): Remedy {
  const { name, checks, operations, adoption, isAdopted } = module;
  const failed = results.filter(({ answer }) => answer === 'fail');
  const causal = findCausal(failed);
  const relevant = [...(causal === undefined ? [] : [causal]), ...(failed.length > 0 ? failed : results)];
  const { repair, fix } = relevant.find((result) => (result.repair ?? result.fix) !== undefined) ?? {};
  const advice = fix === undefined ? {} : { fix };
  if (repair !== undefined) return { ...advice, command: `repair ${name} ${repair.target ?? ''}`.trim() };

  const [stopped] = failed.flatMap((result) => result.stopped ?? []);
  const helpsToDeploy = isAdopted
    ? stopped === undefined && failed.some(({ check }) => check === adoption?.repair?.check)
    : 'deploy' in operations && needsDeploy(checks, failed);
  if (helpsToDeploy) return { ...advice, command: `deploy ${name}` };
  return stopped === undefined ? advice : { ...advice, command: `services ${stopped.host}` };
}
