import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

/** A real repository with the branch main, and a colleague who pushes to it. */
export function openOrigin() {
  const directory = mkdtempSync(join(tmpdir(), 'keybuzz-origin-'));
  const [url, clone] = [join(directory, 'origin.git'), join(directory, 'clone')];
  const identity = ['-c', 'user.name=Colleague', '-c', 'user.email=colleague@example.org'];
  const git = (cwd: string, ...args: string[]) =>
    execFileSync('git', [...identity, ...args], { cwd, encoding: 'utf8', stdio: 'pipe' });
  git(directory, 'init', '--bare', '--initial-branch=main', url);
  git(directory, 'clone', url, clone);
  git(clone, 'commit', '--allow-empty', '--message=Start');
  git(clone, 'push', 'origin', 'HEAD:main');
  const hook = join(url, 'hooks/pre-receive');
  return {
    url,
    push(file: string, text: string): void {
      git(clone, 'pull', '--ff-only', 'origin', 'main');
      mkdirSync(dirname(join(clone, file)), { recursive: true });
      writeFileSync(join(clone, file), text);
      git(clone, 'add', file);
      git(clone, 'commit', `--message=Edit ${file}`);
      git(clone, 'push', 'origin', 'HEAD:main');
    },
    /** Pushes an entry that is no regular file. `content` is the target of a link, or the commit of a submodule. */
    pushEntry(mode: '120000' | '160000', file: string, content: string): void {
      git(clone, 'pull', '--ff-only', 'origin', 'main');
      writeFileSync(join(directory, 'blob'), content);
      const id = mode === '160000' ? content : git(clone, 'hash-object', '-w', join(directory, 'blob')).trim();
      git(clone, 'update-index', '--add', '--cacheinfo', `${mode},${id},${file}`);
      git(clone, 'commit', `--message=Add ${file}`);
      git(clone, 'push', 'origin', 'HEAD:main');
    },
    /** Adds a commit with this message. `levels` replaces all files with that many levels of ten empty folders each. */
    addCommit(message: string, levels = 0): void {
      const write = (input: string, ...args: string[]) =>
        execFileSync('git', [...identity, ...args], { cwd: url, encoding: 'utf8', input }).trim();
      let tree = levels === 0 ? 'main^{tree}' : write('', 'mktree');
      for (let level = 0; level < levels; level += 1) {
        const entry = `040000 tree ${tree}`;
        tree = write(Array.from({ length: 10 }, (_, name) => `${entry}\t${name}\n`).join(''), 'mktree');
      }
      git(url, 'update-ref', 'refs/heads/main', write(message, 'commit-tree', '-p', 'main', tree));
    },
    read: (file: string): string => git(url, 'show', `main:${file}`),
    /** The newest commits in this format of `git log`, the newest first. */
    log: (count: number, format = '%s'): string[] =>
      git(url, 'log', '-z', `-${count}`, `--format=${format}`, 'main').split('\0').slice(0, -1),
    /** Refuses all pushes until `unprotect`. */
    protect: () => writeFileSync(hook, '#!/bin/sh\necho main is protected; exit 1\n', { mode: 0o755 }),
    unprotect: () => rmSync(hook, { force: true }),
    close: () => rmSync(directory, { recursive: true }),
  };
}

export type Origin = ReturnType<typeof openOrigin>;
