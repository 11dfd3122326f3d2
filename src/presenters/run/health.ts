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

/** The most urgent first. */
export const STATES = ['down', 'degraded', 'unknown', 'healthy', 'not-deployed'] as const;
/**
 * `down`: clients can't use it. `degraded`: they can, but a check fails. `unknown`: there is no current answer.
 * `not-deployed`: no host has the service installed.
 */
export type ModuleState = (typeof STATES)[number];

export interface Health {
  state: ModuleState;
  /** What is wrong, in a few words without a full stop; empty when nothing is. */
  cause: string;
  /** Part of the cluster is down, so that one more failure may be too much. */
  isNodeDown: boolean;
}

/** What is known about a module. */
export interface Findings {
  results: readonly CheckResult[];
  /** Hosts that we can't log in to. */
  unreachable: readonly HostProblem[];
}

type Checked = Pick<Module, 'checks' | 'title'>;

/** "Redis is down on redis-01 and redis-02"; of several services the module's own, or else the first. */
function stoppedSentence(title: string, stopped: readonly StoppedService[]): string {
  const named = stopped.some(({ service }) => service === title) ? title : stopped[0]?.service;
  const nodes = stopped.filter(({ service }) => service === named);
  const state = nodes.every(({ isHung }) => isHung) ? 'not responding' : 'down';
  return `${named} is ${state} on ${listNames([...new Set(nodes.map(({ host }) => host))])}`;
}

/** Of "/ is 97% full (redis-02); /var is 96% full (redis-03)" only the worst problem. */
export function firstProblem(text: string): string {
  return text.split('; ', 1).join('');
}

function silentHosts(unreachable: readonly HostProblem[]): string[] {
  return unreachable.filter(({ fix = '' }) => fix === '').map(({ host }) => host);
}

/** The most likely cause of bad results: what explains others comes first. */
function findCause({ checks, title }: Checked, { results, unreachable }: Findings): string {
  const causal = findCausal(results);
  // Bringing a host back would not end such an outage.
  if (causal?.isOutage && causal.fix !== undefined) return causal.cause ?? '';
  const silent = silentHosts(unreachable);
  if (silent.length > 0) return `${listNames(silent)} ${silent.length === 1 ? 'is' : 'are'} unreachable`;
  if (unreachable.length > 0) return `SSH login failed on ${listNames(unreachable.map(({ host }) => host))}`;
  if (causal?.cause !== undefined) return causal.cause;
  const findSpec = (result: CheckResult): CheckSpec | undefined => checks.find(({ id }) => id === result.check);
  const problems = results.filter(({ answer }) => answer === 'fail' || answer === 'unknown');
  // The settings of an adopted module may always fail: they must not hide what is new.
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
  // One reason that several checks give is the cause of them all.
  const shared = groupChecks(bad).sort((a, b) => b.checks.length - a.checks.length)[0];
  if (shared !== undefined && shared.checks.length > 1) return shared.text;
  const outage = findOutages(checks, bad)[0];
  if (outage !== undefined) return outage.text;
  // A single finding names the culprit. Of several, the check's own words say what they have in common.
  return first.answer === 'fail' && firstProblem(first.text) !== first.text
    ? (findSpec(first)?.failure ?? first.text)
    : first.text;
}

/** Whether a deploy would correct all that fails: not so with a full disk, or a host that we can't log in to. */
export function onlyLacksDeploy({ checks }: Checked, { results, unreachable }: Findings): boolean {
  const isAcute = ({ check, answer }: CheckResult) =>
    !isPassing(answer) && checks.some(({ id, isBeyondDeploy }) => id === check && isBeyondDeploy);
  return unreachable.length === 0 && !results.some(isAcute);
}

/** A bullet for each kind of finding in a check's text. They come host by host: the first host's stands for the others. */
export function listFindings(text: string): string[] {
  const findings = text.split('; ');
  const kinds = findings.map((finding) => finding.replace(/-\d+\b/, ''));
  return [...new Set(kinds)].map((kind) => {
    const more = kinds.filter((one) => one === kind).length - 1;
    return `• ${findings[kinds.indexOf(kind)] ?? ''}${more === 0 ? '' : ` (also on ${count(more, 'other host')})`}`;
  });
}

/** A module's state by the results of its checks, and why. */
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
