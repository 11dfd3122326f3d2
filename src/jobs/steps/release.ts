import { setTimeout as delay } from 'node:timers/promises';
import { ConfigError, readField } from '../../core/errors.ts';
import { sha256 } from '../../core/hash.ts';
import { findImageLine, replaceImage, toList, type Contents } from '../../git/manifests.ts';
import { GitError } from '../../git/program.ts';
import type { ImageLine } from '../../git/reader/contract.ts';
import { RUN_TRAILER, type Edit, type Repository, type Snapshot } from '../../git/repository.ts';
import { GIT, Image, nameVersion, splitImage, type Release } from '../../modules/contract/apps.ts';
import type { HostAnswer } from '../../modules/contract/checks.ts';
import type { GitStep, Inputs, ScriptStep } from '../../modules/contract/plan.ts';
import type { Change } from '../run/events.ts';
import { findStep, isRollback } from '../run/release.ts';
import type { RunState } from '../run/state.ts';
import type { WorkerContext } from './worker-context.ts';

/** Throws ConfigError when the worker's platform.yaml names no repository. */
export function requireRepository({ git }: WorkerContext): Repository {
  if (git !== undefined) return git;
  throw new ConfigError("The worker's platform.yaml has no apps.git.", {
    code: 'KEYBUZZ_PLAN_OUTDATED',
    fix: 'Restart the bot and the worker with the same file.',
  });
}

export const isThroughGit = ({ plan }: RunState): boolean => plan.steps.some(({ kind }) => kind === 'git');

const RELEASE_TRAILER = /^KeyBuzz-Release: (?<app>\S{1,317}) (?<container>\S{1,63}) (?<from>\S+) (?<to>\S+)$/m;

/**
 * The release that a commit message records, if any. Whoever can push can write such a message. The plan of a rollback
 * only shows tags and digests, so a record that leads to another image repository is ignored.
 */
function readRecord(message: string): object[] {
  const record = RELEASE_TRAILER.exec(message)?.groups ?? {};
  const [from, to] = [Image.safeParse(record.from).data, Image.safeParse(record.to).data];
  return from !== undefined && to !== undefined && splitImage(from).repository === splitImage(to).repository
    ? [record]
    : [];
}

/** The input GIT of release-app.sh: our earlier releases, and with `release` the file that is ours to apply. */
export function formatGitInput(head: Snapshot, release?: Release): string {
  const history = head.messages.flatMap(readRecord);
  if (release?.applier !== '') return JSON.stringify({ history });
  return JSON.stringify({ history, manifest: toList(head, findImageLine(head, release), release) });
}

/** Identifies all that applying the line's file would set, besides the image. */
export const hashFile = (head: Contents, line: ImageLine): string => sha256(replaceImage(head, line, ''));

/** The line of a release. Throws GitError if it is no longer what was approved; `image` is what it may name besides `to`. */
function findApprovedLine(head: Snapshot, release: Release, image: string | undefined): ImageLine {
  const line = findImageLine(head, release);
  const isSameFile =
    line.file === release.git?.file && (release.applier !== '' || hashFile(head, line) === release.git.hash);
  if (isSameFile && [image, release.to].includes(line.image)) return line;
  throw new GitError(`Someone else has changed ${line.file} since the plan.`, {
    code: 'KEYBUZZ_PLAN_OUTDATED',
    fix: 'Look at their commit, then try again.',
  });
}

/** What the scripts of a release get from its preview and from Git; nothing in other runs. */
export async function loadReleaseInputs(context: WorkerContext, state: RunState, step: ScriptStep): Promise<Inputs> {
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
    // The script decides: it may be running already, started by a worker that has died.
    return { RELEASE, GIT: JSON.stringify({ problem: error.message }) };
  }
}

function describePeople({ runId, person, approval, breakGlass }: RunState): string[] {
  const approvers = approval?.given.map((vote) => vote.person.name) ?? [];
  const nobody = breakGlass === undefined ? 'nobody (not required)' : 'nobody (break-glass)';
  return [RUN_TRAILER + runId, `Requested-by: ${person.name}`, `Approved-by: ${approvers.join(', ') || nobody}`];
}

const hasCommitOf = ({ messages }: Snapshot, { runId }: RunState): boolean =>
  messages.some((message) => message.includes(RUN_TRAILER + runId));

function editForRelease(head: Snapshot, state: RunState, release: Release): Edit | undefined {
  // A worker that was paused must not repeat what another has committed and reverted since.
  if (hasCommitOf(head, state)) return undefined;
  const { app, container, from, to } = release;
  const line = findApprovedLine(head, release, release.git?.current);
  if (line.image === to) return undefined;
  const subject = `${state.plan.verb === 'rollback' ? `Roll back ${app} to` : `Release ${app}`} ${nameVersion(to)}`;
  // What a rollback ends, if it never got to serve, is nothing to go back to.
  const history = release.fallback === to ? [] : [`KeyBuzz-Release: ${app} ${container} ${from} ${to}`];
  const message = [subject, '', ...describePeople(state), ...history].join('\n');
  return { file: line.file, text: replaceImage(head, line, to), message };
}

function editForRevert(head: Snapshot, state: RunState, release: Release): Edit | undefined {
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

/** A short outage of the server must not leave a bad version in Git. */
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

/** Commits the image of a release, or the previous one again. Safe to repeat. Throws GitError. */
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

/** The images that Git names, as the answer of one more host; none without a repository. */
export async function askGit({ git }: WorkerContext): Promise<HostAnswer[]> {
  if (git === undefined) return [];
  const answer = { host: GIT, facts: {}, checks: [], reason: '' };
  try {
    const lines = (await git.peek()).lines.filter(({ overriddenIn }) => overriddenIn === '');
    return [{ ...answer, outcome: 'ok', facts: { images: JSON.stringify(lines) } }];
  } catch (error) {
    if (!(error instanceof GitError)) throw error;
    return [{ ...answer, outcome: 'failed', reason: error.message }];
  }
}
