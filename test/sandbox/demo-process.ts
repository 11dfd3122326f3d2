import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { filesIn, findProcesses, untrackedFiles } from '../helpers/leftovers.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** What is left of a demo that was ended: nothing but its exit code. */
export const NOTHING_LEFT = { code: 130, files: [], processes: [], page: 'ECONNREFUSED', untracked: [] };

/** The error with which a connection to the address is refused; `open` when it is not. */
async function tryConnect(url: string): Promise<string> {
  const socket = connect(Number(new URL(url).port), '127.0.0.1');
  const answer = await once(socket, 'connect').then(
    () => 'open',
    (error: unknown) => (error as NodeJS.ErrnoException).code ?? '',
  );
  socket.destroy();
  return answer;
}

/** A demo as somebody started it in a terminal. */
export interface Demo {
  /** Its page's address. */
  url: string;
  /** Runs `keybuzz` in a terminal. */
  command: string;
  /** The command for an MCP client. */
  mcpCommand: string;
  /** What it has printed since it named its page. */
  output: () => string;
  /** Presses Ctrl-C, and says what is left: {@link NOTHING_LEFT}. */
  close: () => Promise<object>;
}

/** Starts the demo and waits for its page. Rejects with its output if it exits first. */
export async function startDemo(): Promise<Demo> {
  const before = untrackedFiles();
  const directory = mkdtempSync(join(tmpdir(), 'kb-demo-'));
  const child = spawn(process.execPath, ['--import', 'tsx', join(ROOT, 'sandbox/demo.ts')], {
    cwd: ROOT,
    env: { PATH: process.env.PATH, TMPDIR: directory, HOME: directory },
    stdio: ['ignore', 'pipe', 'inherit'],
    // A process group of its own, which Ctrl-C ends as a whole.
    detached: true,
  });
  const ended = once(child, 'exit').then(([code]) => code as number | null);
  let startOutput = '';
  let [url, command, mcpCommand] = ['', '', ''];
  for await (const line of createInterface({ input: child.stdout })) {
    startOutput += `${line}\n`;
    [, url = '', command = '', mcpCommand = ''] =
      /^Open (\S+) .*\n.*: (\S+) status\n.*: (.+)$/m.exec(startOutput) ?? [];
    if (url !== '') break;
  }
  if (url === '') {
    rmSync(directory, { recursive: true });
    throw new Error(`The demo ended. Its output:\n${startOutput}`);
  }
  let output = '';
  child.stdout.on('data', (chunk) => (output += String(chunk))).resume();
  return {
    url,
    command,
    mcpCommand,
    output: () => output,
    async close() {
      process.kill(-(child.pid ?? 0), 'SIGINT');
      const code = await ended;
      const left = {
        code,
        files: filesIn(directory),
        processes: findProcesses(directory),
        page: await tryConnect(url),
      };
      rmSync(directory, { recursive: true });
      return { ...left, untracked: untrackedFiles().filter((file) => !before.includes(file)) };
    },
  };
}
