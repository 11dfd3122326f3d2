import PQueue from 'p-queue';
import type { CheckResult, NamedRepair } from '../../modules/contract/checks.ts';
import { adviseOn, needsDeploy } from '../../modules/contract/remedy.ts';
import type { Module } from '../../modules/contract/module.ts';
import {
  BOT_ITSELF,
  isChange,
  isMeasurement,
  listModules,
  type HetznerStep,
  type Inputs,
  type ScriptStep,
  moduleOfStep,
  stageOfStep,
  hostsOfStep,
  type ChecksStep,
} from '../../modules/contract/plan.ts';
import { withAdopted } from '../../modules/contract/adopted.ts';
import { portsIn } from '../../modules/contract/services.ts';
import { runRead, type ScriptResult } from '../../ssh/index.ts';
import type { Change, EventBody, Problem } from '../run/events.ts';
import { currentStage } from '../run/preconditions.ts';
import { hashPreview, sortProblems, toProblem, unapprovedChanges, type Preview } from '../run/preview.ts';
import { chooseHosts, type Candidate } from '../run/choose-hosts.ts';
import type { NextAction } from '../run/next-action.ts';
import type { RunState } from '../run/state.ts';
import { askUntilPassing, collectFacts, isAbsent, notPassing, listPassing, sentenceOfChecks } from '../steps/checks.ts';
import { previewAtHetzner } from '../steps/hetzner.ts';
import { collectChanges, problemOfResult } from '../steps/host-task.ts';
import { previewLocal, type LocalStep } from '../steps/local-action.ts';
import { refuseLockout } from '../steps/sshd-trial.ts';
import {
  HOSTS_AT_ONCE,
  loadScriptCall,
  OUTPUT_BYTES_MAX,
  getSshTarget,
  type WorkerContext,
  getModule,
} from '../steps/worker-context.ts';
import { readAdopted } from '../store/adopted.ts';
import { readManagement } from '../audit/management.ts';
import { isRedisUnreachable } from '../store/redis.ts';
import { guardDeploy, guardStart } from './futile-guard.ts';
import { guardRepair, isPartOf } from './repair-guard.ts';
import { guardHandover, guardRestart } from './restart-guard.ts';

/** A script whose check mode takes longer than this is faulty. */
const CHECK_MODE_SECONDS_MAX = 120;
const DIFFS_MAX = 60;

/** How long a reboot waits for a node that it may have brought back. */
const START_SECONDS = 60;

/** The kinds of change by which a node hands its role over to another. */
const HANDOVERS = ['primary', 'writer'];

/** Why a host's preview can't be trusted; empty when it can. */
function findProblems(step: ScriptStep, host: string, result: ScriptResult): Problem[] {
  if (result.outcome === 'ok' && result.malformed.length === 0) return [];
  return [{ host, step: step.id, ...problemOfResult(step, host, result) }];
}

async function previewScript(
  context: WorkerContext,
  state: RunState,
  at: { step: ScriptStep; host: string; inputs: Inputs; isNew: boolean },
  signal: AbortSignal,
): Promise<Candidate> {
  const { step, host, inputs, isNew } = at;
  try {
    const call = await loadScriptCall(
      context,
      moduleOfStep(state.plan, step.id),
      { ...step, inputs },
      isNew ? 'generated' : undefined,
    );
    const result = await runRead(context.pool, getSshTarget(context, host), {
      ...call,
      mode: 'check',
      timeoutSeconds: CHECK_MODE_SECONDS_MAX,
      outputBytesMax: OUTPUT_BYTES_MAX,
      signal,
    });
    const facts = collectFacts(result.lines);
    await refuseLockout(context, { host, inputs, facts }, signal);
    const { interrupts, starts } = facts;
    if ('out-of-service' in facts)
      await guardDeploy(context, getModule(context, moduleOfStep(state.plan, step.id)), signal);
    if (starts !== undefined) await guardStart(context, { host, ports: portsIn(starts) }, signal);
    if (interrupts !== undefined) await guardRestart(context, { host, ports: portsIn(interrupts) }, signal);
    const found = collectChanges(step.id, host, result);
    // A module's own plans have preflight checks for this; a step in another plan has none.
    if (step.of !== undefined && found.changes.some(({ kind }) => HANDOVERS.includes(kind))) {
      await guardHandover(context, getModule(context, step.of), host, signal);
    }
    return {
      ...found,
      problems: findProblems(step, host, result),
      isUnreachable: result.outcome === 'unknown',
      ...(step.onlyChanged === true ? { step: step.id, rank: facts.rank } : {}),
      ...(facts.leaves === undefined ? {} : { leavesIn: step.id }),
    };
  } catch (error) {
    signal.throwIfAborted();
    if (isRedisUnreachable(error)) throw error;
    return { changes: [], diffs: [], problems: [toProblem(step.id, host, error)], isUnreachable: false };
  }
}

/** Every change step with each host that it is not done on. */
function remaining(state: RunState): { step: ScriptStep | HetznerStep | LocalStep; host: string; inputs: Inputs }[] {
  return state.plan.steps.filter(isChange).flatMap((step) => {
    if (step.kind === 'checks' || step.kind === 'failover-history') return [];
    const progress = state.steps.find(({ id }) => id === step.id);
    if (progress?.status === 'ok') return [];
    const done = progress?.hosts.filter((host) => host.status === 'ok') ?? [];
    const work = step.kind === 'script' ? step.work : hostsOfStep(step).map((host) => ({ host, inputs: {} }));
    return work
      .filter(({ host }) => !done.some((finished) => finished.host === host))
      .map(({ host, inputs }) => ({ step, host, inputs }));
  });
}

/** Previews the measurements of the steps that take a node out. Leaves out those that have a problem or would void the approval. */
async function previewMeasurements(
  context: WorkerContext,
  state: RunState,
  others: readonly Preview[],
  signal: AbortSignal,
): Promise<Preview[]> {
  const previews = remaining(state).map(async ({ step, host, inputs }): Promise<Preview[]> => {
    if (!isMeasurement(step) || !others.some(({ leavesIn }) => leavesIn === step.measures)) return [];
    // Nobody has allowed test writes to a service that was neither deployed nor adopted.
    const module = step.of ?? moduleOfStep(state.plan, step.id);
    if ((await readManagement(context.store, module)) === 'unmanaged') return [];
    const preview = await previewScript(context, state, { step, host, inputs, isNew: false }, signal);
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
    if (isRedisUnreachable(error)) throw error;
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
  const queue = new PQueue({ concurrency: HOSTS_AT_ONCE });
  const { repair, refusals } = await previewRepair(context, state, signal);
  const pending = remaining(state)
    .filter(({ step, host }) => refusals.length === 0 && isPartOf(repair, step, host))
    .filter(
      ({ step }) => !isMeasurement(step) && (stage === undefined || stageOfStep(state.plan, step.id)?.id === stage),
    );
  const installed = await installedBy(context, state);
  const candidates = await Promise.all(
    pending.map(({ step, host, inputs }) =>
      queue.add(() =>
        step.kind === 'script'
          ? previewScript(
              context,
              state,
              { step, host, inputs, isNew: installed.includes(moduleOfStep(state.plan, step.id)) },
              signal,
            )
          : step.kind === 'hetzner'
            ? previewAtHetzner(context, state, { step, host }, signal)
            : previewLocal(context, state, { step, host }, signal),
      ),
    ),
  );
  const measurements = await previewMeasurements(context, state, candidates, signal);
  // Previews that we aborted ourselves say nothing about their hosts.
  signal.throwIfAborted();
  const previews = [...chooseHosts(candidates), ...measurements];
  const problems = [...refusals, ...sortProblems(previews)];
  // Only now is it certain that no host runs the service with other credentials.
  if (problems.length === 0 && !state.previewOnly) problems.push(...(await saveCredentials(context, installed)));
  const changes = [...previousChanges(state, stage), ...previews.flatMap((preview) => preview.changes)];
  const leftOut = previews.flatMap((preview) => preview.leftOut ?? []);
  const takenFor = stage ?? currentStage(state)?.id;
  return {
    type: 'preview.taken',
    attempt: state.attempt,
    locked,
    ...(takenFor === undefined ? {} : { stage: takenFor }),
    hash: hashPreview(changes),
    changes,
    diffs: previews.flatMap((preview) => preview.diffs).slice(0, DIFFS_MAX),
    problems,
    ...(leftOut.length === 0 ? {} : { leftOut }),
    ...(repair && { repair }),
  };
}

/** Actions that change nothing on any host. */
export type ReadAction = Extract<NextAction, { do: 'preview' | 'ask-checks' }>;

/** What to do about failed checks. */
function suggestFix(step: ChecksStep, module: Module, failing: readonly CheckResult[]): string {
  const { name, operations, checks, adoption, isAdopted } = module;
  const fix = adviseOn(module, failing);
  if (fix !== undefined) return fix;
  if (isAdopted === true) {
    const needsRepair = failing.some(({ check, answer }) => check === adoption?.repair?.check && answer === 'fail');
    return needsRepair
      ? `Type \`deploy ${name}\` to repair this first.`
      : `Type \`status ${name}\` to see what is wrong.`;
  }
  if (step.isRequirement !== true) return `Type \`status ${name}\` to see all checks.`;
  if ('deploy' in operations && needsDeploy(checks, failing)) return `Deploy ${name} first.`;
  const isUnreachable = failing.every(({ answer }) => answer === 'unknown');
  return isUnreachable ? 'Check power and network of the host.' : 'Fix the cause, then try again.';
}

async function asItIsNow({ store }: WorkerContext, module: Module): Promise<Module> {
  if (module.adoption === undefined) return module;
  return withAdopted([module], await readAdopted(store))[0] ?? module;
}

/** Puts what is known to explain failed checks before them, such as a missing volume. */
function withCauses(failing: readonly CheckResult[], results: readonly CheckResult[]): CheckResult[] {
  if (failing.length === 0) return [];
  return [...new Set([...results.filter(({ cause }) => cause !== undefined), ...failing])];
}

/** The checks that passed before a reboot don't wait for a node that was down then, and is now starting. */
function wasNodeDown({ service }: Module, before: readonly CheckResult[], host: string): boolean {
  return service !== undefined && before.some(({ stopped }) => stopped?.some((one) => one.host === host));
}

async function runChecks(
  context: WorkerContext,
  state: RunState,
  step: ChecksStep,
  signal: AbortSignal,
): Promise<EventBody[]> {
  const module = getModule(context, step.of ?? moduleOfStep(state.plan, step.id));
  const before = state.steps.find(({ id }) => id === step.asBefore)?.checks ?? [];
  const must = [...new Set([...step.must, ...listPassing(before)])];
  const current = await asItIsNow(context, module);
  // The settings of an adopted module must not stop a change or spoil its result, unless a step asks for them.
  const isStrict = !state.plan.steps.some(isChange) || step.isStrict === true;
  const request = { ...step, must, module: isStrict ? module : current };
  const all = module.checks.map(({ id }) => id);
  if (wasNodeDown(module, before, state.plan.subject)) {
    await askUntilPassing(context, { ...request, must: all, deadlineSeconds: START_SECONDS }, signal);
  }
  const found = await askUntilPassing(context, step.awaitsAll === true ? { ...request, must: all } : request, signal);
  const { answers } = found;
  const failing = notPassing(answers.results, must);
  const isUnreachable = failing.every(({ answer }) => answer === 'unknown');
  const loginFix = found.unreachable.find(({ fix }) => fix !== undefined)?.fix;
  const isMissing = !state.plan.steps.some(isChange) && (await isAbsent(context, module, found, signal));
  // Hosts, like adoptable services, are there before KeyBuzz is.
  const mayBeUnmanaged = module.adoption !== undefined || module.name === 'base';
  const care = mayBeUnmanaged ? { management: await readManagement(context.store, module.name) } : {};
  return [
    { type: 'checks.answered', step: step.id, ...answers, ...care, ...(isMissing ? { isAbsent: true } : {}) },
    {
      type: 'step.finished',
      step: step.id,
      outcome: failing.length === 0 ? 'ok' : isUnreachable ? 'unknown' : 'failed',
      reason: sentenceOfChecks(withCauses(failing, answers.results)),
      fix: failing.length === 0 ? '' : (loginFix ?? suggestFix(step, current, withCauses(failing, answers.results))),
    },
  ];
}

/** Performs the action and returns its events, also about unreachable hosts. Throws when the worker must stop. */
export async function performRead(
  context: WorkerContext,
  state: RunState,
  next: ReadAction,
  signal: AbortSignal,
): Promise<EventBody[]> {
  if (next.do === 'preview') return [await takePreview(context, state, next, signal)];
  const step = state.plan.steps.find(({ id }) => id === next.step);
  return step?.kind === 'checks' ? runChecks(context, state, step, signal) : [];
}
