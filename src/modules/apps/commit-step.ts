import { setTimeout as delay } from 'node:timers/promises';
import * as z from 'zod';
import { ConfigError, readField } from '../../core/errors.ts';
import { sha256 } from '../../core/hash.ts';
import { findImageLine, replaceImage, toList, type Contents } from '../../git/manifests.ts';
import { GitError } from '../../git/program.ts';
import type { ImageLine } from '../../git/reader/contract.ts';
import { RUN_TRAILER, type Edit, type Repository, type Revision } from '../../git/repository.ts';
import { Image, nameVersion, splitImage, type Release } from '../contract/apps.ts';
import { GIT, isRollback, LocalStepBase } from '../contract/plan.ts';
import type { Change } from '../../jobs/run/events.ts';
import { type RunState, findStep } from '../../jobs/run/state.ts';
import type { WorkerContext, LocalKind } from '../../jobs/steps/worker-context.ts';

const GitStep = LocalStepBase.extend({ kind: z.literal('git') });
export type GitStep = z.infer<typeof GitStep>;

declare module '../contract/plan.ts' {
  interface StepsByKind {
    git: GitStep;
  }
}

/** Returns the apps' repository. Throws ConfigError if the worker's platform.yaml names none. */
export function requireRepository({ git }: WorkerContext): Repository {
  if (git !== undefined) return git;
  throw new ConfigError("The worker's platform.yaml has no apps.git.", {
    code: 'KEYBUZZ_PLAN_OUTDATED',
    fix: 'Restart the bot and the worker with the same file.',
  });
}

const RELEASE_TRAILER = /^KeyBuzz-Release: (?<app>\S{1,317}) (?<container>\S{1,63}) (?<from>\S+) (?<to>\S+)$/m;

/**
 * Returns the release that a commit message records, if any. Anybody who can push can forge such a message. A record that
 * switches to another image repository is ignored, because the plan of a rollback only shows tags and digests, and approvers
 * would not notice the switch.
 */
function readRecord(message: string): object[] {
  const record = RELEASE_TRAILER.exec(message)?.groups ?? {};
  const [from, to] = [Image.safeParse(record.from).data, Image.safeParse(record.to).data];
  return from !== undefined && to !== undefined && splitImage(from).repository === splitImage(to).repository
    ? [record]
    : [];
}

/**
 * Returns the input GIT of release-app.sh, as JSON. The input lists KeyBuzz's earlier releases. It also has the release's
 * manifest if KeyBuzz applies that manifest itself.
 */
export function formatGitInput(head: Revision, release?: Release): string {
  const history = head.messages.flatMap(readRecord);
  if (release?.applier !== '') return JSON.stringify({ history });
  return JSON.stringify({ history, manifest: toList(head, findImageLine(head, release), release) });
}

/** Hashes the manifest without its image. */
export const hashFile = (head: Contents, line: ImageLine): string => sha256(replaceImage(head, line, ''));

/**
 * Returns the line of the manifest that names the release's image. The line must name either `image` or the release's new image.
 * Throws GitError if the file has changed since the approved plan.
 */
export function findApprovedLine(head: Revision, release: Release, image: string | undefined): ImageLine {
  const line = findImageLine(head, release);
  const isSameFile =
    line.file === release.git?.file && (release.applier !== '' || hashFile(head, line) === release.git.hash);
  if (isSameFile && [image, release.to].includes(line.image)) return line;
  throw new GitError(`Someone else has changed ${line.file} since the plan.`, {
    code: 'KEYBUZZ_PLAN_OUTDATED',
    fix: 'Look at their commit, then try again.',
  });
}

function describePeople({ runId, person, approval, breakGlass }: RunState): string[] {
  const approvers = approval?.given.map((vote) => vote.person.name) ?? [];
  const nobody = breakGlass === undefined ? 'nobody (not required)' : 'nobody (break-glass)';
  return [RUN_TRAILER + runId, `Requested-by: ${person.name}`, `Approved-by: ${approvers.join(', ') || nobody}`];
}

const hasCommitOf = ({ messages }: Revision, { runId }: RunState): boolean =>
  messages.some((message) => message.includes(RUN_TRAILER + runId));

function editForRelease(head: Revision, state: RunState, release: Release): Edit | undefined {
  // A worker that was paused must not commit the release again. Another worker may have committed and reverted it meanwhile.
  if (hasCommitOf(head, state)) return undefined;
  const { app, container, from, to } = release;
  const line = findApprovedLine(head, release, release.git?.current);
  if (line.image === to) return undefined;
  const subject = `${state.plan.verb === 'rollback' ? `Roll back ${app} to` : `Release ${app}`} ${nameVersion(to)}`;
  // A rollback may replace a version that has never served traffic. Such a rollback gets no record in the history, so that no
  // later rollback returns to that version.
  const history = release.fallback === to ? [] : [`KeyBuzz-Release: ${app} ${container} ${from} ${to}`];
  const message = [subject, '', ...describePeople(state), ...history].join('\n');
  return { file: line.file, text: replaceImage(head, line, to), message };
}

function editForRevert(head: Revision, state: RunState, release: Release): Edit | undefined {
  const isCommitted = findStep(state, 'commit')?.hosts[0]?.status === 'ok';
  if (!isCommitted && !hasCommitOf(head, state)) return undefined;
  const line = findImageLine(head, release);
  const fallback = release.git?.fallback ?? release.fallback;
  if (line.image === fallback) return undefined;
  if (line.image !== release.to) {
    throw new GitError(`Someone else has changed the image in ${line.file}.`, {
      code: 'KEYBUZZ_PLAN_OUTDATED',
      fix: '',
    });
  }
  const subject = `Revert the release of ${release.app} ${nameVersion(release.to)}`;
  const message = [subject, '', ...describePeople(state)].join('\n');
  return { file: line.file, text: replaceImage(head, line, fallback), message };
}

/** The pauses between the attempts to push a revert. A short outage of the Git server must not leave a bad version in Git. */
const REVERT_PAUSES_MS = [2_000, 5_000, 15_000];

async function retrying(push: () => Promise<string>, [pauseMs, ...rest]: readonly number[]): Promise<string> {
  try {
    return await push();
  } catch (error) {
    if (pauseMs === undefined || readField(error, 'code') !== 'KEYBUZZ_GIT_FAILED') throw error;
    await delay(pauseMs);
    return retrying(push, rest);
  }
}

/** Commits the image of a release, or the previous image for a rollback step. It is safe to repeat. Throws GitError. */
export async function commitImage(context: WorkerContext, state: RunState, step: GitStep): Promise<Change[]> {
  const release = state.preview?.release;
  if (release?.git === undefined) return [];
  let file: string | undefined;
  const push = () =>
    requireRepository(context).commit((head) => {
      const edit = (isRollback(step) ? editForRevert : editForRelease)(head, state, release);
      file ??= edit?.file;
      return edit;
    });
  const commit = await retrying(push, isRollback(step) ? REVERT_PAUSES_MS : []);
  return file === undefined ? [] : [{ host: GIT, step: step.id, kind: 'commit', target: file, detail: commit }];
}

/** Commits the image of a release to Git. As a rollback, it commits the previous image. */
export const git: LocalKind<GitStep> = {
  schema: GitStep,
  // This step previews nothing. The step `rollout` shows the commit, because only the cluster can tell which image is meant.
  preview: () => Promise.resolve({}),
  apply: ({ context, state }, step) => commitImage(context, state, step),
};
