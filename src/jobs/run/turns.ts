import { isAlways, listStages, type Inputs, type ScriptStep, type Stage } from '../../modules/contract/plan.ts';
import type { Change, Problem } from './events.ts';
import { isFailedOrUnknown } from './next-action.ts';
import { mainSteps, plannedSteps, type PlannedStep } from './results.ts';
import type { RunState } from './state.ts';

/**
 * `failed`: people must look at the host. `unfinished`: it is back in its clusters, but its work failed or was cancelled.
 * `left-out`: nothing has changed on it.
 */
export type TurnStatus = 'waiting' | 'running' | 'done' | 'failed' | 'unfinished' | 'left-out' | 'up-to-date';

interface Progress {
  status: TurnStatus;
  /** The step to start or continue. */
  next?: PlannedStep | undefined;
  /** Why it failed, is unfinished or was left out. */
  problem?: Pick<Problem, 'reason' | 'fix'> | undefined;
}

/** A host's part of a rolling run. */
export interface Turn extends NonNullable<Stage['turn']>, Progress {
  /** Its changes: as planned, or as decided when it started. */
  changes: Change[];
  /** The run as if it had only this host. */
  run: RunState;
}

const isOpen = ({ progress }: PlannedStep) => progress.status === 'pending' || progress.status === 'running';

const isUnderWay = ({ progress }: PlannedStep) =>
  progress.status === 'running' && progress.hosts.some(({ attempt }) => attempt > 0);

/**
 * A turn has three parts: its work, the clean-up that brings the host back, and the proof that its clusters have recovered. A
 * failure or a cancel skips the rest of the work. After a failure, the proof waits until the run is resumed.
 */
function followSteps(run: RunState, isCancelled: boolean, isResumed: boolean): Progress {
  const steps = plannedSteps(run);
  const work = steps.slice(
    0,
    steps.findIndex(({ step }) => isAlways(step)),
  );
  const cleanUp = steps.filter(({ step }) => isAlways(step));
  const proof = steps.slice(work.length + cleanUp.length);
  const failures = mainSteps(run).filter(({ progress }) => isFailedOrUnknown(progress));
  const unseen = failures.filter((one) => !isResumed || !work.some(({ step }) => step === one.step));
  // Each further step would only wait for the host in vain.
  const isLost = failures.some(({ step, progress }) => isAlways(step) && progress.status === 'unknown');

  const next = [
    ...(isCancelled || failures.length > 0 ? work.filter(isUnderWay) : work),
    ...cleanUp.filter(({ step }) => !isLost || 'measures' in step),
    ...(unseen.length > 0 ? [] : proof),
  ].find(isOpen);
  const problem = (unseen[0] ?? failures[0])?.progress;
  const hasRecovered = proof.every(({ progress }) => progress.status === 'ok');
  if (!hasRecovered) return { status: next === undefined ? 'failed' : 'running', next, problem };
  return { status: failures.length > 0 || work.some(isOpen) ? 'unfinished' : 'done', problem };
}

function findProgress(state: RunState, { host, preparation, changes, run }: Omit<Turn, keyof Progress>): Progress {
  const decision = state.turns?.[host];
  const isCancelled = state.cancel !== undefined;
  if (decision?.is === 'started') return followSteps(run, isCancelled, decision.attempt < state.attempt);
  if (state.preview === undefined) return { status: 'waiting' };
  const refusal = decision?.is === 'left-out' ? decision : state.preview.leftOut?.find((one) => one.host === host);
  if (refusal !== undefined) return { status: 'left-out', problem: refusal };
  if (decision?.is === 'up-to-date' || changes.length === 0) return { status: 'up-to-date' };
  const early = plannedSteps(run).find(({ step }) => step.id === preparation);
  if (early === undefined) return { status: 'waiting' };
  if (isFailedOrUnknown(early.progress)) return { status: 'left-out', problem: early.progress };
  return { status: 'waiting', next: (isCancelled ? isUnderWay(early) : isOpen(early)) ? early : undefined };
}

/** A host's changes: as planned, or as decided when its turn started. */
function listChanges({ turns, preview }: RunState, host: string): Change[] {
  const decision = turns?.[host];
  return decision?.is === 'started' ? decision.changes : (preview?.changes ?? []).filter((one) => one.host === host);
}

/** Where each host of a rolling run stands, in the order of the plan; none for other runs. */
export function listTurns(state: RunState): Turn[] {
  const { plan, preview } = state;
  let end = 0;
  return listStages(plan).flatMap(({ turn, steps, locks }) => {
    const start = end;
    end += steps.length;
    if (turn === undefined) return [];
    const decision = state.turns?.[turn.host];
    const changes = listChanges(state, turn.host);
    const run: RunState = {
      ...state,
      plan: {
        ...plan,
        stages: undefined,
        locks,
        steps: plan.steps.slice(start, end),
        host: { name: turn.host, goesDown: true },
      },
      steps: state.steps.slice(start, end),
      preview: preview && { ...preview, changes, leftOut: decision?.is === 'started' ? decision.unmeasured : [] },
      // `followSteps` decides what a cancel skips.
      cancel: undefined,
    };
    const known = { ...turn, changes, run };
    return [{ ...known, ...findProgress(state, known) }];
  });
}

/** The other turns that share a cluster with this one. */
export function listPeers(turn: Turn, turns: readonly Turn[]): Turn[] {
  return turns.filter(
    ({ host, clusters }) => host !== turn.host && clusters.some((name) => turn.clusters.includes(name)),
  );
}

/**
 * Returns a script's inputs on a host. They include the worker's choice for the step, which by default is the choice of the latest
 * preview. APPROVED is empty until there is a plan.
 */
export function getInputs(state: RunState, step: ScriptStep, host: string, chosen = state.preview?.chosen): Inputs {
  const inputs = { ...step.work.find((work) => work.host === host)?.inputs, ...chosen?.[step.id]?.inputs };
  if (step.getsApproved !== true) return inputs;
  return {
    ...inputs,
    APPROVED: listChanges(state, host).map(({ kind, target, detail }) => `${kind} ${target} ${detail}`),
  };
}
