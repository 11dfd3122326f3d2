import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { answerTo } from '../sandbox/web/client.ts';
import { CERTIFICATES, HOMES, inRoot, makeRoot, must, type User } from './root.ts';
import { ROOT } from './stages.ts';

// `newcomer.ts [--ordinary]`: keeps the README's promise on a fresh Debian that has git and Node only. There
// root, or an ordinary user who finds a redis-server installed, gets the packages, plays the demo and runs the tests.
// Needs root, mmdebstrap, and a way to the registries.

const TYPED = '/keybuzz status';

const DEMO_LIMIT_MS = 10 * 60_000;

/** Sends Ctrl-C to the demo when its input ends, then lists the remaining processes: only grep itself should be left. */
const DEMO = `
set -m
npm run demo </dev/null &
{ read -r; kill -INT -- -$!; } <&0 &
wait %1
echo "The demo ended with $?."
exec grep -aH . /proc/[0-9]*/cmdline`;

/** Runs a script in the clone; its processes see only each other, and end with it. */
function inClone(root: string, user: User, script: string): string[] {
  const apart = ['unshare', '--mount', '--pid', '--fork', '--kill-child', `--mount-proc=${root}/proc`];
  // As on a real machine, / must be a mount point, or findmnt finds no file system.
  const mounted = ['sh', '-c', 'mount --rbind "$0" "$0" && exec "$@"', root];
  return [...apart, ...mounted, ...inRoot(root, user, CERTIFICATES, ['bash', '-c', `cd ~/keybuzz\n${script}`])];
}

/** Runs the demo until the bot has replied, and ends it. Throws without a reply, or if anything is left behind. */
async function playDemo(root: string, user: User): Promise<void> {
  const [program = '', ...args] = inClone(root, user, DEMO);
  const demo = spawn(program, args, {
    stdio: ['pipe', 'pipe', 'inherit'],
    timeout: DEMO_LIMIT_MS,
    killSignal: 'SIGKILL',
  });
  let answer = '';
  let said = '';
  try {
    for await (const line of createInterface({ input: demo.stdout })) {
      process.stdout.write(`${line.replaceAll('\0', ' ')}\n`);
      said += `${line}\n`;
      const [, url] = /^Open (\S+) /.exec(line) ?? [];
      if (url === undefined) continue;
      if (!(await fetch(url)).ok) throw new Error(`${url} does not answer.`);
      answer = await answerTo(TYPED, url);
      process.stdout.write(`${TYPED}: ${answer}\n`);
      demo.stdin.end();
    }
  } finally {
    demo.kill('SIGKILL');
  }
  if (!answer.includes('service')) throw new Error(`The bot did not answer ${TYPED}.`);
  if (!/^The demo ended with 130\.\n\/proc\/1\/.*\n$/m.test(said)) throw new Error('The demo did not end cleanly.');
}

function run(root: string, user: User, command: string): void {
  const [program = '', ...args] = inClone(root, user, command);
  const started = performance.now();
  const { status } = spawnSync(program, args, { stdio: ['ignore', 'inherit', 'inherit'] });
  if (status !== 0) throw new Error(`\`${command}\` ended with ${status ?? 'a signal'}.`);
  process.stdout.write(`ok: ${command}, ${Math.round((performance.now() - started) / 1000)} s\n`);
}

const { values } = parseArgs({ options: { ordinary: { type: 'boolean' } } });
const user = values.ordinary === true ? 'node' : 'root';
const directory = mkdtempSync(join(tmpdir(), 'keybuzz-newcomer-'));
try {
  const root = join(directory, 'root');
  makeRoot(root, user === 'root' ? ['git'] : ['git', 'redis-server']);
  const clone = join(root, HOMES[user], 'keybuzz');
  must(['git', 'clone', '--quiet', '--no-hardlinks', ROOT, clone], 'git clone');
  must(['chroot', root, 'chown', '-R', `${user}:`, join(HOMES[user], 'keybuzz')], `it belongs to ${user}`);
  run(root, user, 'npm ci');
  await playDemo(root, user);
  run(root, user, 'npm test');
} finally {
  rmSync(directory, { recursive: true, force: true });
}
