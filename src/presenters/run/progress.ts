import { hasTouched, isFailedOrUnknown } from '../../jobs/run/next-action.ts';
import { listEarlyCleanUps, mainSteps } from '../../jobs/run/results.ts';
import type { HostState, RunState, StepState } from '../../jobs/run/state.ts';
import { isAlways, isChange, isRolling } from '../../modules/contract/plan.ts';
import { count, listNames } from '../../core/text.ts';
import { code, say, type Text } from '../message/rich-text.ts';

/** The status of a step, or of its work on a host. */
export const STATUS_WORDS = {
  pending: 'not started',
  running: 'running',
  ok: 'done',
  failed: 'failed',
  unknown: 'unknown',
} as const;

/** Where a host stands in a run, over all of its steps. */
export type HostProgress = 'done' | 'failed' | 'unknown' | 'running' | 'unfinished' | 'not started';

/** Returns the progress of each host that the run changes, in the order of the plan. Clean-up steps don't count. */
export function hostProgress(state: RunState): Map<string, HostProgress> {
  const steps = mainSteps(state).filter(({ step }) => isChange(step) && !isAlways(step));
  const byHost = new Map<string, HostState['status'][]>();
  for (const { progress } of steps) {
    // A step may leave out hosts that have nothing to change.
    const isOver = progress.status === 'ok';
    for (const { host, status } of progress.hosts) {
      byHost.set(host, [...(byHost.get(host) ?? []), isOver && status === 'pending' ? 'ok' : status]);
    }
  }
  return new Map([...byHost].map(([host, statuses]) => [host, summarizeProgress(statuses)]));
}

function summarizeProgress(statuses: readonly HostState['status'][]): HostProgress {
  for (const bad of ['unknown', 'failed', 'running'] as const) if (statuses.includes(bad)) return bad;
  if (statuses.every((status) => status === 'ok')) return 'done';
  return statuses.includes('ok') ? 'unfinished' : 'not started';
}

/**
 * Says how far each host is: "redis-01 is done. redis-03 was not started." It is empty if the run has changed nothing.
 */
export function whatIsDone(state: RunState): string {
  if (!hasTouched(state)) return '';
  const progress = [...hostProgress(state)];
  const hosts = (wanted: HostProgress) => progress.filter(([, one]) => one === wanted).map(([host]) => host);
  const are = (names: readonly string[], one: string, many: string) =>
    names.length === 0 ? [] : [`${listNames(names)} ${names.length === 1 ? one : many}.`];
  return [
    ...are(hosts('done'), 'is done', 'are done'),
    ...are(hosts('unfinished'), 'is unfinished', 'are unfinished'),
    ...are(hosts('not started'), 'was not started', 'were not started'),
  ].join(' ');
}

/** What a step is doing now: "2 of 3 hosts done, redis-03: starting Redis". Only running and failed hosts are named. */
export function stepDetail({ hosts }: StepState): string {
  if (hosts.length === 0) return '';
  const done = hosts.filter(({ status }) => status === 'ok').length;
  const named = hosts
    .filter((host) => isFailedOrUnknown(host) || host.progress !== undefined)
    .filter(({ status }) => status !== 'ok')
    .slice(0, 3)
    .map(({ host, status, progress }) => `${host}: ${status === 'running' ? (progress?.text ?? '') : status}`);
  return [`${done} of ${count(hosts.length, 'host')} done`, ...named].join(', ');
}

/** The progress text of a step that runs on only one of its hosts. */
export function runningDetail({ hosts }: StepState): string {
  return hosts.find(({ status }) => status === 'running')?.progress?.text ?? '';
}

/** How long a step has taken, in ms. It is NaN until the step has ended. */
export function stepMs({ startedAt = '', endedAt = '' }: StepState): number {
  return Date.parse(endedAt) - Date.parse(startedAt);
}

/** How long the run has worked, in ms. Time spent waiting for approval, locks or people doesn't count. */
export function workMs({ steps }: Pick<RunState, 'steps'>): number {
  return steps.map(stepMs).reduce((sum, ms) => (ms > 0 ? sum + ms : sum), 0);
}

/** A line for each clean-up step that ran early, because a step before it did not finish. */
export function cleanupLines(state: RunState): Text[] {
  return listEarlyCleanUps(state).map((step) => {
    const bad = step.hosts.find(isFailedOrUnknown);
    if (step.status === 'ok') return say`Clean-up done: ${step.title}`;
    if (bad === undefined && !isFailedOrUnknown(step)) return say`Cleaning up: ${step.title}`;
    return say`Clean-up failed: ${step.title}. ${bad?.reason ?? step.reason}`;
  });
}

/** Why a request for approval has expired: "nobody approved" or "1 of 2 approved". */
export function tooFewApprovals({ approval }: Pick<RunState, 'approval'>): string {
  const given = approval?.given.length ?? 0;
  return given === 0 ? 'nobody approved' : `${given} of ${approval?.needed} approved`;
}

/** Explains which work a cancel would stop, and which work would continue. */
export function describeCancel(state: RunState): string {
  if (isRolling(state.plan))
    return 'Running steps finish, and their hosts rejoin their clusters. No other host starts.';
  if (state.plan.app !== undefined) return 'A rollout that has begun continues, and is rolled back only if it fails.';
  const busy = [...hostProgress(state)].filter(([, progress]) => progress === 'running').map(([host]) => host);
  const cleanup = state.plan.steps.filter(isAlways).map(({ title }) => title);
  const idle = hasTouched(state) ? 'The changes so far stay.' : 'Nothing was started yet.';
  return [
    busy.length === 0
      ? idle
      : `${listNames(busy)} ${busy.length === 1 ? 'finishes its' : 'finish their'} current step.`,
    'Nothing new starts.',
    ...(cleanup.length === 0 || busy.length === 0 ? [] : [`Clean-up follows: ${cleanup.join(', ')}.`]),
  ].join(' ');
}

/** Tells people where a repair or restore has moved a node's old data. */
export function describeKeptData({ steps }: RunState): Text[] {
  const places = steps
    .flatMap(({ hosts }) => hosts)
    .flatMap(({ host, facts: { 'kept-data': path } }) =>
      path === undefined ? [] : [say`The old data of ${host} is in ${code(path)}.`],
    );
  return places.length === 0 ? [] : [...places, ['Delete it when you no longer need it.']];
}
