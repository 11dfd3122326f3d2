import { isLifeCycle } from '../../modules/contract/cloud.ts';
import { isAlways, isMeasurement, type Step } from '../../modules/contract/plan.ts';
import { isBad, type NextAction } from './next-action.ts';
import { joinFixes, joinReasons } from './preview.ts';
import { findStep, isConclusive, isRollback, needsRollback } from './release.ts';
import { stepsOfMeasurement } from './results.ts';
import type { HostState, RunState, StepState } from './state.ts';

/** True while the host's work in this attempt has not begun. */
function isDue(host: HostState, attempt: number): boolean {
  return (
    host.status === 'pending' || (host.attempt < attempt && (host.status === 'failed' || host.status === 'unknown'))
  );
}

const getName = ({ host }: HostState) => host;

/** False for a host that the step leaves out, because the preview shows no change on it. */
function isSelected(state: RunState, step: Step, { host }: HostState): boolean {
  const isShown = () =>
    (state.preview?.changes ?? []).some((change) => change.step === step.id && change.host === host);
  if (isRollback(step)) return needsRollback(state, step);
  if (isMeasurement(step)) {
    const hosts = stepsOfMeasurement(state, step.measures).flatMap(({ progress }) => progress.hosts);
    // A measurement that has begun must be stopped.
    return isShown() || hosts.some(({ attempt }) => attempt > 0);
  }
  if (step.kind === 'hetzner' && step.work.some(isLifeCycle)) {
    // A host only rejoins the load balancers that it has begun to leave.
    return isShown() || state.steps.some(({ hosts }) => hosts.some((one) => one.host === host && one.attempt > 0));
  }
  const onlyChanged = step.kind === 'enroll' || (step.kind === 'script' && step.onlyChanged === true);
  return !onlyChanged || isShown();
}

const isForAnyHost = (step: Step): boolean => step.kind === 'script' && step.order === 'any';

/** The host to try now. The one of a release's rollout goes first if it has answered there, and last if it was lost. */
function nextOfAny(state: RunState, step: Step, { hosts }: StepState): HostState[] {
  const running = hosts.filter(({ status }) => status === 'running');
  if (running.length > 0 || hosts.some(isConclusive)) return running;
  const known = findStep(state, 'rollout')?.hosts.find(({ attempt }) => attempt > 0);
  const rank = ({ host }: HostState) => (host === known?.host ? (isConclusive(known) ? -1 : 1) : 0);
  const due = hosts.filter((host) => isSelected(state, step, host) && isDue(host, state.attempt));
  return due.sort((a, b) => rank(a) - rank(b)).slice(0, 1);
}

/** Which hosts of a script step to work on now; empty: the step is over. */
function nextHosts(state: RunState, step: Step, progress: StepState): { hosts: string[]; gate: boolean } {
  if (isForAnyHost(step)) return { hosts: nextOfAny(state, step, progress).map(getName), gate: false };
  const { attempt } = state;
  const running = progress.hosts.filter((host) => host.status === 'running').map(getName);
  const hasFailed = progress.hosts.some(
    (host) => host.attempt === attempt && (host.status === 'failed' || host.status === 'unknown'),
  );
  const due = hasFailed
    ? []
    : progress.hosts.filter((host) => isSelected(state, step, host) && isDue(host, attempt)).map(getName);
  const isFirst = progress.hosts.every((host) => host.status !== 'ok');
  const order = step.kind === 'script' ? step.order : 'together';
  const isOneAtATime = order === 'one-by-one' || (order === 'first-then-rest' && isFirst);
  if (isOneAtATime && running.length > 0) return { hosts: running, gate: false };
  const gate = !isFirst && running.length === 0 && step.kind === 'script' && step.gateSeconds > 0;
  return { hosts: [...running, ...(isOneAtATime ? due.slice(0, 1) : due)], gate: gate && due.length > 0 };
}

function finishStep(step: Step, progress: StepState): NextAction {
  const conclusive = isForAnyHost(step) ? progress.hosts.find(isConclusive) : undefined;
  const bad = (conclusive === undefined ? progress.hosts : [conclusive]).filter(isBad);
  const worst = bad.find((host) => host.status === 'unknown') ?? bad[0];
  const worstFirst = worst === undefined ? [] : [worst, ...bad.filter((host) => host !== worst)];
  return {
    do: 'append',
    body: {
      type: 'step.finished',
      step: progress.id,
      outcome: worst?.status === 'unknown' ? 'unknown' : worst === undefined ? 'ok' : 'failed',
      reason: joinReasons(worstFirst),
      fix: joinFixes(worstFirst),
    },
  };
}

/** The next action of a pending or running step. */
export function decideStep(state: RunState, step: Step, progress: StepState): NextAction {
  if (progress.status === 'pending') {
    return { do: 'append', body: { type: 'step.started', step: step.id, attempt: state.attempt } };
  }
  if (step.kind === 'checks') return { do: 'ask-checks', step: step.id };
  if (step.kind === 'failover-history') return { do: 'read-failover-history', step: step.id };
  if (step.kind === 'script' && step.gateSeconds > 0 && progress.baseline === undefined) {
    return { do: 'baseline', step: step.id };
  }
  const { hosts, gate } = nextHosts(state, step, progress);
  if (hosts.length === 0) return finishStep(step, progress);
  if (state.cancel !== undefined && !isAlways(step)) {
    const running = progress.hosts.filter((host) => host.status === 'running').map(getName);
    return { do: 'work', step: step.id, hosts: running, gate: false };
  }
  return { do: 'work', step: step.id, hosts, gate };
}
