import { joinReasons } from '../../core/text.ts';
import { isAlways, isChange, isMeasurement, isRollback, isScript, type Step } from '../../modules/contract/plan.ts';
import { isConclusive } from './any-host.ts';
import { isFailedOrUnknown, type NextAction } from './next-action.ts';
import { joinFixes } from './preview.ts';
import { stepsOfMeasurement } from './results.ts';
import { needsRollback } from './rollback.ts';
import { findStep, type HostState, type RunState, type StepState } from './state.ts';

const getName = ({ host }: HostState) => host;
const isRunning = ({ status }: HostState) => status === 'running';
const hasBegun = ({ attempt }: HostState) => attempt > 0;
const getOrder = (step: Step) => (isScript(step) ? step.order : 'together');

/** False for a host on which the step has nothing to do. */
function isSelected(state: RunState, step: Step, { host }: HostState): boolean {
  if (isRollback(step)) return needsRollback(state, step.undoes);
  const isShown = () => state.preview?.changes.some((one) => one.step === step.id && one.host === host) === true;
  if (isMeasurement(step)) {
    // A measurement that has begun must be stopped.
    return isShown() || stepsOfMeasurement(state, step.measures).some(({ progress }) => progress.hosts.some(hasBegun));
  }
  if (!('onlyChanged' in step && step.onlyChanged === true) || isShown()) return true;
  if (isScript(step)) return false;
  // The worker finishes what it has begun, and cleans up wherever it has begun any step.
  const related = state.steps.filter(({ id }) => isAlways(step) || id === step.id);
  return related.some(({ hosts }) => hosts.some((one) => one.host === host && hasBegun(one)));
}

/** Returns the selected hosts whose work has not begun in this attempt. */
function listDue(state: RunState, step: Step, { hosts }: StepState): HostState[] {
  const isDue = (host: HostState) =>
    host.status === 'pending' || (host.attempt < state.attempt && isFailedOrUnknown(host));
  return hosts.filter((host) => isDue(host) && isSelected(state, step, host));
}

/**
 * Returns the host to try now for a step with the order `any`. A rollback first tries the host of the step that it undoes.
 * If that host was lost, the rollback tries it last.
 */
function nextOfAny(state: RunState, step: Step, progress: StepState): HostState[] {
  const running = progress.hosts.filter(isRunning);
  if (running.length > 0 || progress.hosts.some(isConclusive)) return running;
  const known = isRollback(step) ? findStep(state, step.undoes)?.hosts.find(hasBegun) : undefined;
  const rank = ({ host }: HostState) => (host === known?.host ? (isConclusive(known) ? -1 : 1) : 0);
  return listDue(state, step, progress)
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, 1);
}

/** Returns the hosts to work on now, and whether the step's gate must pass first. Without any host, the step is over. */
function nextHosts(state: RunState, step: Step, progress: StepState): { hosts: HostState[]; gate: boolean } {
  const order = getOrder(step);
  if (order === 'any') return { hosts: nextOfAny(state, step, progress), gate: false };
  const running = progress.hosts.filter(isRunning);
  const hasFailed = progress.hosts.some((host) => host.attempt === state.attempt && isFailedOrUnknown(host));
  const due = hasFailed ? [] : listDue(state, step, progress);
  const isFirst = progress.hosts.every((host) => host.status !== 'ok');
  const isOneAtATime = order === 'one-by-one' || (order === 'first-then-rest' && isFirst);
  if (isOneAtATime && running.length > 0) return { hosts: running, gate: false };
  const gate = !isFirst && running.length === 0 && isScript(step) && step.gateSeconds > 0;
  return { hosts: [...running, ...(isOneAtATime ? due.slice(0, 1) : due)], gate: gate && due.length > 0 };
}

/** True if the host's result is from an earlier attempt, and the step's new plan no longer includes the host. */
function isPlannedAway(state: RunState, step: Step, host: HostState): boolean {
  const isPlannedAgain = isScript(step) && step.isPlannedAgain === true;
  return isPlannedAgain && host.attempt < state.attempt && !isSelected(state, step, host);
}

function finishStep(state: RunState, step: Step, progress: StepState): NextAction {
  const hosts = progress.hosts.filter((host) => !isPlannedAway(state, step, host));
  const conclusive = getOrder(step) === 'any' ? hosts.find(isConclusive) : undefined;
  const bad = (conclusive === undefined ? hosts : [conclusive]).filter(isFailedOrUnknown);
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

/** Returns the next action of a step that is pending or running. */
export function decideStep(state: RunState, step: Step, progress: StepState): NextAction {
  if (progress.status === 'pending') {
    return { do: 'append', body: { type: 'step.started', step: step.id, attempt: state.attempt } };
  }
  if (!isScript(step) && !isChange(step)) return { do: 'run-checks', step: step.id };
  if (isScript(step) && step.gateSeconds > 0 && progress.baseline === undefined) {
    return { do: 'baseline', step: step.id };
  }
  const { hosts, gate } = nextHosts(state, step, progress);
  if (hosts.length === 0) return finishStep(state, step, progress);
  const isCancelled = state.cancel !== undefined && !isAlways(step);
  const allowed = isCancelled ? progress.hosts.filter(isRunning) : hosts;
  return { do: 'work', step: step.id, hosts: allowed.map(getName), gate: gate && !isCancelled };
}
