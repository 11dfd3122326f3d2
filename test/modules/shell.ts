import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { quote } from '../../src/core/quote.ts';
import { listLibraries, loadLibrary, resolveNeeds } from '../../src/modules/shared/assemble-script.ts';
import { createLineReader, type ProtocolLine } from '../../src/ssh/protocol/lines.ts';
import type { Inputs } from '../../src/ssh/protocol/target.ts';
import { buildAssignments, buildLoader } from '../../src/ssh/protocol/transport.ts';

const MODULES = join(import.meta.dirname, '../../src/modules');

/** How a script ended, and what it printed. */
export interface Ran {
  exitCode: number | null;
  output: string;
  lines: readonly ProtocolLine[];
  /** Each `::change`, as `kind target detail`. */
  changes: string[];
  /** The diff lines of all changes. */
  diff: string[];
  facts: Record<string, string>;
}

export interface RunOptions {
  mode?: 'check' | 'apply' | 'read';
  /** Libraries before the body, as in a script's `# needs:` line. */
  needs?: string[];
  /** The module that the script belongs to: its own libraries need no `redis/` before their names. */
  module?: string;
  secrets?: Record<string, string>;
  inputs?: Inputs;
  /** For a body that passes texts from the test to a function. */
  args?: string[];
  /** Python that is added to the end of our files, by the file's name. It can replace their functions and constants. */
  python?: Record<string, string>;
  path?: string;
}

/** The `needs` of a module's script, such as `redis/deploy-server.sh`. */
export function listNeeds(script: string): string[] {
  return listLibraries(script).map((path) => path.replace(/\/.*\//, '/'));
}

/** The functions of a module's script, `redis/deploy-server.sh`, without its last line, which would run it. */
export function loadFunctions(script: string): string {
  return readFileSync(join(MODULES, script.replace('/', '/scripts/')), 'utf8').replace(/^main "\$@".*$/m, '');
}

/** Runs a body as the worker runs a script: in real bash, on stdin, inputs and secrets as unexported variables. */
export async function runShell(body: string, options: RunOptions = {}): Promise<Ran> {
  const { mode = 'apply', needs = ['lib.sh'], secrets = {}, inputs = {}, args = [], module = '', path } = options;
  // A test that calls no Python also runs on a machine without Python.
  const shared = resolveNeeds(needs, module).map((library) => loadLibrary(library).replace(/^require_python$/m, ''));
  const assignments = buildAssignments({ SECRET_NAMES: Object.keys(secrets), ...inputs, ...secrets });
  const main = `main() {\n${body}\n}\nmain "$@" </dev/null`;
  // The history of the machine's own disks would carry over from one test to the next.
  const isolation = [['volumes.py', 'DISK_HISTORY = "/nonexistent/disk"']];
  const patches = [...isolation, ...Object.entries(options.python ?? {})].map(
    ([file, python]) => `declare -A PYTHON_FILES[${file}]+=${quote(`\n${python}\n`)}`,
  );
  const text = ['exec 2>&1', assignments, ...shared, ...patches, 'PYTHON_CACHE=/dev/null', main].join('\n');
  const env = { PATH: path ?? process.env.PATH ?? '', KEYBUZZ_MODE: mode };
  const child = spawn('bash', ['--norc', '-c', buildLoader(text), 'bash', ...args], {
    env,
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (part: string) => (output += part));
  child.stdin.end(text);
  const [exitCode] = (await once(child, 'close')) as [number | null];
  const reader = createLineReader();
  for (const line of output.split('\n').slice(0, -1)) reader.read(line);
  return { exitCode, output, ...readLines(reader.lines), lines: reader.lines };
}

function readLines(lines: readonly ProtocolLine[]): Pick<Ran, 'changes' | 'diff' | 'facts'> {
  const changes = lines.flatMap((line) => (line.kind === 'change' ? [line] : []));
  return {
    changes: changes.map((line) => `${line.changeKind} ${line.target} ${line.detail}`.trim()),
    diff: changes.flatMap((line) => line.diff),
    facts: Object.fromEntries(lines.flatMap((line) => (line.kind === 'fact' ? [[line.key, line.value]] : []))),
  };
}
