import type { CheckResult } from '../../modules/contract/checks.ts';
import { isMeasurement } from '../../modules/contract/plan.ts';
import { isBad } from '../../jobs/run/next-action.ts';
import { mainSteps, measured, plannedSteps, stepsOfMeasurement, type PlannedStep } from '../../jobs/run/results.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { formatDuration, listNames } from '../../core/text.ts';
import type { Fact, Message } from '../message/message.ts';
import { bold, say } from '../message/rich-text.ts';
import { chooseWords } from './words.ts';
import { describePassed, newestOfRun } from './results.ts';

/** What a module's write probe measures, and how people call it. */
const MEASURES: Readonly<Record<string, string>> = {
  outage: 'Write outage',
  'lost-writes': 'Lost writes',
  'two-primaries': 'Two primaries at once',
};

/** "1.1 s" of `1.08s`; a count as it is. */
function formatValue({ check, answer, value }: CheckResult): string {
  if (answer === 'unknown') return 'Unknown';
  if (check === 'two-primaries' && answer === 'pass') return 'Never';
  return value.endsWith('s') ? formatDuration(Number.parseFloat(value) * 1000) : value;
}

function describeLosses(lost: CheckResult | undefined): string {
  if (lost === undefined || lost.answer === 'unknown') return 'losses unknown';
  // The value only counts the writes that were replicated.
  if (lost.answer === 'warn') return 'some lost before they were replicated';
  return lost.answer === 'pass' ? 'none lost' : `${lost.value} lost`;
}

/** The longest acceptable outage in seconds, as the step that measured it was told. */
function findOutageTarget(state: RunState): string | undefined {
  const { step } =
    plannedSteps(state).find(({ progress }) =>
      progress.hosts.some(({ checks }) => checks.some(({ check }) => check === 'outage')),
    ) ?? {};
  const seconds = step?.kind === 'script' ? step.work[0]?.inputs.OUTAGE_SECONDS : undefined;
  return typeof seconds === 'string' ? seconds : undefined;
}

function toFact(state: RunState, result: CheckResult): Fact {
  const target = result.check === 'outage' && result.answer !== 'unknown' ? findOutageTarget(state) : undefined;
  const value = `${formatValue(result)}${target === undefined ? '' : ` (target ${target} s)`}`;
  return { label: MEASURES[result.check] ?? result.check, value: [value] };
}

/** The host whose primary was moved or killed, as the approved plan named it. */
function hostOfSwitch(state: RunState): string {
  const moved = plannedSteps(state).find(({ step }) => step.kind === 'script' && step.onlyChanged === true);
  return moved?.progress.hosts.find(({ changes }) => changes.length > 0)?.host ?? '';
}

/** Where the test writes went through, by the facts of the write probe. */
function listEndpoints({ steps }: RunState): string[] {
  const facts = steps.flatMap(({ hosts }) => hosts.flatMap((host) => Object.keys(host.facts)));
  const names = facts.filter((fact) => fact.startsWith('outage-') && fact !== 'outage-seconds');
  return [...new Set(names)].map((fact) => fact.slice('outage-'.length));
}

/** What the test writes around this step found, or why there were none; nothing if no node left in it. */
function describeOutage(state: RunState, { step, progress }: PlannedStep): string[] {
  const steps = stepsOfMeasurement(state, step.id).map((one) => one.progress);
  const module = step.kind === 'script' ? (step.of ?? state.plan.module) : state.plan.module;
  const find = (id: string) => measured([progress, ...steps]).find(({ check }) => check === id);
  const [outage, moved] = [find('outage'), find('switch')];
  if (outage !== undefined) {
    const isPartial = steps.every(({ hosts }) => hosts.every(({ attempt }) => attempt < state.attempt));
    const found = `longest pause ${formatValue(outage)}, ${describeLosses(find('lost-writes'))}`;
    return [
      ...(moved === undefined ? [] : ['Moved the primary first']),
      `Test writes to ${module}${isPartial ? ' until the run was paused' : ''}: ${found}`,
    ];
  }
  const problem = steps.find(isBad) ?? state.preview?.leftOut?.find((one) => steps.some(({ id }) => id === one.step));
  return [
    ...(moved === undefined ? [] : [`Moved the primary first: writes paused for up to ${formatValue(moved)}`]),
    ...(problem === undefined ? [] : [`The outage of ${module} was not measured. ${problem.reason}`]),
  ];
}

/** What is wrong with the test writes of a restart or reboot: "writes were lost". Undefined if nothing is. */
export function findWriteProblem(state: RunState): string | undefined {
  const results = plannedSteps(state).flatMap(({ step, progress }) => (isMeasurement(step) ? progress.checks : []));
  const bad = results.filter(({ answer }) => answer !== 'pass');
  const has = (id: string) => bad.some(({ check, answer }) => check === id && answer !== 'unknown');
  if (has('lost-writes')) return 'writes were lost';
  if (has('two-primaries')) return 'there were two primaries at once';
  if (has('outage')) return 'writes paused for too long';
  return bad.length === 0 ? undefined : 'writes may have been lost';
}

/** What a restart or reboot cost the applications; nothing if it stopped no node. */
export function describeOutages(state: RunState): Pick<Message, 'lines'> {
  const lines = mainSteps(state).flatMap((planned) => describeOutage(state, planned));
  return lines.length === 0 ? {} : { lines: lines.map((line) => [line]) };
}

/**
 * The result of a failover or drill: the claim, then its proof by test writes. Undefined for runs that measured nothing.
 */
export function measuredResult(state: RunState): Message | undefined {
  const found = measured(mainSteps(state).map(({ progress }) => progress)).filter(({ check }) => check in MEASURES);
  const outage = found.find(({ check }) => check === 'outage');
  if (outage === undefined) return undefined;
  const { results } = newestOfRun(state);
  const facts = found.map((result) => toFact(state, result));
  if (results.length > 0) {
    facts.push({ label: 'Health now', value: [describePassed(results)] });
  }
  const { done } = chooseWords(state);
  const { module, verb } = state.plan;
  const lost = found.find(({ check }) => check === 'lost-writes');
  const primary = results.find(({ check }) => check === 'one-primary');
  const [from, to] = [hostOfSwitch(state), primary?.value];
  const endpoints = listEndpoints(state);
  const isDrill = verb === 'drill';
  const isSlow = outage.answer !== 'pass';
  const without = `${formatValue(outage)} without writes`;
  const passedTitle = isDrill
    ? `Drill passed: ${module} survived the loss of ${from || 'a node'}`
    : `${done}${from === '' || to === undefined ? '' : `: ${from} → ${to}`}`;
  return {
    mark: isSlow || lost?.answer !== 'pass' ? 'degraded' : 'healthy',
    title: isSlow ? say`${bold(`${done}, but slowly`)}: ${without}` : [bold(passedTitle)],
    notification: [`${done}${isDrill || to === undefined ? '' : ` to ${to}`}: ${without}, ${describeLosses(lost)}`],
    ...(isDrill && from !== '' ? { lines: [[`${from} is back${primary === undefined ? '' : ' as a replica'}`]] } : {}),
    parts: [
      { kind: 'facts', facts },
      ...(endpoints.length === 0
        ? []
        : [{ kind: 'note', text: [`Measured with test writes through ${listNames(endpoints)}`] } as const]),
    ],
  };
}
