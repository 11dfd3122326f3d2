import PQueue from 'p-queue';
import type { Choices } from '../../modules/contract/facts.ts';
import {
  BOT_ITSELF,
  hostsOfStep,
  isChange,
  isMeasurement,
  isRollback,
  isRolling,
  isScript,
  moduleOfStep,
  stageOfStep,
  type Step,
} from '../../modules/contract/plan.ts';
import type { Change, EventBody, Problem } from '../run/events.ts';
import { leaveOutStages } from '../run/left-out.ts';
import { findLeftOut, hasTouched, type NextAction } from '../run/next-action.ts';
import { currentStage, isUnapprovedProposal } from '../run/preconditions.ts';
import { hashPreview, sortProblems, toProblem, unapprovedChanges, type Preview } from '../run/preview.ts';
import { plannedSteps } from '../run/results.ts';
import type { RunState } from '../run/state.ts';
import { HOSTS_AT_ONCE, getModule, type ReadJob } from '../steps/worker-context.ts';
import { makeChoices } from './preview-choices.ts';
import { previewStep } from './preview-step.ts';
import { previewRolling } from './preview-turns.ts';
import { previewUnreplicated } from './preview-unreplicated.ts';

const DIFFS_MAX = 60;

/** Returns each step that still has a change to make, with the hosts on which it is not done. Rollbacks are never previewed. */
function listRemaining(state: RunState): { step: Step; hosts: string[] }[] {
  return plannedSteps(state).flatMap(({ step, progress }) => {
    const isOver = progress.status === 'ok' || findLeftOut(state, step.id) !== undefined;
    if (isOver || !isChange(step) || isRollback(step)) return [];
    const done = progress.hosts.filter(({ status }) => status === 'ok').map(({ host }) => host);
    return { step, hosts: hostsOfStep(step).filter((host) => !done.includes(host)) };
  });
}

/**
 * Previews a step with the order `any` on the first host that can do it. If no host can, it returns the previews of all hosts.
 * The host of the run's earlier preview is tried first, so that the approval still holds.
 */
async function previewOnAnyHost(job: ReadJob, step: Step, hosts: readonly string[]): Promise<Preview[]> {
  const earlier = job.state.preview?.changes.find((change) => change.step === step.id)?.host ?? [];
  const failures = [];
  for (const host of new Set([earlier, hosts].flat())) {
    const preview = await previewStep(job, step, host);
    if (preview.isConclusive) return [preview];
    failures.push(preview);
  }
  return failures;
}

/**
 * Previews the measurements of the steps that take a node out. A measurement is left out if it has a problem, or if it would
 * void the approval.
 */
async function previewMeasurements(job: ReadJob, others: readonly Preview[]): Promise<Preview[]> {
  const { state, inspector } = job;
  const approved = state.approval?.decision === 'approved' ? state.approval.changes : undefined;
  const previewOn = async (step: Step, host: string): Promise<Preview> => {
    const preview = await previewStep(job, step, host);
    const isUnapproved = approved !== undefined && unapprovedChanges(preview.changes, approved).length > 0;
    const unapproved = { host, step: step.id, reason: 'The approved plan had no test writes.', fix: '' };
    const leftOut = preview.problems[0] ?? (isUnapproved ? unapproved : undefined);
    return leftOut === undefined ? preview : { ...preview, changes: [], diffs: [], problems: [], leftOut };
  };
  const previews = listRemaining(state).map(async ({ step, hosts }) => {
    if (!isMeasurement(step) || !others.some((one) => one.step === step.measures && one.facts.leaves)) return [];
    // Nobody has allowed test writes to a service that was neither deployed nor adopted.
    if ((await inspector.readManagement(step.of ?? moduleOfStep(state.plan, step.id))) === 'unmanaged') return [];
    return Promise.all(hosts.map((host) => previewOn(step, host)));
  });
  return (await Promise.all(previews)).flat();
}

/** Returns the changes of the previous preview for the unfinished steps of all other stages. */
function listPreviousChanges(state: RunState, stage: string | undefined): Change[] {
  if (stage === undefined || state.preview === undefined) return [];
  const isPending = (step: string) =>
    stageOfStep(state.plan, step)?.id !== stage && state.steps.some(({ id, status }) => id === step && status !== 'ok');
  return state.preview.changes.filter(({ step }) => isPending(step));
}

async function saveCredentials({ context, installs }: ReadJob): Promise<Problem[]> {
  try {
    for (const name of installs)
      await context.credentials.save(name, getModule(context, name).credentials, 'generated');
    return [];
  } catch (error) {
    return [toProblem('', BOT_ITSELF, error)];
  }
}

/**
 * Previews the remaining steps on their remaining hosts, and changes nothing. With `stage`, only the steps of that stage are
 * previewed, and the other steps keep their previous result. The error of a host becomes a problem of the preview. Throws
 * ExternalError if our own Redis doesn't answer.
 */
export async function takePreview(
  job: ReadJob,
  { locked, stage }: Extract<NextAction, { do: 'preview' }>,
): Promise<EventBody> {
  const { state } = job;
  if (isRolling(state.plan)) return previewRolling(job);
  const takenFor = stage ?? currentStage(state)?.id;
  const taken = {
    type: 'preview.taken',
    attempt: state.attempt,
    locked,
    ...(takenFor !== undefined && { stage: takenFor }),
  } as const;
  // Once a run that can roll back has begun, the hosts no longer show what to go back to. So the run keeps its preview.
  if (state.preview !== undefined && hasTouched(state) && state.plan.steps.some(isRollback)) {
    const { at: _, ...kept } = state.preview;
    return { ...kept, ...taken, problems: [] };
  }

  const due = listRemaining(state).filter(
    ({ step }) => !isMeasurement(step) && (stage === undefined || stageOfStep(state.plan, step.id)?.id === stage),
  );
  const { refusals, ...made } = await makeChoices(
    job,
    due.map(({ step }) => step),
  );
  const queue = new PQueue({ concurrency: HOSTS_AT_ONCE });
  const previewing = (refusals.length === 0 ? due : []).map(({ step, hosts }) => {
    if (isScript(step) && step.order === 'any') return previewOnAnyHost(job, step, hosts);
    const needed = hosts.filter((host) => made.chosen?.[step.id]?.hosts?.includes(host) ?? true);
    return queue.addAll(needed.map((host) => () => previewStep({ ...job, chosen: made.chosen }, step, host)));
  });
  const ofSteps = (await Promise.all(previewing)).flat();
  const [measurements, unreplicated] = await Promise.all([
    previewMeasurements(job, ofSteps),
    previewUnreplicated(job, ofSteps),
  ]);
  // Previews that we aborted ourselves say nothing about their hosts.
  job.signal.throwIfAborted();

  const previews = [...ofSteps, ...measurements];
  const { changes, problems, leftOut } = leaveOutStages(state, {
    changes: [...listPreviousChanges(state, stage), ...previews.flatMap((one) => one.changes), ...unreplicated],
    problems: [...refusals, ...sortProblems(previews)],
    leftOut: previews.flatMap((preview) => preview.leftOut ?? []),
  });
  // Only now is it certain that no host runs the service with other credentials.
  if (problems.length === 0 && !state.previewOnly && !isUnapprovedProposal(state)) {
    problems.push(...(await saveCredentials(job)));
  }
  return {
    ...taken,
    hash: hashPreview(changes),
    changes,
    diffs: previews.flatMap((preview) => preview.diffs).slice(0, DIFFS_MAX),
    problems,
    ...(leftOut.length > 0 && { leftOut }),
    ...previews.reduce<Choices>((all, { choices }) => ({ ...all, ...choices }), made),
  };
}
