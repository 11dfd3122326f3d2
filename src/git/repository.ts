import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import PQueue from 'p-queue';
import { readField } from '../core/errors.ts';
import { redactText } from '../core/secret-shapes.ts';
import { safeText } from '../core/text.ts';
import type { Platform } from '../inventory/index.ts';
import { readManifests, type Contents } from './manifests.ts';
import { GitError, LIMITS, runLimited, TOO_LARGE, tooLarge } from './program.ts';
import { CONTROLLER_KIND, isChart, isKustomization, isWithin, isYaml, resolve, type Tree } from './reader/contract.ts';

/** The branch at one commit. */
export interface Revision extends Contents {
  commit: string;
  /** The messages of KeyBuzz's own commits, the newest first. */
  messages: readonly string[];
}

export interface Edit {
  file: string;
  text: string;
  message: string;
}

/** The branch `apps.git` of platform.yaml, with the Git and SSH settings of the worker's user. Throws GitError. */
export interface Repository {
  fetch(): Promise<Revision>;
  /** Like `fetch`, for checks: they share one fetch, and a slow server holds them up only briefly. */
  peek(): Promise<Revision>;
  /**
   * Commits an edit of the newest commit and pushes it, never with force. If the branch has moved, `makeEdit` is called
   * again; it returns undefined when nothing is left to do. Resolves to the new head.
   */
  commit(makeEdit: (head: Revision) => Edit | undefined): Promise<string>;
  close(): Promise<void>;
}

/** The start of a line in each of our commit messages. */
export const RUN_TRAILER = 'KeyBuzz-Run: ';

const PEEK_SECONDS = 5;
const PUSHES_MAX = 5;
/** How many commits are fetched: a rollback looks for its release among them. */
const DEPTH = 1000;

/** How many files of a commit are read at most. */
const FILES_MAX = 20_000;

/** Our own commits are far smaller than this. `DEPTH` commits of this size fit into the limit on Git's output. */
const COMMIT_BYTES_MAX = 16_000;

const LINK_MODE = '120000';

/** An entry of `git ls-tree -lz` for a file or link. It has the mode, ID, size and path. */
const TREE_ENTRY = /(?<=^|\0)(\d+) blob (\w+) +(\w+)\t([^\0]+)\0/g;

/** What the server has said, or else Git's first complaint. */
function findComplaint(stderr: string): string {
  const lines = stderr
    .slice(0, 10_000)
    .split('\n')
    .map((line) => line.trim());
  const remote = lines.flatMap((line) => /^remote: +(?:error: )?(.+)/.exec(line)?.[1] ?? []);
  const complaint = remote.join(' ') || (lines.find((line) => !/^(?:$|To |hint:|warning:)/i.test(line)) ?? '');
  return redactText(safeText(complaint.replace(/^fatal: |\.$/g, ''))).slice(0, 300);
}

interface GitOptions {
  input?: string;
  /** For a command that talks to the server: the start of the message after a failure, and the fix. */
  failure?: { what: string; fix: string };
  /** The exit codes that mean success. */
  codes?: number[];
}

async function runGitForBytes(directory: string, args: string[], options: GitOptions = {}): Promise<Buffer> {
  const { input = '', failure = { what: 'Git failed', fix: '' }, codes = [0] } = options;
  const fail = (why: string) =>
    new GitError(`${failure.what}: ${why}.`, { code: 'KEYBUZZ_GIT_FAILED', fix: failure.fix });
  const all = ['-C', directory, '-c', 'gc.autoDetach=false', '-c', 'core.bigFileThreshold=32m', ...args];
  const { code, exceeded, stdout, stderr } = await runLimited('git', all, { input }).catch((error: unknown) => {
    throw fail(readField(error, 'code') === 'ENOENT' ? "git is not installed on the worker's machine" : String(error));
  });
  if (exceeded === 'seconds' && options.failure !== undefined) throw fail(`no response within ${LIMITS.seconds} s`);
  if (exceeded === 'seconds') throw tooLarge(`git ${args[0] ?? ''} took more than ${LIMITS.seconds} s`);
  if (exceeded !== undefined) throw tooLarge(`git ${args[0] ?? ''} printed more than ${LIMITS.outputMegabytes} MB`);
  if (code === null || !codes.includes(code)) throw fail(findComplaint(stderr));
  return stdout;
}

async function runGit(directory: string, args: string[], options?: GitOptions): Promise<string> {
  return (await runGitForBytes(directory, args, options)).toString();
}

/**
 * Reads the manifests below `apps.git.path`, and all that may use them from anywhere in the repository. No file is ever
 * checked out, so links, attributes and files that we don't need can't affect the worker's machine.
 */
async function readFiles(directory: string, commit: string, source: Tree['source']): Promise<Tree> {
  const listing = await runGit(directory, ['ls-tree', '-rlz', commit]);
  // `git grep` loads each file whole, one for each of its threads.
  for (const [, , , size, file = ''] of listing.matchAll(TREE_ENTRY)) {
    const isHuge = isYaml(file) && Number(size) > LIMITS.outputMegabytes * 1e6;
    if (isHuge) throw tooLarge(`${safeText(file.slice(0, 300))} is larger than ${LIMITS.outputMegabytes} MB`);
  }
  const search = ['grep', '-lzE', '--no-color', '--threads=1', CONTROLLER_KIND.source, commit, '--', '*.yaml', '*.yml'];
  const controllers = new Set((await runGit(directory, search, { codes: [0, 1] })).split('\0'));
  const path = resolve(source.path);
  const entries = [];
  for (const [, mode, id = '', , file = ''] of listing.matchAll(TREE_ENTRY)) {
    // No tool can check out a path that is much longer.
    if (file.length > 1024) continue;
    const isIncluder =
      mode === LINK_MODE || isKustomization(file) || isChart(file) || controllers.has(`${commit}:${file}`);
    if (isIncluder || (isYaml(file) && isWithin(path, file))) entries.push({ mode, id, file });
    if (entries.length > FILES_MAX) throw tooLarge(`it has more than ${FILES_MAX} manifests, overlays and links`);
  }
  const input = entries.map(({ id }) => `${id}\n`).join('');
  const blobs = await runGitForBytes(directory, ['cat-file', '--batch=%(objectsize)'], { input });
  const tree: Tree = { source, files: [], links: [] };
  let offset = 0;
  for (const { mode, file } of entries) {
    // Each blob is its size, a line end, its bytes and another line end.
    const start = blobs.indexOf('\n', offset) + 1;
    const end = start + Number(blobs.toString('utf8', offset, start));
    if (Number.isNaN(end)) throw new GitError('The clone lacks a file.', { code: 'KEYBUZZ_GIT_FAILED', fix: '' });
    (mode === LINK_MODE ? tree.links : tree.files).push([file, blobs.toString('utf8', start, end)]);
    offset = end + 1;
  }
  return tree;
}

async function readSnapshot(directory: string, commit: string, source: Tree['source']): Promise<Revision> {
  const contents = await readManifests(await readFiles(directory, commit, source));
  const ids = await runGit(directory, ['rev-list', `--max-count=${DEPTH}`, `--grep=^${RUN_TRAILER}`, commit, '--']);
  // Huge commit messages are skipped. Whoever can push can add our trailer to such a message, and a revert would not
  // remove the message from the history.
  const sizes = await runGit(directory, ['cat-file', '--batch-check=%(objectsize) %(objectname)'], { input: ids });
  const small = sizes.split('\n').filter((line) => Number.parseInt(line, 10) <= COMMIT_BYTES_MAX);
  const log = ['log', '-z', '--format=%B', '--encoding=none', '--no-walk=unsorted', '--stdin'];
  const input = small.map((line) => `${line.split(' ')[1] ?? ''}\n`).join('');
  const messages = input === '' ? [] : (await runGit(directory, log, { input })).split('\0').filter(Boolean);
  return { ...contents, commit, messages };
}

async function commitEdit(directory: string, parent: string, { file, text, message }: Edit): Promise<string> {
  await runGit(directory, ['update-ref', '--no-deref', 'HEAD', parent]);
  await runGit(directory, ['read-tree', parent]);
  const [mode = ''] = (await runGit(directory, ['--literal-pathspecs', 'ls-tree', parent, '--', file])).split(' ');
  const blob = (await runGit(directory, ['hash-object', '-w', '--stdin'], { input: text })).trim();
  await runGit(directory, ['update-index', '--cacheinfo', `${mode},${blob},${file}`]);
  // A server may only accept the address of its own account.
  const email = (await runGit(directory, ['config', '--default=keybuzz@localhost', 'user.email'])).trim();
  const author = ['-c', 'user.name=KeyBuzz', '-c', `user.email=${email}`];
  await runGit(directory, [...author, 'commit', '--quiet', '--message', message]);
  return (await runGit(directory, ['rev-parse', 'HEAD'])).trim();
}

/** Fetches the branch, and returns its newest commit. */
async function fetchNewest(directory: string, url: string, branch: string): Promise<string> {
  await runGit(directory, ['fetch', '--quiet', `--depth=${DEPTH}`, url, `+refs/heads/${branch}:refs/newest`], {
    failure: {
      what: `Can't read the branch ${branch} of ${url}`,
      fix: "Check apps.git in platform.yaml, and that the worker's user can clone it.",
    },
  });
  return (await runGit(directory, ['rev-parse', 'refs/newest'])).trim();
}

async function giveUpOn(url: string): Promise<never> {
  await delay(PEEK_SECONDS * 1000, undefined, { ref: false });
  throw new GitError(`Can't read ${url} within ${PEEK_SECONDS} s.`, { code: 'KEYBUZZ_GIT_FAILED', fix: '' });
}

/** Nothing is fetched until it is needed. The clone is in a temporary directory, until `close`. */
export function openRepository({ url, branch, path }: NonNullable<Platform['git']>): Repository {
  const queue = new PQueue({ concurrency: 1 });
  let directory = '';
  let last: Revision | undefined;
  /** The last commit that exceeded a limit. */
  let refused: { commit: string; error: GitError } | undefined;
  let peeked: Promise<Revision> | undefined;

  async function discard(): Promise<void> {
    if (directory !== '') await rm(directory, { recursive: true, force: true });
  }

  async function fetch({ isCheck } = { isCheck: false }): Promise<Revision> {
    let commit = '';
    try {
      if (!existsSync(directory)) {
        directory = await mkdtemp(join(tmpdir(), 'keybuzz-git-'));
        await runGit(directory, ['init', '--quiet']);
      }
      commit = await fetchNewest(directory, url, branch);
      // Checks come twice a minute, so they don't read a refused commit again. A release does, because the machine may
      // only have been busy.
      if (isCheck && refused?.commit === commit) throw refused.error;
      if (last?.commit !== commit) last = await readSnapshot(directory, commit, { url, branch, path });
      refused = undefined;
      return last;
    } catch (error) {
      if (error instanceof GitError && error.code === TOO_LARGE) refused = { commit, error };
      // The clone itself may be damaged, as by a cleaner of temporary files.
      else await discard();
      throw error;
    }
  }

  async function commit(makeEdit: Parameters<Repository['commit']>[0]): Promise<string> {
    let head = await fetch();
    for (let pushes = 1; ; pushes += 1) {
      const edit = makeEdit(head);
      if (edit === undefined) return head.commit;
      const parent = head.commit;
      const own = await commitEdit(directory, parent, edit);
      try {
        await runGit(directory, ['push', '--quiet', url, `${own}:refs/heads/${branch}`], {
          failure: {
            what: `The push to ${branch} was refused`,
            fix: `Let the worker's user push to ${branch}, then try again.`,
          },
        });
        return own;
      } catch (error) {
        // This also finds our own commit, if only the server's answer was lost.
        head = await fetch();
        if (head.commit === parent || pushes === PUSHES_MAX) throw error;
      }
    }
  }

  return {
    fetch: () => queue.add(() => fetch()),
    peek() {
      peeked ??= queue.add(() => fetch({ isCheck: true })).finally(() => (peeked = undefined));
      return Promise.race([peeked, giveUpOn(url)]);
    },
    commit: (makeEdit) => queue.add(() => commit(makeEdit)),
    close: () => queue.add(discard),
  };
}
