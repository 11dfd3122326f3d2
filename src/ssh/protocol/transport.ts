import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { projectFile } from '../../core/project-file.ts';
import type { Secret } from '../../core/secret.ts';
import { quote, quoteAll } from '../../core/quote.ts';
import { buildStart } from './frames.ts';
import { scriptDefect, assertAssembled, type AssembledScript, type Inputs } from './target.ts';

/** A script, ready to be sent to a host. */
export interface Transport {
  /**
   * For the login shell: one line that means the same to sh, bash, zsh, fish and tcsh. Other users of the host can see
   * it; the script, its inputs and its secrets go to stdin.
   */
  command: string;
  stdin: string;
  /** Printed just before the script starts. Anything earlier comes from the login shell. */
  marker: string;
  /** Begins each frame of the script's output. */
  nonce: string;
}

/** Where hosts have their programs. */
const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin';

/** The one variable of the login that a script needs, one of read.sh, then those of bash itself, as patterns. */
const KEPT =
  'SSH_CONNECTION|KEYBUZZ_ALONE|BASH*|EPOCH*|FUNCNAME|HOSTNAME|IFS|LINENO|OPTIND|PIPESTATUS|PWD|RANDOM|SRANDOM|SECONDS';

/**
 * Start-up files may set anything, such as DOCKER_HOST. A read-only variable can at least be kept from programs. The
 * names pass through the pipe of a here-string, which holds 64 KiB, because a command substitution would fork.
 */
const UNSET_VARIABLES = [
  'shopt -s extglob',
  `{ compgen -v -X '@(${KEPT})' >/dev/fd/0 || exit 1; read -r -N 65536 KEYBUZZ_NAMES; } <<<''`,
  'shopt -u extglob',
  '{ unset -v $KEYBUZZ_NAMES || export -n $KEYBUZZ_NAMES; } 2>/dev/null',
  'unset -v KEYBUZZ_NAMES BASH_ENV',
].join('\n');

const VARIABLE_NAME = /^[A-Z][A-Z0-9_]{0,99}$/;

/** These would change the behaviour of the shell or its children. */
const RESERVED =
  /^(?:BASH.*|KEYBUZZ_.*|LD_.*|LC_.*|PATH|IFS|ENV|HOME|SHELL|PS[0-4]|CDPATH|UID|EUID|PPID|OPT.*|LANG|TERM)$/;

/** Delay between SIGTERM and SIGKILL after the time limit. */
const KILL_AFTER_SECONDS = 5;

/**
 * Shell assignments for a script's inputs. They are not exported, so that child processes don't have them in their
 * environment. Throws DefectError for a forbidden name.
 */
export function buildAssignments(inputs: Inputs): string {
  const assignments = Object.entries(inputs).map(([name, value]) => {
    if (!VARIABLE_NAME.test(name) || RESERVED.test(name)) {
      throw scriptDefect(`${JSON.stringify(name)} can't be the name of an input or a secret.`);
    }
    // A variable that sshd has put into the environment would stay exported without `unset`.
    return `unset -v ${name}\n${name}=${typeof value === 'string' ? quote(value) : `(${quoteAll(value)})`}\n`;
  });
  return assignments.join('');
}

/** The same for secrets. */
export function buildSecretAssignments(secrets: readonly Secret[]): string {
  return buildAssignments(Object.fromEntries(secrets.map((secret) => [secret.name, secret.reveal()])));
}

/**
 * Builds the exec for a read-only script. The host enforces the time limit. stderr goes to stdout, so that the lines
 * keep their order.
 */
export function buildRead(request: {
  script: AssembledScript;
  inputs: Inputs;
  mode: 'read' | 'check';
  secrets: readonly Secret[];
  timeoutSeconds: number;
}): Transport {
  assertAssembled(request.script);
  const limit = assertSeconds(request.timeoutSeconds);
  const body = [
    'exec 2>&1',
    `export KEYBUZZ_MODE=${request.mode}`,
    buildAssignments(request.inputs) + buildSecretAssignments(request.secrets) + request.script.text,
  ].join('\n');
  const { command, stdin, marker, nonce } = wrap(body);
  const given = `KEYBUZZ_LENGTH=${Buffer.byteLength(stdin)} KEYBUZZ_LIMIT=${limit} KEYBUZZ_GRACE=${KILL_AFTER_SECONDS}`;
  const inLoginShell = `test "$0" = bash && eval '${given};' ${loadReadScript()}`;
  const inNewShell = `exec timeout --kill-after=${KILL_AFTER_SECONDS} ${limit} ${command}`;
  return { command: `${inLoginShell}; ${inNewShell}`, stdin, marker, nonce };
}

let readScript: string | undefined;

/**
 * read.sh as one word for `eval`, without comments and indentation. What fish or tcsh would interpret between single
 * quotes is escaped, for bash to restore.
 */
function loadReadScript(): string {
  if (readScript !== undefined) return readScript;
  const escaped = loadScripts('read.sh')
    .replace(/^ *(?:#.*\n)?/gm, '')
    .replace(/[\n'!\\]/g, (character) => `\\x${Buffer.from(character).toString('hex')}`);
  readScript = quote(`eval $'${escaped}'`);
  return readScript;
}

/**
 * Wraps every text that is sent to a host, so that it runs the same whatever the host's language, login shell and
 * start-up files are. It runs only if all of it has arrived.
 */
export function wrap(text: string, args: readonly string[] = []): Transport {
  const nonce = randomUUID();
  const stdin = [
    // A shell that .bashrc or a forced command starts instead of our command would take stdin for its own script.
    'test "${KEYBUZZ_TEXT+ours}" || exit 1',
    UNSET_VARIABLES,
    `export HOME=~ LC_ALL=C PATH=${SYSTEM_PATH}`,
    `set -- ${quoteAll(args)}`,
    buildStart(nonce),
    text,
  ].join('\n');
  // -p: ignore BASH_ENV, and functions and options in the environment.
  return { command: `bash --norc -p -c ${quote(buildLoader(stdin))}`, stdin, marker: `KEYBUZZ ${nonce}\n`, nonce };
}

/** The command for `bash -c` that reads this text from stdin and runs it. `bash -s` would read it byte by byte. */
export function buildLoader(text: string): string {
  return `LC_ALL=C read -r -N ${Buffer.byteLength(text)} KEYBUZZ_TEXT && eval "$KEYBUZZ_TEXT"`;
}

/** Concatenates files of src/ssh/scripts. */
export function loadScripts(...names: string[]): string {
  return names.map((name) => readFileSync(projectFile(`src/ssh/scripts/${name}`), 'utf8')).join('\n');
}

/** Throws DefectError unless it is a positive integer: it becomes part of a command line. */
export function assertSeconds(seconds: number): number {
  if (Number.isSafeInteger(seconds) && seconds > 0) return seconds;
  throw scriptDefect(`The time limit of a script is ${seconds}, not a whole number of seconds above 0.`);
}
