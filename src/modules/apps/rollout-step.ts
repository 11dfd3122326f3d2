import * as z from 'zod';
import { findImageLine } from '../../git/manifests.ts';
import { GitError } from '../../git/program.ts';
import { script } from '../../jobs/kinds/script.ts';
import { findStep, type RunState } from '../../jobs/run/state.ts';
import type { Found, ReadJob, WorkerContext, ScriptKind } from '../../jobs/steps/worker-context.ts';
import { nameVersion, Release } from '../contract/apps.ts';
import { GIT, isRollback, ScriptStep, type Inputs } from '../contract/plan.ts';
import { findApprovedLine, formatGitInput, hashFile, requireRepository } from './commit-step.ts';

const RolloutStep = ScriptStep.extend({ kind: z.literal('rollout') });
type RolloutStep = z.infer<typeof RolloutStep>;

declare module '../contract/plan.ts' {
  interface StepsByKind {
    rollout: RolloutStep;
  }
}

const isThroughGit = ({ plan }: RunState): boolean => plan.steps.some(({ kind }) => kind === 'git');

function toScript(step: RolloutStep, inputs: Inputs): ScriptStep {
  const work = step.work.map((share) => ({ ...share, inputs: { ...share.inputs, ...inputs } }));
  return { ...step, kind: 'script', work };
}

/** Previews the rollout on a master. The result has a release if and only if it has no problem. */
async function previewOnMaster(job: ReadJob, step: RolloutStep, host: string, inputs: Inputs): Promise<Found> {
  const found = await script.preview(job, toScript(step, inputs), host);
  if (found.problems?.length !== 0) return { ...found, changes: [], diffs: [] };
  return { ...found, choices: { release: Release.parse(JSON.parse(found.facts?.release ?? '')) } };
}

/**
 * Previews a release through Git in three phases. First, the cluster says which image is meant. Then Git says which file names
 * that image. Last, the cluster says what else that file would change.
 */
async function previewThroughGit(job: ReadJob, step: RolloutStep, host: string): Promise<Found> {
  const head = await requireRepository(job.context).fetch();
  const first = await previewOnMaster(job, step, host, { GIT: formatGitInput(head) });
  const found = first.choices?.release;
  if (found === undefined) return first;
  const { current, to, fallback, isRunning, applier } = found;
  const line = findImageLine(head, found);
  const { file, image } = line;
  if (isRunning && image === current) return { choices: { release: found } };
  const isAhead = ![current, to].includes(image);
  if (isAhead && applier !== '') {
    const fix = 'Wait until it has, or restore that line in Git.';
    throw new GitError(`${applier} has not applied ${nameVersion(image)} from ${file} yet.`, {
      code: 'KEYBUZZ_GIT_AHEAD',
      fix,
    });
  }
  const second = applier === '' ? await previewOnMaster(job, step, host, { GIT: formatGitInput(head, found) }) : first;
  if (second.choices === undefined) return second;
  const { changes = [], diffs = [] } = second;
  const git = { file, hash: hashFile(head, line), current: image, fallback: isAhead ? image : fallback };
  const choices = { release: { ...found, git } };
  if (image === to) return { changes, diffs, choices };
  const at = { host: GIT, target: file };
  return {
    changes: [{ ...at, step: 'commit', kind: 'commit', detail: `from ${image} to ${to}` }, ...changes],
    diffs: [{ ...at, text: ` ${file}:${line.number}\n-image: ${image}\n+image: ${to}` }, ...diffs],
    choices,
  };
}

/** Returns the inputs that the scripts of a release get from its preview and from Git. */
async function loadInputs(context: WorkerContext, state: RunState, step: RolloutStep): Promise<Inputs> {
  const release = state.preview?.release;
  if (release === undefined) return {};
  const RELEASE = JSON.stringify(release);
  if (isRollback(step)) return { RELEASE, IS_REVERTED: findStep(state, 'revert')?.status === 'ok' ? 'yes' : 'no' };
  if (!isThroughGit(state)) return { RELEASE };
  try {
    const head = await requireRepository(context).fetch();
    findApprovedLine(head, release, undefined);
    return { RELEASE, GIT: formatGitInput(head, release) };
  } catch (error) {
    if (!(error instanceof GitError)) throw error;
    // The problem is passed to the script instead of being thrown, because a worker that has died may have started the script.
    return { RELEASE, GIT: JSON.stringify({ problem: error.message }) };
  }
}

/** Rolls an app out, or back. It is a script on a master, with inputs that only the preview and Git can provide. */
export const rollout: ScriptKind<RolloutStep> = {
  schema: RolloutStep,

  async preview(job, step, host) {
    try {
      return await (isThroughGit(job.state)
        ? previewThroughGit(job, step, host)
        : previewOnMaster(job, step, host, {}));
    } catch (error) {
      if (!(error instanceof GitError)) throw error;
      return { problems: [{ host: GIT, step: 'commit', reason: error.message, fix: error.fix }] };
    }
  },

  async follow(job, step, host) {
    const inputs = await loadInputs(job.context, await job.log.newest(), step);
    await script.follow(job, toScript(step, inputs), host);
  },
};
