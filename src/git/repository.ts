import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import PQueue from 'p-queue';
import { KeybuzzError } from '../core/errors.ts';
import { redactText } from '../core/secret-shapes.ts';
import { safeText } from '../core/text.ts';
import type { Platform } from '../inventory/index.ts';

/** Git has failed, or the repository is not as a release needs it. */
export class GitError extends KeybuzzError {}

/** The branch at one commit. */
export interface Snapshot {
  commit: string;
  /** The text of each YAML file below the configured path, by its path in the repository. */
  files: ReadonlyMap<string, string>;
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
  fetch(): Promise<Snapshot>;
  /** Like `fetch`, for checks: they share one fetch, and a slow server holds them up only briefly. */
  peek(): Promise<Snapshot>;
  /**
   * Commits an edit of the newest commit and pushes it, never with force. If the branch has moved, `makeEdit` is called
   * again; it returns undefined when nothing is left to do. Resolves to the new head.
   */
  commit(makeEdit: (head: Snapshot) => Edit | undefined): Promise<string>;
  close(): Promise<void>;
}

/** The start of a line in each of our commit messages. */
export const RUN_TRAILER = 'KeyBuzz-Run: ';

const TIMEOUT_SECONDS = 30;
const PEEK_SECONDS = 5;
const PUSHES_MAX = 5;
/** How many commits are fetched: a rollback looks for its release among them. */
const DEPTH = 1000;

/** A link must not lead us to the worker's own files, and the only byte that changes is one that we change. */
const OPTIONS = ['core.symlinks=false', 'core.autocrlf=false', 'gc.autoDetach=false'].flatMap((one) => ['-c', one]);

/** What the server has said, or else Git's first complaint. */
function findComplaint(stderr: string): string {
  const lines = stderr.split('\n').map((line) => line.trim());
  const remote = lines.flatMap((line) => /^remote: +(?:error: )?(.+)/.exec(line)?.[1] ?? []);
  const complaint = remote.join(' ') || (lines.find((line) => !/^(?:$|To |hint:|warning:)/i.test(line)) ?? '');
  return redactText(safeText(complaint.replace(/^fatal: |\.$/g, ''))).slice(0, 300);
}

async function runGit(directory: string, args: string[], failure = { what: 'Git failed', fix: '' }): Promise<string> {
  const fail = (why: string) =>
    new GitError(`${failure.what}: ${why}.`, { code: 'KEYBUZZ_GIT_FAILED', fix: failure.fix });
  // In a session of their own, git and ssh can't ask for a password, and can be killed together.
  const git = spawn('git', ['-C', directory, ...OPTIONS, ...args], {
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const closed = once(git, 'close', { signal: AbortSignal.timeout(TIMEOUT_SECONDS * 1000) }).catch(() => {
    if (git.pid === undefined) throw fail("git is not installed on the worker's machine");
    if (git.exitCode === null) process.kill(-git.pid);
    throw fail(`no response within ${TIMEOUT_SECONDS} s`);
  });
  const [stdout, stderr] = await Promise.all([readText(git.stdout), readText(git.stderr), closed]);
  if (git.exitCode !== 0) throw fail(findComplaint(stderr));
  return stdout;
}

async function checkOut(directory: string, commit: string, path: string): Promise<Snapshot> {
  const list = async (...args: string[]) => (await runGit(directory, args)).split('\0').filter(Boolean);
  await runGit(directory, ['checkout', '--quiet', '--force', commit]);
  const files = new Map<string, string>();
  for (const file of await list('ls-files', '-z', '--', path)) {
    if (/\.ya?ml$/.test(file)) files.set(file, await readFile(join(directory, file), 'utf8'));
  }
  return { commit, files, messages: await list('log', '-z', '--format=%B', `--grep=^${RUN_TRAILER}`) };
}

async function commitEdit(directory: string, parent: string, { file, text, message }: Edit): Promise<string> {
  await runGit(directory, ['checkout', '--quiet', '--force', parent]);
  await writeFile(join(directory, file), text);
  // A server may only accept the address of its own account.
  const email = (await runGit(directory, ['config', '--default=keybuzz@localhost', 'user.email'])).trim();
  const author = ['-c', 'user.name=KeyBuzz', '-c', `user.email=${email}`];
  await runGit(directory, [...author, '--literal-pathspecs', 'commit', '--quiet', '--message', message, '--', file]);
  return (await runGit(directory, ['rev-parse', 'HEAD'])).trim();
}

async function giveUpOn(url: string): Promise<never> {
  await delay(PEEK_SECONDS * 1000, undefined, { ref: false });
  throw new GitError(`Can't read ${url} within ${PEEK_SECONDS} s.`, { code: 'KEYBUZZ_GIT_FAILED', fix: '' });
}

/** Nothing is fetched until it is needed. The clone is in a temporary directory, until `close`. */
export function openRepository({ url, branch, path }: NonNullable<Platform['git']>): Repository {
  const queue = new PQueue({ concurrency: 1 });
  let directory = '';
  let last: Snapshot | undefined;
  let peeked: Promise<Snapshot> | undefined;

  async function discard(): Promise<void> {
    if (directory !== '') await rm(directory, { recursive: true, force: true });
  }

  async function fetch(): Promise<Snapshot> {
    try {
      if (!existsSync(directory)) {
        directory = await mkdtemp(join(tmpdir(), 'keybuzz-git-'));
        await runGit(directory, ['init', '--quiet']);
      }
      await runGit(directory, ['fetch', '--quiet', `--depth=${DEPTH}`, url, `+refs/heads/${branch}:refs/newest`], {
        what: `Can't read the branch ${branch} of ${url}`,
        fix: "Check apps.git in platform.yaml, and that the worker's user can clone it.",
      });
      const commit = (await runGit(directory, ['rev-parse', 'refs/newest'])).trim();
      if (last?.commit !== commit) last = await checkOut(directory, commit, path);
      return last;
    } catch (error) {
      // The clone itself may be damaged, as by a cleaner of temporary files.
      await discard();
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
          what: `The push to ${branch} was refused`,
          fix: `Let the worker's user push to ${branch}, then try again.`,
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
    fetch: () => queue.add(fetch),
    peek() {
      peeked ??= queue.add(fetch).finally(() => (peeked = undefined));
      return Promise.race([peeked, giveUpOn(url)]);
    },
    commit: (makeEdit) => queue.add(() => commit(makeEdit)),
    close: () => queue.add(discard),
  };
}
