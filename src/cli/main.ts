#!/usr/bin/env node
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { startupSnapshot } from 'node:v8';
import { openCommands } from '../commands/open.ts';
import { RECOVERY_COMMANDS } from '../commands/planning/backups.ts';
import { loadTerminalConfig } from '../config/index.ts';
import { hasSettings, readTerminalEnvironment } from '../config/installation.ts';
import { explainError } from '../core/errors.ts';
import { projectFile } from '../core/project-file.ts';
import { completionScript } from '../terminal/completion.ts';
import { EXIT, exitCodeOfError } from '../terminal/exit-code.ts';
import { formatJson, jsonOfError, jsonOfReply } from '../terminal/json.ts';
import { runTerminal } from '../terminal/main.ts';
import { renderMessage } from '../terminal/render-message.ts';
import { detectStyle, escapeLines } from '../terminal/text.ts';
import { PROCESSES, usageMessage } from '../terminal/usage.ts';

function writeLine(text: string): void {
  process.stdout.write(`${text}\n`);
}

/** Escaped, since an error may quote what somebody typed or a host printed. */
function writeError(text: string): void {
  process.stderr.write(`${escapeLines(text).join('\n')}\n`);
}

function warn(what: string, error: unknown): void {
  writeError(`warning: ${what}: ${explainError(error)}`);
}

/** Waits until everything is written: `process.exit` would drop what didn't fit into a pipe. */
async function flush(stream: NodeJS.WriteStream): Promise<void> {
  if (stream.writableLength > 0) await new Promise((resolve) => stream.write('', resolve));
}

function version(): string {
  const manifest = JSON.parse(readFileSync(projectFile('package.json'), 'utf8')) as { version: string };
  return manifest.version;
}

async function runVerb(args: readonly string[]): Promise<number> {
  const config = loadTerminalConfig(readTerminalEnvironment());
  const caller = {
    identity: { via: 'terminal' as const, login: config.login, loginUid: config.loginUid },
    channel: '',
  };
  const { engine, findApprovers, execute } = await openCommands({ config, warn });
  const stop = new AbortController();
  process.on('SIGINT', () => (stop.signal.aborted ? process.exit(EXIT.detached) : stop.abort()));
  try {
    return await runTerminal(args, {
      execute: (text) => execute(text, { ...caller, interaction: randomUUID() }),
      engine,
      findApprovers,
      write: (text) => process.stdout.write(text),
      writeError: (text) => process.stderr.write(text),
      style: detectStyle(process.stdout),
      signal: stop.signal,
    });
  } finally {
    await engine.close();
  }
}

const SETUP_NAMES = ['setup', 'people', 'assistant', 'doctor'] as const;

async function runSetupCommand(name: (typeof SETUP_NAMES)[number], args: readonly string[]): Promise<number> {
  const { SETUP_COMMANDS } = await import('./setup.ts');
  const { reply, text, exit } = await SETUP_COMMANDS[name](args);
  writeLine(args.includes('--json') ? formatJson(jsonOfReply(reply, exit)) : text);
  return exit;
}

async function runRecovery(args: readonly string[]): Promise<number> {
  const recovery = await import('./recovery.ts');
  const lines = await recovery.runRecovery(
    args.filter((word) => word !== '--json'),
    writeError,
  );
  const document = jsonOfReply({ kind: 'recovery', lines }, EXIT.ok);
  writeLine(args.includes('--json') ? formatJson(document) : lines.join('\n'));
  return EXIT.ok;
}

/** The process that these arguments start, if any. `start redis` is about Redis. */
function findProcess([first, ...rest]: readonly string[]) {
  return rest.every((word) => word.startsWith('-')) ? PROCESSES.find((name) => name === first) : undefined;
}

const isHelpFlag = (word: string): boolean => word === '--help' || word === '-h';

/** Whether they ask for help that only the terminal has, or for any before the setup. */
function wantsUsage(args: readonly string[]): boolean {
  const [word, topic] = args;
  if (findProcess(args) !== undefined) return args.some(isHelpFlag);
  if (word !== 'help') return word === undefined || isHelpFlag(word);
  return topic === undefined ? !hasSettings() : [...SETUP_NAMES, 'mcp', 'completion'].includes(topic);
}

async function run(args: readonly string[]): Promise<number> {
  if (wantsUsage(args)) {
    writeLine(renderMessage(usageMessage(), detectStyle(process.stdout)).join('\n'));
    return EXIT.ok;
  }
  const [word] = args;
  const name = findProcess(args);
  if (name !== undefined) {
    // Imported late: the packages for Slack, BullMQ and SSH take longer to load than any verb takes to answer.
    const { runBot, runWorker, runBoth } = await import('./processes.ts');
    const processes = { bot: runBot, worker: runWorker, start: () => runBoth(import.meta.filename) };
    return processes[name]();
  }
  if (word === 'mcp') return (await import('./mcp.ts')).runMcp(args.slice(1), { version: version(), warn });
  const setupName = SETUP_NAMES.find((one) => one === word);
  if (setupName !== undefined) return runSetupCommand(setupName, args.slice(1));
  if (RECOVERY_COMMANDS.includes(args.slice(0, 2).join(' '))) return runRecovery(args);
  if (word === '--version' || word === '-v') writeLine(version());
  else if (word === 'completion') writeLine(completionScript(args.slice(1)));
  else return runVerb(args);
  return EXIT.ok;
}

/** Prints the error as text or JSON, and returns the exit code. */
function reportError(error: unknown, args: readonly string[]): number {
  const exit = exitCodeOfError(error);
  const isJson = args.includes('--json') && findProcess(args) === undefined;
  if (isJson) writeLine(formatJson(jsonOfError(error, exit)));
  else writeError(explainError(error));
  return exit;
}

async function main(args: readonly string[]): Promise<void> {
  // packaging/keybuzz hides flags from Node behind a space.
  const words = args.map((word) => word.replace(/^ -/, '-'));
  // In case Node ends first, with nothing left to wait for.
  process.exitCode = EXIT.failed;
  // The reader of a pipe may exit first (`keybuzz runs | head -1`).
  process.stdout.on('error', () => process.exit(EXIT.failed));
  const exitCode = await run(words).catch((error: unknown) => reportError(error, words));
  await Promise.all([flush(process.stdout), flush(process.stderr)]);
  process.exit(exitCode);
}

// The package starts `help` and `status` from a snapshot, which has no script among its arguments.
if (startupSnapshot.isBuildingSnapshot()) startupSnapshot.setDeserializeMainFunction(() => main(process.argv.slice(1)));
else void main(process.argv.slice(2));
