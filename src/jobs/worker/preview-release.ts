import { findImageLine } from '../../git/manifests.ts';
import { GitError } from '../../git/program.ts';
import { GIT, nameVersion, Release } from '../../modules/contract/apps.ts';
import type { Inputs, ScriptStep } from '../../modules/contract/plan.ts';
import { hasTouched } from '../run/next-action.ts';
import type { Preview } from '../run/preview.ts';
import { isConclusive } from '../run/release.ts';
import { collectFacts } from '../steps/checks.ts';
import { formatGitInput, hashFile, isThroughGit, requireRepository } from '../steps/release.ts';
import { previewScript, type PreviewJob } from './preview-script.ts';

type ReleasePreview = Pick<Preview, 'changes' | 'diffs' | 'problems'> & { release?: Release | undefined };

const NOTHING = { changes: [], diffs: [], problems: [] };

/** Previews the rollout on the first master that can. That of an earlier preview goes first, so that its approval holds. */
async function askAnyMaster(
  job: PreviewJob,
  step: ScriptStep,
  inputs: Inputs,
  earlier: ReleasePreview | undefined,
): Promise<ReleasePreview> {
  const chosen = earlier?.changes.find((change) => change.step === step.id)?.host ?? [];
  const work = step.work.map((share) => ({ ...share, inputs: { ...share.inputs, ...inputs } }));
  const failures = [];
  for (const host of new Set([chosen, work.map((share) => share.host)].flat())) {
    const preview = await previewScript(job, { step: { ...step, work }, host });
    const { changes, diffs, problems, lines } = preview;
    if (problems.length === 0) {
      return { changes, diffs, problems, release: Release.parse(JSON.parse(collectFacts(lines).release ?? '')) };
    }
    if (isConclusive(preview)) return { ...NOTHING, problems };
    failures.push(...problems);
  }
  return { ...NOTHING, problems: failures };
}

/** The cluster says which image is meant, Git has its file, and the cluster says what else that file would change. */
async function previewThroughGit(job: PreviewJob, step: ScriptStep): Promise<ReleasePreview> {
  const head = await requireRepository(job.context).fetch();
  const found = await askAnyMaster(job, step, { GIT: formatGitInput(head) }, job.state.preview);
  if (found.release === undefined) return found;
  const { current, to, fallback, isRunning, applier } = found.release;
  const line = findImageLine(head, found.release);
  const { file, image } = line;
  if (isRunning && image === current) return { ...NOTHING, release: found.release };
  const isAhead = ![current, to].includes(image);
  if (isAhead && applier !== '') {
    const fix = 'Wait until it has, or restore that line in Git.';
    throw new GitError(`${applier} has not applied ${nameVersion(image)} from ${file} yet.`, {
      code: 'KEYBUZZ_GIT_AHEAD',
      fix,
    });
  }
  const inputs = { GIT: formatGitInput(head, found.release) };
  const { changes, diffs, problems } = applier === '' ? await askAnyMaster(job, step, inputs, found) : found;
  if (problems.length > 0) return { ...NOTHING, problems };
  const restored = isAhead ? image : fallback;
  const release = { ...found.release, git: { file, hash: hashFile(head, line), current: image, fallback: restored } };
  if (image === to) return { changes, diffs, problems, release };
  const at = { host: GIT, target: file };
  return {
    changes: [{ ...at, step: 'commit', kind: 'commit', detail: `from ${image} to ${to}` }, ...changes],
    diffs: [{ ...at, text: ` ${file}:${line.number}\n-image: ${image}\n+image: ${to}` }, ...diffs],
    problems,
    release,
  };
}

/** The preview of the release, rollback or restart of an app. Throws like `takePreview`. */
export async function previewRelease(job: PreviewJob): Promise<ReleasePreview> {
  const { plan, preview } = job.state;
  // After a resume, the cluster no longer shows what to go back to.
  if (preview !== undefined && hasTouched(job.state)) {
    return { ...NOTHING, changes: preview.changes, release: preview.release };
  }
  const step = plan.steps.find((one) => one.kind === 'script');
  if (step === undefined) return NOTHING;
  try {
    return await (isThroughGit(job.state) ? previewThroughGit(job, step) : askAnyMaster(job, step, {}, preview));
  } catch (error) {
    if (!(error instanceof GitError)) throw error;
    return { ...NOTHING, problems: [{ host: GIT, step: 'commit', reason: error.message, fix: error.fix }] };
  }
}
