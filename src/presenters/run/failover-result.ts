import { isPassing, type CheckResult } from '../../modules/contract/checks.ts';
import { mainSteps, measured, plannedSteps } from '../../jobs/run/results.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { listNames } from '../../core/text.ts';
import { paragraph, smallPrint, type Fact, type Message, type Part } from '../message/message.ts';
import { bold, say, type Text } from '../message/rich-text.ts';
import type { Report, RunView } from './view.ts';
import { doneMessage } from './messages.ts';
import { describeLeftovers, describeLosses, formatValue } from './restart-result.ts';
import { describePassed, newestOfRun, worstOfRun } from './results.ts';

/** The labels of the write probe's measurements, by check ID. */
const MEASURES: Readonly<Record<string, string>> = {
  outage: 'Write outage',
  'lost-writes': 'Lost writes',
  'two-primaries': 'Two primaries at once',
};

/** The longest acceptable outage in seconds. It is an input of the step that measures the outage. */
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

/** The entry points through which the write probe has sent its test writes. */
function listEndpoints({ steps }: RunState): string[] {
  const facts = steps.flatMap(({ hosts }) => hosts.flatMap((host) => Object.keys(host.facts)));
  const names = facts.filter((fact) => fact.startsWith('outage-') && fact !== 'outage-seconds');
  return [...new Set(names)].map((fact) => fact.slice('outage-'.length));
}

/** The hosts between which the primary has moved. `from` is empty and `to` is undefined if they are unknown. */
interface Move {
  from: string;
  to: string | undefined;
}

/** Returns what a command's report says about the move of a primary. `short` is the beginning of the notification. */
type Claim = (move: Move) => { title: string; short: string; lines?: Text[] };

/**
 * The report of a successful run whose outage was measured. It states what the run has achieved, and shows the results
 * of the test writes as proof.
 */
function measuredReport(state: RunView, claim: Claim): Report | undefined {
  const found = measured(mainSteps(state).map(({ progress }) => progress)).filter(({ check }) => check in MEASURES);
  const outage = found.find(({ check }) => check === 'outage');
  if (outage === undefined || state.ending?.ending !== 'ok') return undefined;
  const results = newestOfRun(state);
  const facts = found.map((result) => toFact(state, result));
  if (results.length > 0) {
    facts.push({ label: 'Health now', value: [describePassed(results)] });
  }
  const endpoints = listEndpoints(state);
  const parts: Part[] = [
    { kind: 'facts', facts },
    ...paragraph(...describeLeftovers(state)),
    ...(endpoints.length === 0 ? [] : [smallPrint([`Measured with test writes through ${listNames(endpoints)}`])]),
  ];
  const lost = found.find(({ check }) => check === 'lost-writes');
  const isSlow = outage.answer !== 'pass';
  const isClean = !isSlow && lost?.answer === 'pass';
  // A quick failover without losses may still leave the module unhealthy.
  if (isClean && !isPassing(worstOfRun(state))) {
    const summary = doneMessage(state);
    return { summary, result: { ...summary, parts } };
  }
  const to = results.find(({ check }) => check === 'one-primary')?.value;
  const { title, short, ...details } = claim({ from: hostOfSwitch(state), to });
  const without = `${formatValue(outage)} without writes`;
  const summary: Message = {
    mark: isClean ? 'healthy' : 'degraded',
    title: isSlow ? say`${bold(`${state.words.done}, but slowly`)}: ${without}` : [bold(title)],
  };
  const notification = [`${short}: ${without}, ${describeLosses(lost)}`];
  return { summary, result: { ...summary, notification, ...details, parts } };
}

/** The report of a run that has moved the primary on purpose. */
export function failoverReport(state: RunView): Report | undefined {
  const { done } = state.words;
  return measuredReport(state, ({ from, to }) => ({
    title: from === '' || to === undefined ? done : `${done}: ${from} → ${to}`,
    short: to === undefined ? done : `${done} to ${to}`,
  }));
}

/** The report of a run that has killed a node and brought it back. */
export function drillReport(state: RunView): Report | undefined {
  return measuredReport(state, ({ from, to }) => ({
    title: `Drill passed: ${state.plan.module} survived the loss of ${from || 'a node'}`,
    short: state.words.done,
    ...(from !== '' && { lines: [[`${from} is back${to === undefined ? '' : ' as a replica'}`]] }),
  }));
}
