import { formatDuration, listNames } from '../../core/text.ts';
import type { Change } from '../../jobs/run/events.ts';
import { hasTouched, isFailedOrUnknown } from '../../jobs/run/next-action.ts';
import { isUnreplicated } from '../../jobs/run/preview.ts';
import { mainSteps, measured, plannedSteps, stepsOfMeasurement, type PlannedStep } from '../../jobs/run/results.ts';
import { findHostState, type RunState, type StepState } from '../../jobs/run/state.ts';
import { listTurns } from '../../jobs/run/turns.ts';
import type { CheckResult } from '../../modules/contract/checks.ts';
import { isMeasurement, isRolling } from '../../modules/contract/plan.ts';
import { mark, say, type Text } from '../message/rich-text.ts';
import { groupBy } from './changes.ts';

/** Formats a measurement. The duration `1.08s` becomes "1.1 s", and a count stays as it is. */
export function formatValue({ check, answer, value }: CheckResult): string {
  if (answer === 'unknown') return 'Unknown';
  if (check === 'two-primaries' && answer === 'pass') return 'Never';
  return value.endsWith('s') ? formatDuration(Number.parseFloat(value) * 1000) : value;
}

/** Describes the result of the check `lost-writes`, such as "none lost" or "3 lost". */
export function describeLosses(lost: CheckResult | undefined): string {
  if (lost === undefined || lost.answer === 'unknown') return 'losses unknown';
  // The value only counts the writes that were replicated.
  if (lost.answer === 'warn') return 'some lost before they were replicated';
  return lost.answer === 'pass' ? 'none lost' : `${lost.value} lost`;
}

/** A line for test data that the write probe could not remove. */
export function describeLeftovers({ steps }: RunState): Text[] {
  const errors = steps.flatMap(({ hosts }) => hosts.flatMap(({ facts }) => facts.left ?? []));
  return errors.map((error) => [`Could not remove the test data: ${error}`]);
}

/** Explains why the steps of a measurement have no result. Undefined if no result was expected. */
function explainMissing({ preview }: RunState, steps: readonly StepState[]): string | undefined {
  const problem =
    steps.find(isFailedOrUnknown) ?? preview?.leftOut?.find(({ step }) => steps.some(({ id }) => id === step));
  const wasStopped = steps.at(-1)?.hosts.some(({ status }) => status === 'ok') === true;
  return problem?.reason ?? (wasStopped ? 'The test writes ended too early.' : undefined);
}

/** Reports what the test writes around a step found, or why none ran. It is empty if the step stopped no node. */
function describeOutage(state: RunState, { step, progress }: PlannedStep): string[] {
  if (step.kind !== 'script' || step.of === undefined) return [];
  const steps = stepsOfMeasurement(state, step.id).map((one) => one.progress);
  const find = (id: string) => measured([progress, ...steps]).find(({ check }) => check === id);
  const [outage, moved] = [find('outage'), find('switch')];
  if (outage !== undefined) {
    const isPartial = steps.every(({ hosts }) => hosts.every(({ attempt }) => attempt < state.attempt));
    const found = `longest pause ${formatValue(outage).toLowerCase()}, ${describeLosses(find('lost-writes'))}`;
    return [
      ...(moved === undefined ? [] : ['Moved the primary first']),
      `Test writes to ${step.of}${isPartial ? ' until the run was paused' : ''}: ${found}`,
    ];
  }
  const reason = explainMissing(state, steps);
  return [
    ...(moved === undefined ? [] : [`Moved the primary first: writes paused for up to ${formatValue(moved)}`]),
    ...(reason === undefined ? [] : [`The outage of ${step.of} was not measured. ${reason}`]),
  ];
}

/** Reports how long a restart or reboot paused writes, however the run ended. It is empty if no node was stopped. */
export function describeOutages(state: RunState): Text[] {
  if (!hasTouched(state)) return [];
  const lines = mainSteps(state).flatMap((planned) => describeOutage(state, planned));
  return [...lines.map((line) => [line]), ...describeLeftovers(state)];
}

/**
 * Reports the longest pause of writes for each module in a rolling run, and names the hosts whose outage was not
 * measured.
 */
export function describeLongestPauses(turns: readonly RunState[]): Text[] {
  const departures = turns.flatMap((run) =>
    mainSteps(run).flatMap(({ step, progress }) => {
      if (step.kind !== 'script' || step.of === undefined || progress.startedAt === undefined) return [];
      const steps = stepsOfMeasurement(run, step.id).map((one) => one.progress);
      const results = measured(steps);
      const missing = results.length === 0 ? explainMissing(run, steps) : undefined;
      return [{ module: step.of, host: run.plan.host?.name ?? '', results, missing }];
    }),
  );
  return [...groupBy(departures, ({ module }) => module)].flatMap(([module, own]): Text[] => {
    const find = (id: string) => own.flatMap(({ results }) => results.filter(({ check }) => check === id));
    const [longest] = find('outage').sort((a, b) => Number.parseFloat(b.value) - Number.parseFloat(a.value));
    const lost = find('lost-writes').filter(({ answer }) => answer !== 'pass');
    const losses = (lost.length === 0 ? [find('lost-writes')[0]] : lost).map(describeLosses).join(', ');
    const unmeasured = own.filter(({ missing }) => missing !== undefined);
    const hosts = listNames(unmeasured.map(({ host }) => host));
    return [
      ...(longest
        ? [[`Test writes to ${module}: longest pause ${formatValue(longest).toLowerCase()}, ${losses}`]]
        : []),
      ...(hosts ? [[`The outage of ${module} was not measured for ${hosts}. ${unmeasured[0]?.missing}`]] : []),
    ];
  });
}

/** Returns a line for each node that has left in this run and had objects that were not replicated. */
export function describeUnreplicated(state: RunState): Text[] {
  const changes = isRolling(state.plan)
    ? listTurns(state).flatMap((turn) => turn.changes)
    : (state.preview?.changes ?? []);
  const hasLeft = ({ step, host }: Change) => (findHostState(state, step, host)?.attempt ?? 0) > 0;
  return [...groupBy(changes.filter(isUnreplicated).filter(hasLeft), ({ host }) => host)].map(
    ([host, own]) =>
      say`${mark('degraded')} Not replicated from ${host}: ${listNames(own.map(({ target }) => target))}`,
  );
}

function listResults(state: RunState): CheckResult[] {
  return plannedSteps(state).flatMap(({ step, progress }) => (isMeasurement(step) ? progress.checks : []));
}

function hasFinding(state: RunState, id: string): boolean {
  return listResults(state).some(({ check, answer }) => check === id && (answer === 'warn' || answer === 'fail'));
}

/** True if a restart or reboot lost test writes. Unlike in a drill, writes that no replica had received count, too. */
export function hasLostWrites(state: RunState): boolean {
  return hasFinding(state, 'lost-writes');
}

/**
 * Names the problem that the test writes of a restart or reboot have found, such as "writes were lost". Returns
 * undefined if they have found none.
 */
export function findWriteProblem(state: RunState): string | undefined {
  if (hasLostWrites(state)) return 'writes were lost';
  if (hasFinding(state, 'two-primaries')) return 'there were two primaries at once';
  if (listResults(state).some(({ answer }) => answer === 'unknown')) return 'writes may have been lost';
  return hasFinding(state, 'outage') ? 'writes paused for too long' : undefined;
}
