import PQueue from 'p-queue';
import type { NamedRepair } from '../../modules/contract/checks.ts';
import {
  BOT_ITSELF,
  isChange,
  isMeasurement,
  isRolling,
  listModules,
  type HetznerStep,
  type ScriptStep,
  moduleOfStep,
  stageOfStep,
  hostsOfStep,
} from '../../modules/contract/plan.ts';
import type { Change, EventBody, Problem } from '../run/events.ts';
import { currentStage, isUnapprovedProposal } from '../run/preconditions.ts';
import { hashPreview, sortProblems, toProblem, unapprovedChanges, type Preview } from '../run/preview.ts';
import { chooseHosts } from '../run/choose-hosts.ts';
import { leaveOutStages } from '../run/left-out.ts';
import { findLeftOut, type NextAction } from '../run/next-action.ts';
import type { RunState } from '../run/state.ts';
import { createChecker } from '../steps/checks.ts';
import { previewAtHetzner } from '../steps/hetzner.ts';
import { previewLocal, type LocalStep } from '../steps/local-action.ts';
import { HOSTS_AT_ONCE, type WorkerContext, getModule } from '../steps/worker-context.ts';
import { readAdopted } from '../store/adopted.ts';
import { readManagement } from '../store/managed-modules.ts';
import { isRedisFailure } from '../store/redis.ts';
import { previewRelease } from './preview-release.ts';
import { guardRepair, isPartOf } from './repair-guard.ts';
import { previewScript, type PreviewJob } from './preview-script.ts';
import { previewRolling } from './preview-turns.ts';
import { previewUnreplicated } from './preview-unreplicated.ts';

const DIFFS_MAX = 60;

/** Every change step with each host that it is not done on. */
function remaining(state: RunState): { step: ScriptStep | HetznerStep | LocalStep; host: string }[] {
  return state.plan.steps.filter(isChange).flatMap((step) => {
    if (step.kind === 'checks' || step.kind === 'failover-history' || step.kind === 'git') return [];
    const progress = state.steps.find(({ id }) => id === step.id);
    if (progress?.status === 'ok' || findLeftOut(state, step.id) !== undefined) return [];
    const done = progress?.hosts.filter((host) => host.status === 'ok') ?? [];
    return hostsOfStep(step)
      .filter((host) => !done.some((finished) => finished.host === host))
      .map((host) => ({ step, host }));
  });
}

/** Previews the measurements of the steps that take a node out. Leaves out those that have a problem or would void the approval. */
async function previewMeasurements(job: PreviewJob, others: readonly Preview[]): Promise<Preview[]> {
  const { context, state } = job;
  const previews = remaining(state).map(async ({ step, host }): Promise<Preview[]> => {
    if (!isMeasurement(step) || !others.some(({ leaves }) => leaves?.step === step.measures)) return [];
    // Nobody has allowed test writes to a service that was neither deployed nor adopted.
    const module = step.of ?? moduleOfStep(state.plan, step.id);
    if ((await readManagement(context.store, module)) === 'unmanaged') return [];
    const preview = await previewScript(job, { step, host });
    const { approval } = state;
    const isUnapproved =
      approval?.decision === 'approved' && unapprovedChanges(preview.changes, approval.changes).length > 0;
    const unapproved = { host, step: step.id, reason: 'The approved plan had no test writes.', fix: '' };
    const leftOut = preview.problems[0] ?? (isUnapproved ? unapproved : undefined);
    return [leftOut === undefined ? preview : { ...preview, changes: [], diffs: [], problems: [], leftOut }];
  });
  return (await Promise.all(previews)).flat();
}

/** The previous preview's changes for unfinished steps of the other stages. */
function previousChanges(state: RunState, stage: string | undefined): Change[] {
  if (stage === undefined || state.preview === undefined) return [];
  const isPending = (step: string) =>
    stageOfStep(state.plan, step)?.id !== stage && state.steps.some(({ id, status }) => id === step && status !== 'ok');
  return state.preview.changes.filter(({ step }) => isPending(step));
}

/** Names of the modules that the run installs something of, and may therefore generate credentials for. */
async function installedBy({ store }: WorkerContext, { plan }: RunState): Promise<string[]> {
  if (plan.isInstallation !== true) return [];
  const adopted = await readAdopted(store);
  return listModules(plan).filter((name) => !adopted.includes(name));
}

async function saveCredentials(context: WorkerContext, modules: readonly string[]): Promise<Problem[]> {
  try {
    for (const name of modules) await context.credentials.save(name, getModule(context, name).credentials, 'generated');
    return [];
  } catch (error) {
    return [toProblem('', BOT_ITSELF, error)];
  }
}

/** The repair that a run carries out, if it is one, and what forbids it. */
async function previewRepair(
  context: WorkerContext,
  state: RunState,
  signal: AbortSignal,
): Promise<{ repair: NamedRepair | undefined; refusals: Problem[] }> {
  if (state.plan.repairTarget === undefined) return { repair: undefined, refusals: [] };
  try {
    return { repair: await guardRepair(context, state, signal), refusals: [] };
  } catch (error) {
    signal.throwIfAborted();
    if (isRedisFailure(error)) throw error;
    return { repair: state.preview?.repair, refusals: [toProblem('', BOT_ITSELF, error)] };
  }
}

/**
 * Runs the remaining scripts in check mode on their remaining hosts; nothing changes. With `stage` only that stage's
 * steps are previewed, and the others keep their previous result. Never throws for a host: its error becomes a problem
 * of the preview. Throws ExternalError when our own Redis does not answer.
 */
export async function takePreview(
  context: WorkerContext,
  state: RunState,
  { locked, stage }: Extract<NextAction, { do: 'preview' }>,
  signal: AbortSignal,
): Promise<EventBody> {
  const job = { context, state, check: createChecker(context, signal), signal };
  if (isRolling(state.plan)) return previewRolling(job);
  const takenFor = stage ?? currentStage(state)?.id;
  const taken = {
    type: 'preview.taken',
    attempt: state.attempt,
    locked,
    ...(takenFor !== undefined && { stage: takenFor }),
  } as const;
  if (state.plan.app !== undefined) {
    const preview = await previewRelease(job);
    signal.throwIfAborted();
    return { ...taken, hash: hashPreview(preview.changes), ...preview };
  }
  const queue = new PQueue({ concurrency: HOSTS_AT_ONCE });
  const { repair, refusals } = await previewRepair(context, state, signal);
  const pending = remaining(state)
    .filter(({ step, host }) => refusals.length === 0 && isPartOf(repair, step, host))
    .filter(
      ({ step }) => !isMeasurement(step) && (stage === undefined || stageOfStep(state.plan, step.id)?.id === stage),
    );
  const installed = await installedBy(context, state);
  const candidates = await Promise.all(
    pending.map(({ step, host }) =>
      queue.add(() =>
        step.kind === 'script'
          ? previewScript(job, { step, host, isNew: installed.includes(moduleOfStep(state.plan, step.id)) })
          : step.kind === 'hetzner'
            ? previewAtHetzner(context, state, { step, host }, signal)
            : previewLocal(context, state, { step, host }, signal),
      ),
    ),
  );
  const chosen = chooseHosts(candidates);
  const [measurements, unreplicated] = await Promise.all([
    previewMeasurements(job, candidates),
    previewUnreplicated(job, chosen),
  ]);
  // Previews that we aborted ourselves say nothing about their hosts.
  signal.throwIfAborted();
  const previews = [...chosen, ...measurements];
  const { changes, problems, leftOut } = leaveOutStages(state, {
    changes: [...previousChanges(state, stage), ...previews.flatMap((preview) => preview.changes), ...unreplicated],
    problems: [...refusals, ...sortProblems(previews)],
    leftOut: previews.flatMap((preview) => preview.leftOut ?? []),
  });
  // Only now is it certain that no host runs the service with other credentials.
  if (problems.length === 0 && !state.previewOnly && !isUnapprovedProposal(state)) {
    problems.push(...(await saveCredentials(context, installed)));
  }
  return {
    ...taken,
    hash: hashPreview(changes),
    changes,
    diffs: previews.flatMap((preview) => preview.diffs).slice(0, DIFFS_MAX),
    problems,
    ...(leftOut.length === 0 ? {} : { leftOut }),
    ...(repair && { repair }),
  };
}
