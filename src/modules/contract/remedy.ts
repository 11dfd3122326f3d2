import { findCausal, type CheckResult, type CheckSpec, type NamedRepair } from './checks.ts';
import type { Module } from './module.ts';

/** What to do about failed checks. It is empty when KeyBuzz knows nothing that would help. */
export interface Remedy {
  /** A command whose plan addresses the cause, or `services <host>`, which leads to logs and restart. */
  command?: string;
  /** The kind of remedy that `command` carries out. */
  kind?: 'named-repair' | 'configuration' | 'service-restart';
  /** What a person has to do, in sentences. */
  fix?: string;
}

const hasAdvice = ({ fix, repair }: CheckResult): boolean => (fix ?? repair) !== undefined;

const formatRepair = (module: string, { target = '' }: NamedRepair): string => `repair ${module} ${target}`.trim();

const lacksHost = (results: readonly CheckResult[]): boolean => results.some(({ isPartial }) => isPartial);

/** Whether a deploy would make a failed check pass: it is no help against a hung service or a full disk. */
export function needsDeploy(checks: readonly CheckSpec[], results: readonly CheckResult[]): boolean {
  const failed = results.filter(({ answer }) => answer === 'fail');
  const causal = failed.filter(({ cause }) => cause !== undefined);
  if (causal.some(hasAdvice) || lacksHost(failed)) return false;
  const stopped = failed.flatMap((result) => result.stopped ?? []);
  if (stopped.length > 0) return stopped.every(({ isHung }) => !isHung);
  // Trouble among the nodes, such as a failover under way, also fails checks of what a deploy sets up.
  const isUnsettled = checks.some(
    ({ id, isBeyondDeploy, gates }) =>
      isBeyondDeploy && gates?.includes('restart') && failed.some(({ check }) => check === id),
  );
  const fixable = checks.filter(({ isCause, isBeyondDeploy }) => !isCause && !isBeyondDeploy).map(({ id }) => id);
  return (isUnsettled ? causal : failed).some((result) => fixable.includes(result.check) && !hasAdvice(result));
}

/** The remedy for the results of a module's checks. A warning's repair only counts while nothing fails. */
export function findRemedy(
  module: Pick<Module, 'name' | 'checks' | 'operations' | 'adoption' | 'isAdopted'>,
  results: readonly CheckResult[],
): Remedy {
  const { name, checks, operations, adoption, isAdopted } = module;
  const failed = results.filter(({ answer }) => answer === 'fail');
  const causal = [findCausal(failed) ?? [], failed.filter(({ cause }) => cause !== undefined)].flat();
  const { repair, fix } = [...causal, ...(failed.length > 0 ? failed : results)].find(hasAdvice) ?? {};
  const advice = fix === undefined ? {} : { fix };
  if (repair !== undefined) return { ...advice, kind: 'named-repair', command: formatRepair(name, repair) };

  // Beside an unreachable host, a service that doesn't respond may only be waiting for it.
  const stopped = failed
    .flatMap((result) => result.stopped ?? [])
    .filter(({ danger }) => danger === undefined)
    .find(({ isHung, hasLeft }) => !isHung || hasLeft === true || !lacksHost(failed));
  const helpsToDeploy = isAdopted
    ? (stopped ?? fix) === undefined &&
      !lacksHost(failed) &&
      failed.some(({ check }) => check === adoption?.repair?.check)
    : 'deploy' in operations && needsDeploy(checks, failed);
  if (helpsToDeploy) return { ...advice, kind: 'configuration', command: `deploy ${name}` };
  return stopped === undefined ? advice : { ...advice, kind: 'service-restart', command: `services ${stopped.host}` };
}

/** What to do about one result of a module that is about to be adopted, in sentences; empty if it did not fail, or nothing is known. */
export function adviseBeforeAdoption(
  module: Pick<Module, 'name' | 'checks' | 'adoption'>,
  result: CheckResult,
): string {
  if (result.answer !== 'fail') return '';
  const repair = module.adoption?.repair;
  if (repair?.check === result.check) return `After adopting, type \`deploy ${module.name}\` to ${repair.purpose}.`;
  if (result.repair !== undefined) return `After adopting, type \`${formatRepair(module.name, result.repair)}\`.`;
  return result.fix ?? module.checks.find(({ id }) => id === result.check)?.manualFix ?? '';
}

/** What to do before a command that these results have stopped, if they name a repair or a fix. */
export function adviseOn(module: Module, results: readonly CheckResult[]): string | undefined {
  const { kind, command, fix } = findRemedy(module, results);
  return kind === 'named-repair' ? `Type \`${command}\` first.` : fix;
}
