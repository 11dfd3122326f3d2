import { setTimeout as delay } from 'node:timers/promises';
import PQueue from 'p-queue';
import { RefusedError } from '../../core/errors.ts';
import { withAdopted } from '../../modules/contract/adopted.ts';
import type { Module } from '../../modules/contract/module.ts';
import { hostsOfStep, isAlways, isChange, isMeasurement, type Step } from '../../modules/contract/plan.ts';
import { portsIn, roleServing } from '../../modules/contract/services.ts';
import { readManagement } from '../store/managed-modules.ts';
import type { Holder } from '../locks/locks.ts';
import type { Change, EventBody, Problem, Remark, TurnDecision } from '../run/events.ts';
import { isRequirement } from '../run/next-action.ts';
import {
  hashPreview,
  isHandover,
  isUnreplicated,
  joinReasons,
  sortProblems,
  toProblem,
  unapprovedChanges,
  type Preview,
} from '../run/preview.ts';
import type { RunState } from '../run/state.ts';
import { listPeers, listTurns, type Turn } from '../run/turns.ts';
import { askChecks, collectFacts, createChecker, notPassing, sentenceOfChecks } from '../steps/checks.ts';
import { previewAtHetzner } from '../steps/hetzner.ts';
import { getModule, HOSTS_AT_ONCE, type WorkerContext } from '../steps/worker-context.ts';
import { readAdopted } from '../store/adopted.ts';
import { openLog } from '../store/run-log.ts';
import { previewScript, type PreviewJob } from './preview-script.ts';
import { previewUnreplicated } from './preview-unreplicated.ts';
import { requireHealthy } from './restart-guard.ts';

/** How long a turn waits for its clusters, ms: a replica lags, or a pod starts, for a moment after the previous host. */
const SETTLING_MS = 30_000;
const ASK_AGAIN_MS = 2_000;

/** What a host's turn would do now. */
interface TurnPreview {
  changes: Change[];
  /** The steps that it needs. */
  steps: Step[];
  remarks: Remark[];
  unmeasured: Problem[];
  /** Why it can't start. */
  problem: Problem | undefined;
}

/** The modules as they behave now, and those of them that KeyBuzz has deployed or adopted on this host. */
async function readModules(
  { modules, store }: WorkerContext,
  turn: Turn,
): Promise<{ all: Module[]; managed: Module[] }> {
  const all = withAdopted(modules, await readAdopted(store));
  const managed = [];
  for (const module of all.filter(({ name }) => turn.clusters.includes(name))) {
    if ((await readManagement(store, module.name)) !== 'unmanaged') managed.push(module);
  }
  return { all, managed };
}

/** What the host needs, in the words of `onlyFor`. A host that interrupts a cluster's service leaves all of its clusters. */
function listNeeds(
  { modules, inventory }: WorkerContext,
  turn: Turn,
  changes: readonly Change[],
  facts: Record<string, string>,
): string[] {
  const interrupted = { host: turn.host, ports: portsIn(facts.interrupts) };
  const isLeaving = modules.some((module) => roleServing(module, inventory, interrupted) !== undefined);
  return [
    ...(changes.some(({ kind }) => kind === 'update') ? ['packages'] : []),
    ...(changes.some(({ kind, detail }) => kind === 'service' && detail === 'restart') ? ['restart'] : []),
    ...('reboots' in facts ? ['restart', 'reboot'] : []),
    ...(isLeaving ? modules.map(({ name }) => name) : []),
  ];
}

/** Why the host's clusters can't spare it; undefined: they can. */
async function askClusters(
  { context, check }: PreviewJob,
  turn: Turn,
  managed: readonly Module[],
  steps: readonly Step[],
): Promise<Problem | undefined> {
  try {
    await Promise.all(
      managed.filter(({ leave }) => leave).map(async (module) => requireHealthy(module, await check(module))),
    );
  } catch (error) {
    if (error instanceof RefusedError) return { ...toProblem(turn.survey, turn.host, error), reason: error.message };
    throw error;
  }
  for (const step of steps) {
    if (step.kind !== 'checks' || !isRequirement(step)) continue;
    const failing = notPassing((await check(getModule(context, step.of ?? ''))).results, step.must);
    const fix = `Type \`status ${step.of}\` to see what is wrong.`;
    if (failing.length > 0) return { host: turn.host, step: step.id, reason: sentenceOfChecks(failing), fix };
  }
  return undefined;
}

/** Previews those of the steps whose changes neither the survey shows nor the step that they undo. */
function previewSteps(job: PreviewJob, steps: readonly Step[]): Promise<Preview[]> {
  const previews = steps
    .filter((step) => isChange(step) && !isAlways(step))
    .flatMap((step) =>
      hostsOfStep(step).flatMap((host) => {
        if (step.kind === 'hetzner') return previewAtHetzner(job.context, job.state, { step, host }, job.signal);
        return step.kind === 'script' && step.getsApproved !== true ? previewScript(job, { step, host }) : [];
      }),
    );
  return Promise.all(previews);
}

/** The load balancers that a host returns to, after an earlier run has taken it out. Of others than ours, we can't know. */
async function previewReturns(job: PreviewJob, steps: readonly Step[]): Promise<Preview[]> {
  const step = steps.find((one) => one.kind === 'hetzner' && isAlways(one));
  if (step?.kind !== 'hetzner' || (await readManagement(job.context.store, step.onlyFor ?? '')) === 'unmanaged')
    return [];
  const work = step.work.map((one) => (one.do === 'rejoin' ? { ...one, do: 'restore' as const } : one));
  return previewSteps(job, [{ ...step, work, always: false }]);
}

async function previewTurn(job: PreviewJob, turn: Turn): Promise<TurnPreview> {
  const { host, run } = turn;
  const step = run.plan.steps.find(({ id }) => id === turn.survey);
  if (step?.kind !== 'script') throw new Error(`The turn of ${host} has no survey`);
  const survey = await previewScript(job, { step, host });
  const remarks = survey.lines.flatMap((line) => (line.kind === 'check' ? [{ host, text: line.text }] : []));
  const needs = listNeeds(job.context, turn, survey.changes, collectFacts(survey.lines));
  const nothing = { changes: [], steps: [], remarks, unmeasured: [], problem: survey.problems[0] };
  if (nothing.problem !== undefined || survey.changes.length + needs.length === 0) return nothing;

  const { managed } = await readModules(job.context, turn);
  const isManaged = (name?: string) => managed.some((module) => module.name === name);
  const isStillOut = survey.changes.some(({ kind }) => kind === 'rejoin');
  const needed = run.plan.steps
    .filter((one) => one.onlyFor === undefined || needs.includes(one.onlyFor) || (isStillOut && isAlways(one)))
    // Nobody has allowed test writes to any other module.
    .filter((one) => !isMeasurement(one) || isManaged(one.of));
  const [refusal, previews] = await Promise.all([
    askClusters(job, turn, managed, needed),
    previewSteps(
      job,
      needed.filter((one) => !isMeasurement(one)),
    ),
  ]);
  const problem = refusal ?? sortProblems(previews)[0] ?? previews.find(({ leftOut }) => leftOut)?.leftOut;
  if (problem !== undefined) return { ...nothing, problem };

  const leaving = needed.filter(({ id }) => previews.some(({ leaves }) => leaves?.step === id));
  const steps = needed
    .filter((one) => !isMeasurement(one) || leaving.some(({ id }) => id === one.measures))
    // The nodes of an unmanaged module may never have been installed, unless this one has a cluster to leave.
    .filter((one) => !('without' in one) || isManaged(one.of) || leaving.some(({ onlyFor }) => onlyFor === one.of));
  const probes = await previewSteps(job, steps.filter(isMeasurement));
  const returns = isStillOut ? await previewReturns(job, steps) : [];
  const all = [survey, ...previews, ...returns, ...probes.filter(({ problems }) => problems.length === 0)];
  const changes = [...all.flatMap((preview) => preview.changes), ...(await previewUnreplicated(job, previews))];
  return { ...nothing, changes, steps, unmeasured: sortProblems(probes) };
}

/** The locks of people and of paused runs. A run that waited for one would hold up all other clusters in its queues. */
async function listLastingLocks({ locks, store }: WorkerContext): Promise<Holder[]> {
  const lasting = [];
  for (const holder of await locks.list()) {
    if (holder.run === '' || (await openLog(store, holder.run).refresh()).status === 'paused') lasting.push(holder);
  }
  return lasting;
}

/**
 * Previews all turns of a rolling run; hosts with a problem are left out. Each change is listed under the host whose turn it is
 * part of. Throws like `takePreview`.
 */
export async function previewRolling(job: PreviewJob): Promise<EventBody> {
  const queue = new PQueue({ concurrency: HOSTS_AT_ONCE });
  const holders = await listLastingLocks(job.context);
  const previews = await queue.addAll(
    listTurns(job.state).map((turn) => async () => {
      const preview = { host: turn.host, ...(await previewTurn(job, turn)) };
      const holder = holders.find(({ lock }) => turn.run.plan.locks.includes(lock));
      if (holder === undefined || preview.changes.length === 0) return preview;
      const reason = `${holder.owner} has locked ${holder.lock} (${holder.reason}).`;
      const fix = holder.run === '' ? 'Try again once it is unlocked.' : `Resume or abandon ${holder.run} first.`;
      return { ...preview, changes: [], problem: { step: turn.survey, reason, fix } };
    }),
  );
  job.signal.throwIfAborted();
  const changes = previews.flatMap(({ host, changes: own }) => own.map((change) => ({ ...change, host })));
  return {
    type: 'preview.taken',
    attempt: job.state.attempt,
    locked: false,
    hash: hashPreview(changes),
    changes,
    diffs: [],
    problems: [],
    leftOut: previews.flatMap(({ host, problem }) => (problem === undefined ? [] : [{ ...problem, host }])),
    remarks: previews.flatMap(({ remarks }) => remarks),
  };
}

/** The results that the host's checks are compared with afterwards: for clusters, those by which they could spare it. */
async function takeBaselines(
  { context, check, signal }: PreviewJob,
  turn: Turn,
  ids: readonly string[],
): Promise<EventBody[]> {
  const { all } = await readModules(context, turn);
  const events = turn.run.plan.steps.map(async (step): Promise<EventBody[]> => {
    if (step.kind !== 'checks' || !ids.includes(step.id)) return [];
    const module = getModule({ ...context, modules: all }, step.of ?? '');
    const { results, hosts } = await (step.hosts
      ? askChecks(context, { module, hosts: step.hosts }, signal)
      : check(module));
    return [{ type: 'checks.answered', step: step.id, results, hosts }];
  });
  return (await Promise.all(events)).flat();
}

/** A rolling run asks for no second approval, so a host is left out if it would lose something that the plan did not name. */
function refuseUnplanned(turn: Turn, changes: readonly Change[]): Pick<Problem, 'reason' | 'fix'> | undefined {
  const unplanned = unapprovedChanges(changes.filter(isUnreplicated), turn.changes);
  if (unplanned.length === 0) return undefined;
  return {
    reason: joinReasons(unplanned.map(({ detail }) => ({ reason: detail }))),
    fix: `The plan did not show that. To plan again, type \`${turn.run.command}\`.`,
  };
}

/** Previews a host again when its turn has come, and returns the events that say what happens to it. Throws like `takePreview`. */
export async function decideTurn(
  context: WorkerContext,
  state: RunState,
  host: string,
  signal: AbortSignal,
): Promise<EventBody[]> {
  const turns = listTurns(state);
  const turn = turns.find((one) => one.host === host);
  if (turn === undefined) throw new Error(`Run ${state.runId} has no turn for ${host}`);
  const decided = (decision: TurnDecision): EventBody[] => [{ type: 'turn.decided', host, decision }];
  const peers = listPeers(turn, turns);
  const maySettle =
    peers.some(({ status }) => status === 'done') && peers.every((peer) => state.turns?.[peer.host]?.is !== 'left-out');
  let deadlineMs: number | undefined;
  const { steps: planned } = turn.run.plan;
  const baselineIds = planned.flatMap((step) => (step.kind === 'checks' ? (step.asBefore ?? []) : []));

  for (;;) {
    const job = { context, state, check: createChecker(context, signal), signal };
    const [preview, baselines] = await Promise.all([previewTurn(job, turn), takeBaselines(job, turn, baselineIds)]);
    signal.throwIfAborted();
    const { changes, steps, unmeasured } = preview;
    const freeze = state.breakGlass === undefined ? await context.changeFreeze() : undefined;
    if (freeze !== undefined && freeze.by !== 'window') {
      return decided({
        is: 'frozen',
        reason: freeze.reason,
        fix: `${freeze.fix} Then type \`resume ${state.runId}\`.`,
      });
    }
    // Counted from the first answer, so that a single check that times out doesn't leave a host out.
    deadlineMs ??= performance.now() + (maySettle ? SETTLING_MS : ASK_AGAIN_MS);
    const problem = preview.problem ?? refuseUnplanned(turn, changes);
    if (problem !== undefined && performance.now() < deadlineMs) {
      await delay(ASK_AGAIN_MS, undefined, { signal });
      continue;
    }
    if (problem !== undefined) return decided({ is: 'left-out', reason: problem.reason, fix: problem.fix });
    if (changes.length === 0) return decided({ is: 'up-to-date' });
    const mayDefer = state.turns?.[host]?.is !== 'deferred' && peers.some(({ status }) => status === 'waiting');
    if (mayDefer && changes.some(isHandover)) return decided({ is: 'deferred' });
    const unneeded = planned.filter((step) => !steps.includes(step) || isRequirement(step)).map(({ id }) => id);
    return [...baselines, ...decided({ is: 'started', changes, skipped: [...baselineIds, ...unneeded], unmeasured })];
  }
}
