import { count } from '../core/text.ts';
import type { HostState, StepState } from '../jobs/run/state.ts';
import { isPassing, type CheckStatus, type CheckResult, type CheckSpec } from '../modules/contract/checks.ts';
import type { Module, ServiceSummary } from '../modules/contract/module.ts';
import { findRemedy } from '../modules/contract/remedy.ts';
import { logActions } from './app-messages.ts';
import type { Action } from './message/actions.ts';
import { ANSWER_MARKS } from './run/checklist-message.ts';
import { assessHealth, listFindings, onlyLacksDeploy, type Health, type ModuleState } from './run/health.ts';
import { describePassed } from './run/results.ts';
import type { Fact, Message } from './message/message.ts';
import { bold, join, mark, plainText, quoted, say, type Text } from './message/rich-text.ts';
import { remedyActions } from './run/remedy-actions.ts';

type Shown = Pick<Module, 'name' | 'title' | 'isPlural' | 'checks' | 'service' | 'operations' | 'adoption'>;

/** Formats a check's value as a fact, such as "2 of 3 in sync". */
function factValue({ value, count: counted }: CheckResult, counts = ''): string {
  const text = counted === undefined ? value : `${counted.ok} of ${counted.of}`;
  return counts === '' ? text : `${text} ${counts}`;
}

function listFacts({ facts }: ServiceSummary, results: readonly CheckResult[]): Fact[] {
  return facts.flatMap(({ label, check, counts }) => {
    const found = results.find((one) => one.check === check);
    return found === undefined || found.value === '-' ? [] : [{ label, value: [factValue(found, counts)] }];
  });
}

/** Says what a module's state means for users, such as "Reads and writes work. If one more node fails, writes stop." */
export function consequence({ service }: Pick<Module, 'service'>, { state, isNodeDown }: Health): string {
  if (service === undefined) return '';
  if (state === 'down') return `${service.outage}.`;
  return state === 'degraded' && isNodeDown ? `${service.works}. ${service.atRisk}.` : '';
}

/**
 * Joins a verdict and its cause. If the cause begins with the verdict, as "Redis is down on redis-01" does, only the
 * cause is shown.
 */
export function withCause(verdict: string, cause: string): Text {
  if (cause.startsWith(verdict)) return [bold(cause)];
  return say`${bold(verdict)}${cause === '' ? '' : `: ${cause}`}`;
}

/** The title for a module's state, such as "Redis is degraded: Redis is not running on redis-01". */
export function stateTitle({ title, isPlural }: Pick<Module, 'title' | 'isPlural'>, { state, cause }: Health): Text {
  const are = isPlural === true ? 'are' : 'is';
  switch (state) {
    case 'healthy':
      return [bold(`${title} ${are} healthy`)];
    case 'not-deployed':
      return [bold(`${title} ${are} not deployed yet`)];
    case 'unknown':
      return say`${bold(`${title}: status unknown`)}${cause === '' ? '' : `, ${cause}`}`;
    default:
      return withCause(`${title} ${are} ${state}`, cause);
  }
}

function nextActions(module: Shown, state: ModuleState, { runId, checks, management }: StatusRun): Action[] {
  const { name: value, operations } = module;
  const adopt: Action[] =
    management === 'unmanaged' && 'adopt' in operations
      ? [{ id: 'retry', value: `adopt ${value}`, label: 'Plan adoption' }]
      : [];
  const remedies = remedyActions(module, checks, management === 'adopted');
  const fixes =
    management === 'unmanaged' ? adopt : remedies.map((action): Action => ({ ...action, style: 'primary' }));
  switch (state) {
    case 'healthy':
      return fixes;
    case 'not-deployed':
      return 'deploy' in operations
        ? [{ id: 'alert_deploy', value, label: 'Plan deploy', style: 'primary', typed: `Plan: keybuzz plan ${value}` }]
        : [];
    case 'unknown':
      return [{ id: 'status', value, label: 'Check again' }, ...adopt];
    default: {
      const all = count(checks.length, 'check');
      return [
        ...fixes,
        ...logActions(checks),
        { id: 'checks', value: runId, label: `Show ${all}`, typed: `All ${all}: keybuzz status ${value} --checks` },
      ];
    }
  }
}

/** What a `status` run has found. */
export interface StatusRun extends Pick<StepState, 'checks' | 'hosts' | 'isAbsent' | 'management'> {
  runId: string;
}

/**
 * The answer for hosts that KeyBuzz has never deployed. Such hosts can't have our settings, so they are not called
 * degraded.
 */
function unmanagedMessage(module: Shown, run: StatusRun): Message {
  const failed = run.checks.filter(({ answer }) => !isPassing(answer));
  return {
    mark: 'not-deployed',
    title: [bold(`${module.title} are not managed yet`)],
    parts: [{ kind: 'lines', lines: checkLines(module.checks, failed) }],
    actions: nextActions(module, 'not-deployed', run),
  };
}

const WARNINGS_SHOWN = 3;

/**
 * Lists the warnings that may soon become failures. Warnings about settings and upkeep can last for months, so only the
 * list of all checks and the digest show them.
 */
function warningLines({ checks }: Shown, results: readonly CheckResult[]): Text[] {
  const acute = checks.filter(({ isSetting, upkeep }) => !isSetting && !upkeep).map(({ id }) => id);
  return results
    .filter(({ check, answer }) => answer === 'warn' && acute.includes(check))
    .slice(0, WARNINGS_SHOWN)
    .map(({ text, fix }) => say`${mark(ANSWER_MARKS.warn)} ${quoted(fix === undefined ? text : `${text}. ${fix}`)}`);
}

/**
 * Lists the wrong settings behind a title such as "3 settings are unsafe". An adopted module also gets the manual
 * fixes. The list is empty if anything other than settings fails.
 */
function listMisconfigured({ checks }: Shown, { checks: results, management }: StatusRun): string[] {
  const failed = results.filter(({ answer }) => !isPassing(answer));
  const findSpec = ({ check }: CheckResult) => checks.find(({ id }) => id === check);
  const findFix = (result: CheckResult) =>
    management === 'adopted' && result.answer === 'fail' && result.fix === undefined
      ? findSpec(result)?.manualFix
      : undefined;
  if (!failed.every((result) => findSpec(result)?.isSetting ?? findFix(result) !== undefined)) return [];
  // A single wrong setting is already named in the title.
  return failed.flatMap((result) => [...(failed.length > 1 ? listFindings(result.text) : []), findFix(result) ?? '']);
}

/** True for a checked host that we can't log in to. */
export function isUnreachable({ status, fix }: HostState): boolean {
  return status === 'unknown' || fix !== '';
}

/** Derives a module's state from the results of one step. */
export function assessStatus(module: Shown, { checks, hosts, isAbsent }: Omit<StatusRun, 'runId'>): Health {
  if (isAbsent === true) return { state: 'not-deployed', cause: '', isNodeDown: false };
  return assessHealth(module, { results: checks, unreachable: hosts.filter(isUnreachable) });
}

/** The answer to `status redis`. */
export function statusMessage(module: Shown, run: StatusRun): Message {
  const { checks, hosts, isAbsent = false } = run;
  const unreachable = hosts.filter(isUnreachable);
  const health = assessStatus(module, run);
  const { state } = health;
  const isUnmanaged = run.management === 'unmanaged' && module.adoption === undefined;
  if (isUnmanaged && state === 'degraded' && onlyLacksDeploy(module, { results: checks, unreachable })) {
    return unmanagedMessage(module, run);
  }
  const facts = module.service === undefined || isAbsent ? [] : listFacts(module.service, checks);
  const actions = nextActions(module, state, run);
  const title = stateTitle(module, health);
  if (state === 'healthy') {
    // The label moves behind the count, so that the title says "2 of 2 replicas in sync".
    const summary = facts.slice(0, 2).map(({ label, value }): Text => {
      return [`${label.toLowerCase()} ${plainText(value)}`.replace(/^(.+) (\d+ of \d+) /, '$2 $1 ')];
    });
    return {
      mark: 'healthy',
      actions,
      lines: warningLines(module, checks),
      title: summary.length === 0 ? title : say`${title}: ${join(summary, ', ')}`,
    };
  }
  const refusal = unreachable.find(({ fix }) => fix !== '');
  const lines = [
    consequence(module, health),
    ...(state === 'unknown' || health.isNodeDown ? [] : listMisconfigured(module, run)),
    isAbsent ? '' : (findRemedy(module, checks).fix ?? ''),
    refusal === undefined ? '' : `${refusal.reason} ${refusal.fix}`,
  ];
  return {
    mark: state,
    title,
    actions,
    // A failure must not hide a warning, for example about a replication slot that the next failover would lose.
    lines: [...lines.filter((line) => line !== '').map(quoted), ...(isAbsent ? [] : warningLines(module, checks))],
    parts: facts.length === 0 || state === 'unknown' ? [] : [{ kind: 'facts', facts }],
  };
}

/**
 * Returns a line for each check, with failed checks first. If a check fails because a service is down, its line gives
 * no reason, because the message names that service elsewhere.
 */
export function checkLines(checks: readonly CheckSpec[], results: readonly CheckResult[]): Text[] {
  const order: readonly CheckStatus[] = ['fail', 'unknown', 'warn', 'pass'];
  const sorted = order.flatMap((answer) => results.filter((one) => one.answer === answer));
  return sorted.map(({ check, answer, text, stopped = [] }) => {
    const title = checks.find(({ id }) => id === check)?.title ?? check;
    return say`${mark(ANSWER_MARKS[answer])} ${title}${text === '' || stopped.length > 0 ? '' : `: ${text}`}`;
  });
}

/** Shows the result of every check of a module. */
export function checksMessage(module: Shown, results: readonly CheckResult[]): Message {
  const { title, checks } = module;
  const { cause, isNodeDown } = assessHealth(module, { results, unreachable: [] });
  return {
    title: say`${bold(title)}: ${describePassed(results)}`,
    lines: isNodeDown ? [[cause]] : [],
    parts: [{ kind: 'lines', lines: checkLines(checks, results) }],
  };
}
