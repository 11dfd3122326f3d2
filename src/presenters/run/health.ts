import { count, listNames } from '../../core/text.ts';
import type { HostProblem } from '../../jobs/run/events.ts';
import { worstStatus, groupChecks } from '../../jobs/run/results.ts';
import {
  findCausal,
  findOutages,
  isPassing,
  type CheckResult,
  type CheckSpec,
  type StoppedService,
} from '../../modules/contract/checks.ts';
import type { Module } from '../../modules/contract/module.ts';

/** The states of a module, with the most urgent state first. */
export const STATES = ['down', 'degraded', 'unknown', 'healthy', 'not-deployed'] as const;
/**
 * A module is `down` if clients can't use it, and `degraded` if they can use it although a check fails. It is `unknown`
 * if there is no current result, and `not-deployed` if no host has it installed.
 */
export type ModuleState = (typeof STATES)[number];

export interface Health {
  state: ModuleState;
  /** What is wrong, in a few words without a full stop. It is empty if the module is healthy. */
  cause: string;
  /** True if a node of the cluster is down, so that one more failure may cause an outage. */
  isNodeDown: boolean;
}

/** What is known about a module. */
export interface Findings {
  results: readonly CheckResult[];
  /** Hosts that we can't log in to. */
  unreachable: readonly HostProblem[];
}

type Checked = Pick<Module, 'checks' | 'title'>;

/**
 * Says where a service has stopped, such as "Redis is down on redis-01 and redis-02". If several services have stopped,
 * it names the module's main service, or else the first.
 */
function stoppedSentence(title: string, stopped: readonly StoppedService[]): string {
  const named = stopped.some(({ service }) => service === title) ? title : stopped[0]?.service;
  const nodes = stopped.filter(({ service }) => service === named);
  const state = nodes.every(({ isHung }) => isHung) ? 'not responding' : 'down';
  return `${named} is ${state} on ${listNames([...new Set(nodes.map(({ host }) => host))])}`;
}

/**
 * Returns the first problem in a check's text. Checks separate their problems with semicolons, and put the worst first.
 */
export function firstProblem(text: string): string {
  return text.split('; ', 1).join('');
}

function silentHosts(unreachable: readonly HostProblem[]): string[] {
  return unreachable.filter(({ fix = '' }) => fix === '').map(({ host }) => host);
}

/** Picks the most likely cause of a module's bad results. A problem that explains other problems is preferred. */
function findCause({ checks, title }: Checked, { results, unreachable }: Findings): string {
  const causal = findCausal(results);
  // An outage with its own fix comes before unreachable hosts, because bringing a host back would not end the outage.
  if (causal?.isOutage && causal.fix !== undefined) return causal.cause ?? '';
  const silent = silentHosts(unreachable);
  if (silent.length > 0) return `${listNames(silent)} ${silent.length === 1 ? 'is' : 'are'} unreachable`;
  if (unreachable.length > 0) return `SSH login failed on ${listNames(unreachable.map(({ host }) => host))}`;
  if (causal?.cause !== undefined) return causal.cause;
  const findSpec = (result: CheckResult): CheckSpec | undefined => checks.find(({ id }) => id === result.check);
  const problems = results.filter(({ answer }) => answer === 'fail' || answer === 'unknown');
  // The settings of an adopted module may fail their checks for months. They must not hide a new problem.
  const acute = problems.filter((result) => findSpec(result)?.isSetting !== true);
  const causes = acute.length > 0 ? acute : problems;
  const failed = causes.filter(({ answer }) => answer === 'fail');
  if (acute.length === 0 && failed.length > 1) return `${failed.length} settings are unsafe`;
  const bad = failed.length > 0 ? failed : causes;
  const stopped = bad.flatMap((result) => result.stopped ?? []);
  if (stopped.length > 0) return stoppedSentence(title, stopped);
  const [first] = bad;
  const shortage = bad.find((result) => findSpec(result)?.isCause === true);
  if (shortage !== undefined) return firstProblem(shortage.text);
  if (first === undefined) return '';
  // If several checks fail for the same reason, that reason is the cause.
  const shared = groupChecks(bad).sort((a, b) => b.checks.length - a.checks.length)[0];
  if (shared !== undefined && shared.checks.length > 1) return shared.text;
  const outage = findOutages(checks, bad)[0];
  if (outage !== undefined) return outage.text;
  // A single finding is quoted. Several findings are summed up by the check's general description of its failure.
  return first.answer === 'fail' && firstProblem(first.text) !== first.text
    ? (findSpec(first)?.failure ?? first.text)
    : first.text;
}

/**
 * True if a deploy would fix every failed check. A deploy doesn't fix a full disk, or a host that we can't log in to.
 */
export function onlyLacksDeploy({ checks }: Checked, { results, unreachable }: Findings): boolean {
  const isAcute = ({ check, answer }: CheckResult) =>
    !isPassing(answer) && checks.some(({ id, isBeyondDeploy }) => id === check && isBeyondDeploy);
  return unreachable.length === 0 && !results.some(isAcute);
}

/**
 * Returns a bullet for each kind of finding in a check's text. If several hosts have the same finding, the bullet
 * quotes the first host and counts the others.
 */
export function listFindings(text: string): string[] {
  const findings = text.split('; ');
  const kinds = findings.map((finding) => finding.replace(/-\d+\b/, ''));
  return [...new Set(kinds)].map((kind) => {
    const more = kinds.filter((one) => one === kind).length - 1;
    return `• ${findings[kinds.indexOf(kind)] ?? ''}${more === 0 ? '' : ` (also on ${count(more, 'other host')})`}`;
  });
}

/** Derives a module's state and its cause from the results of its checks. */
export function assessHealth(module: Checked, findings: Findings): Health {
  const { results, unreachable } = findings;
  const outages = findOutages(module.checks, results);
  const isDown = outages.some(({ answer }) => answer === 'fail');
  const worst = outages.length > 0 ? 'unknown' : worstStatus(results.map(({ answer }) => answer));
  if (!isDown && (worst === 'pass' || worst === 'warn')) return { state: 'healthy', cause: '', isNodeDown: false };
  const isNodeDown = silentHosts(unreachable).length > 0 || results.some(({ stopped = [] }) => stopped.length > 0);
  const state = isDown ? 'down' : worst === 'fail' ? 'degraded' : 'unknown';
  return { state, cause: findCause(module, findings), isNodeDown };
}
