import { setTimeout as delay } from 'node:timers/promises';
import PQueue from 'p-queue';
import { RefusedError } from '../../core/errors.ts';
import { joinReasons } from '../../core/text.ts';
import { withAdopted } from '../../modules/contract/adopted.ts';
import { notPassing, sentenceOfChecks, requireHealthy } from '../../modules/contract/findings.ts';
import type { Module } from '../../modules/contract/module.ts';
import { hostsOfStep, isAlways, isChange, isMeasurement, type Step, isScript } from '../../modules/contract/plan.ts';
import { roleServing } from '../../modules/contract/services.ts';
import { readManagement } from '../store/managed-modules.ts';
import type { Holder } from '../locks/locks.ts';
import type { Change, EventBody, Problem, Remark, TurnDecision } from '../run/events.ts';
import { isRequirement } from '../run/next-action.ts';
import {
  hashPreview,
  isHandover,
  isUnreplicated,
  sortProblems,
  toProblem,
  unapprovedChanges,
  type Preview,
} from '../run/preview.ts';
import { listPeers, listTurns, type Turn } from '../run/turns.ts';
import { runChecks } from '../steps/checks.ts';
import { getModule, HOSTS_AT_ONCE, type WorkerContext, type ReadJob } from '../steps/worker-context.ts';
import { readAdopted } from '../store/adopted.ts';
import { openLog } from '../store/run-log.ts';
import { openReadJob, previewStep } from './preview-step.ts';
import { previewUnreplicated } from './preview-unreplicated.ts';

/** How long a turn waits for its clusters, ms. Right after the previous host, a replica may lag or a pod may still start. */
const SETTLING_MS = 30_000;
const POLL_MS = 2_000;

/** What a host's turn would do now. */
interface TurnPreview {
  changes: Change[];
  /** The steps that the host needs. */
  steps: Step[];
  remarks: Remark[];
  unmeasured: Problem[];
  /** Why the turn can't start. */
  problem: Problem | undefined;
}

/** Returns all modules as they behave now. `managed` are the modules on the turn's host that KeyBuzz has deployed or adopted. */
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

/**
 * Returns what the host needs, as values of `onlyFor` such as `packages`. A host that interrupts one cluster leaves all its
 * clusters.
 */
function listNeeds({ modules, inventory }: WorkerContext, { host, changes, facts }: Preview): string[] {
  const interrupted = { host, ports: facts.interrupts ?? [] };
  const isLeaving = modules.some((module) => roleServing(module, inventory, interrupted) !== undefined);
  return [
    ...(changes.some(({ kind }) => kind === 'update') ? ['packages'] : []),
    ...(changes.some(({ kind, detail }) => kind === 'service' && detail === 'restart') ? ['restart'] : []),
    ...(facts.reboots ? ['restart', 'reboot'] : []),
    ...(isLeaving ? modules.map(({ name }) => name) : []),
  ];
}

/** Returns why the host's clusters can't spare it, or undefined if they can. */
async function findRefusal(
  { context, inspector }: ReadJob,
  turn: Turn,
  managed: readonly Module[],
  steps: readonly Step[],
): Promise<Problem | undefined> {
  try {
    await Promise.all(
      managed
        .filter(({ leave }) => leave)
        .map(async (module) => requireHealthy(module, await inspector.runChecks(module))),
    );
  } catch (error) {
    if (error instanceof RefusedError) return { ...toProblem(turn.survey, turn.host, error), reason: error.message };
    throw error;
  }
  for (const step of steps) {
    if (step.kind !== 'checks' || !isRequirement(step)) continue;
    const failing = notPassing((await inspector.runChecks(getModule(context, step.of ?? ''))).results, step.must);
    const fix = `Type \`status ${step.of}\` to see what is wrong.`;
    if (failing.length > 0) return { host: turn.host, step: step.id, reason: sentenceOfChecks(failing), fix };
  }
  return undefined;
}

/** Previews change steps. Clean-up steps are skipped, and so are the steps whose changes the survey has shown already. */
function previewSteps(job: ReadJob, steps: readonly Step[]): Promise<Preview[]> {
  const due = steps.filter((step) => isChange(step) && !isAlways(step) && !(isScript(step) && step.getsApproved));
  return Promise.all(due.flatMap((step) => hostsOfStep(step).map((host) => previewStep(job, step, host))));
}

/** Previews the clean-up that an earlier run has left undone, such as the host's return to its load balancers. */
function previewLeftOvers(job: ReadJob, steps: readonly Step[]): Promise<Preview[]> {
  const previewOn = (step: Step) => hostsOfStep(step).map((host) => previewStep(job, step, host, 'previewLeftOver'));
  return Promise.all(steps.filter(isAlways).flatMap(previewOn));
}

async function previewTurn(job: ReadJob, turn: Turn): Promise<TurnPreview> {
  const { host, run } = turn;
  const step = run.plan.steps.find(({ id }) => id === turn.survey);
  if (step === undefined) throw new Error(`The turn of ${host} has no survey`);
  const survey = await previewStep(job, step, host);
  const remarks = survey.remarks.map((text) => ({ host, text }));
  const needs = listNeeds(job.context, survey);
  const nothing = { changes: [], steps: [], remarks, unmeasured: [], problem: survey.problems[0] };
  if (nothing.problem !== undefined || survey.changes.length + needs.length === 0) return nothing;

  const { managed } = await readModules(job.context, turn);
  const isManaged = (name?: string) => managed.some((module) => module.name === name);
  const isStillOut = survey.changes.some(({ kind }) => kind === 'rejoin');
  const needed = run.plan.steps
    .filter((one) => one.onlyFor === undefined || needs.includes(one.onlyFor) || (isStillOut && isAlways(one)))
    // Nobody has allowed test writes to an unmanaged module.
    .filter((one) => !isMeasurement(one) || isManaged(one.of));
  const [refusal, previews] = await Promise.all([
    findRefusal(job, turn, managed, needed),
    previewSteps(
      job,
      needed.filter((one) => !isMeasurement(one)),
    ),
  ]);
  const problem = refusal ?? sortProblems(previews)[0] ?? previews.find(({ leftOut }) => leftOut)?.leftOut;
  if (problem !== undefined) return { ...nothing, problem };

  const leaving = needed.filter(({ id }) => previews.some((one) => one.step === id && one.facts.leaves));
  const steps = needed
    .filter((one) => !isMeasurement(one) || leaving.some(({ id }) => id === one.measures))
    // An unmanaged module may never have been installed. It is only checked if this host has really left its cluster.
    .filter((one) => !('without' in one) || isManaged(one.of) || leaving.some(({ onlyFor }) => onlyFor === one.of));
  const probes = await previewSteps(job, steps.filter(isMeasurement));
  const returns = isStillOut ? await previewLeftOvers(job, steps) : [];
  const all = [survey, ...previews, ...returns, ...probes.filter(({ problems }) => problems.length === 0)];
  const changes = [...all.flatMap((preview) => preview.changes), ...(await previewUnreplicated(job, previews))];
  return { ...nothing, changes, steps, unmeasured: sortProblems(probes) };
}

/** Returns the locks of people and of paused runs. A rolling run that waited for such a lock would hold up all other clusters. */
async function listLastingLocks({ locks, store }: WorkerContext): Promise<Holder[]> {
  const lasting = [];
  for (const holder of await locks.list()) {
    if (holder.run === '' || (await openLog(store, holder.run).refresh()).status === 'paused') lasting.push(holder);
  }
  return lasting;
}

/**
 * Previews all turns of a rolling run, and leaves out the hosts that have a problem. Each change is listed under the host whose
 * turn it is part of. Throws ExternalError if our own Redis doesn't answer.
 */
export async function previewRolling(job: ReadJob): Promise<EventBody> {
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

/**
 * Returns the check results that the host is compared with after its turn. For a cluster, these are the results that allowed the
 * turn to start.
 */
async function takeBaselines(
  { context, inspector, signal }: ReadJob,
  turn: Turn,
  ids: readonly string[],
): Promise<EventBody[]> {
  const { all } = await readModules(context, turn);
  const events = turn.run.plan.steps.map(async (step): Promise<EventBody[]> => {
    if (step.kind !== 'checks' || !ids.includes(step.id)) return [];
    const module = getModule({ ...context, modules: all }, step.of ?? '');
    const { results, hosts } = await (step.hosts
      ? runChecks(context, { module, hosts: step.hosts }, signal)
      : inspector.runChecks(module));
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

/**
 * Previews a host again when its turn has come, and returns the events that say what happens to the host. Throws ExternalError if
 * our own Redis doesn't answer.
 */
export async function decideTurn({ context, state, signal }: ReadJob, host: string): Promise<EventBody[]> {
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
    // Each round has an inspector of its own, so that it runs the checks again.
    const job = await openReadJob(context, state, signal);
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
    // The time counts from the first result, so that a single check that times out doesn't leave a host out.
    deadlineMs ??= performance.now() + (maySettle ? SETTLING_MS : POLL_MS);
    const problem = preview.problem ?? refuseUnplanned(turn, changes);
    if (problem !== undefined && performance.now() < deadlineMs) {
      await delay(POLL_MS, undefined, { signal });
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
