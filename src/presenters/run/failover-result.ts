import type { CheckResult } from '../../modules/contract/checks.ts';
import { mainSteps, measured, plannedSteps } from '../../jobs/run/results.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { formatDuration, listNames } from '../../core/text.ts';
import { paragraph, type Fact, type Message } from '../message/message.ts';
import { bold, say, type Text } from '../message/rich-text.ts';
import { chooseWords } from './words.ts';
import { describePassed, newestOfRun } from './results.ts';

/** What a module's write probe measures, and how people call it. */
const MEASURES: Readonly<Record<string, string>> = {
  outage: 'Write outage',
  'lost-writes': 'Lost writes',
  'two-primaries': 'Two primaries at once',
};

/** "1.1 s" of `1.08s`; a count as it is. */
export function formatValue({ check, answer, value }: CheckResult): string {
  if (answer === 'unknown') return 'Unknown';
  if (check === 'two-primaries' && answer === 'pass') return 'Never';
  return value.endsWith('s') ? formatDuration(Number.parseFloat(value) * 1000) : value;
}

/** "none lost" or "3 lost", by the check `lost-writes`. */
export function describeLosses(lost: CheckResult | undefined): string {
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

/** A line for test data that the write probe could not remove. */
export function describeLeftovers({ steps }: RunState): Text[] {
  const errors = steps.flatMap(({ hosts }) => hosts.flatMap(({ facts }) => facts.left ?? []));
  return errors.map((error) => [`Could not remove the test data: ${error}`]);
}

/**
 * The result of a failover or drill: the claim, then its proof by test writes. Undefined for runs that measured nothing.
 */
export function measuredResult(state: RunState): Message | undefined {
  const found = measured(mainSteps(state).map(({ progress }) => progress)).filter(({ check }) => check in MEASURES);
  const outage = found.find(({ check }) => check === 'outage');
  if (outage === undefined) return undefined;
  const results = newestOfRun(state);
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
      ...paragraph(...describeLeftovers(state)),
      ...(endpoints.length === 0
        ? []
        : [{ kind: 'note', text: [`Measured with test writes through ${listNames(endpoints)}`] } as const]),
    ],
  };
}
