import { joinWords, viewRun, type Reply } from '../commands/index.ts';
import { printableJson } from '../core/text.ts';
import type { Engine, RunState } from '../jobs/index.ts';
import { withoutOutput } from '../presenters/run/output.ts';
import { planMessage, type Approvers } from '../presenters/run/plan.ts';
import { errorMessage, replyMessage } from '../presenters/reply-messages.ts';
import { EXIT, exitCodeOfError, exitCodeOfReply, exitCodeOfRun } from './exit-code.ts';
import { currentLine, progressLines, findQuestion } from './follow.ts';
import { formatJson, jsonOfError, jsonOfReply, type JsonFailure, type JsonReply } from './json.ts';
import { renderMessage } from './render-message.ts';
import type { Style } from './text.ts';
import { OPTIONS } from './usage.ts';

/** What the terminal needs from the process around it; tests give their own. */
export interface Terminal {
  /** Carries out one command as the person who is logged in here. */
  execute(commandText: string): Promise<Reply>;
  engine: Pick<Engine, 'watch' | 'hasWorker'>;
  /** Who is asked to approve a run. */
  findApprovers: (state: RunState) => Approvers;
  write(text: string): void;
  writeError(text: string): void;
  style: Style;
  /** Aborted when the person wants to stop watching (Ctrl-C). */
  signal: AbortSignal;
}

interface Options {
  isJson: boolean;
  isDetached: boolean;
  withChecks: boolean;
  withDiff: boolean;
  commandText: string;
}

const OWN_OPTIONS = new Set<string>(OPTIONS.map(([option]) => option));

/** Separates the terminal's own options from the command. */
function readOptions(args: readonly string[]): Options {
  return {
    isJson: args.includes('--json'),
    isDetached: args.includes('--detach'),
    withChecks: args.includes('--checks'),
    withDiff: args.includes('--diff'),
    commandText: joinWords(args.filter((argument) => !OWN_OPTIONS.has(argument))),
  };
}

type Followed = Extract<Reply, { kind: 'started' | 'decided' }>;

/** The run to watch after a reply; undefined when there is nothing to wait for. */
function runToFollow(reply: Reply): Followed | undefined {
  if (reply.kind === 'started') return reply;
  const goesOn = reply.kind === 'decided' && (reply.decision === 'approved' || reply.decision === 'resumed');
  return goesOn ? reply : undefined;
}

const NO_WORKER = `No worker is running, so this has to wait.
Start one: systemctl start keybuzz-worker (without systemd: keybuzz worker)
`;

/** Carries out the command, and warns if a run can't continue. */
async function execute(terminal: Terminal, text: string): Promise<Reply> {
  const reply = await terminal.execute(text);
  if (runToFollow(reply) !== undefined && !(await terminal.engine.hasWorker())) terminal.writeError(NO_WORKER);
  return reply;
}

async function follow(
  terminal: Terminal,
  { state: { runId }, isOutputHidden }: Followed,
  show: (state: RunState) => void,
): Promise<RunState | undefined> {
  let last: RunState | undefined;
  for await (const state of terminal.engine.watch(runId, { signal: terminal.signal, untilWaiting: true })) {
    last = isOutputHidden ? withoutOutput(state) : state;
    show(last);
  }
  return last;
}

function isSettled(state: RunState): boolean {
  return state.status === 'ended' || state.status === 'waiting-approval' || state.status === 'paused';
}

/** Removes the line that shows what a run does now. */
const ERASE_LINE = '\r\u001B[K';

/** Prints a run's progress until it ends or waits for people; returns the exit code. */
async function followLive(terminal: Terminal, run: Followed, options: Options): Promise<number> {
  const { style } = terminal;
  const isScreen = style.columns !== Infinity;
  const write = (lines: readonly string[], current = '') =>
    terminal.write(`${isScreen ? ERASE_LINE : ''}${lines.map((line) => `${line}\n`).join('')}${current}`);
  let before = run.state;
  const last = await follow(terminal, run, (state) => {
    const lines = progressLines(before, viewRun(state), {
      ...options,
      style,
      approvers: terminal.findApprovers(state),
    });
    write(lines, isScreen && !isSettled(state) ? currentLine(viewRun(state), style) : '');
    before = state;
  });
  if (last !== undefined && isSettled(last)) return exitCodeOfRun(last);
  write([`The run continues without you. See it: keybuzz runs ${run.state.runId}`]);
  return EXIT.detached;
}

async function runJson(terminal: Terminal, options: Options): Promise<number> {
  const print = (document: JsonReply | JsonFailure) => {
    terminal.write(`${formatJson(document)}\n`);
    return document.exit;
  };
  try {
    const reply = await execute(terminal, options.commandText);
    const run = options.isDetached ? undefined : runToFollow(reply);
    if (run === undefined) return print(jsonOfReply(reply, exitCodeOfReply(reply)));
    const last = (await follow(terminal, run, () => undefined)) ?? run.state;
    const exit = isSettled(last) ? exitCodeOfRun(last) : EXIT.detached;
    return print(jsonOfReply({ ...run, state: last }, exit));
  } catch (error) {
    return print(jsonOfError(error, exitCodeOfError(error)));
  }
}

/** Formats a reply as lines. There are no lines if the answer will follow when the run ends. */
function replyLines(reply: Reply, terminal: Terminal, { isDetached, withDiff }: Options): string[] {
  const { style, findApprovers } = terminal;
  if (reply.kind === 'audit-export') {
    if (reply.isCut) terminal.writeError('There are more events than one export can hold. Narrow it down.\n');
    return reply.lines.map(printableJson);
  }
  if (reply.kind === 'started' && viewRun(reply.state).isQuestion && !isDetached) return [];
  if (reply.kind !== 'run') return renderMessage(replyMessage(reply, viewRun), style);
  const state = viewRun(reply.state);
  const shown = renderMessage(withDiff ? planMessage(state, true) : replyMessage(reply, viewRun), style);
  const question = findQuestion(state, findApprovers(state));
  return question === undefined ? shown : [...shown, '', ...renderMessage(question, style)];
}

/**
 * Carries out one operator command given as process arguments and returns the exit code (docs/terminal.md). Output goes
 * to `write`, errors to `writeError`; with `--json` one document goes to `write` whatever happens.
 */
export async function runTerminal(args: readonly string[], terminal: Terminal): Promise<number> {
  const options = readOptions(args);
  if (options.isJson) return runJson(terminal, options);
  try {
    const reply = await execute(terminal, options.commandText);
    for (const line of replyLines(reply, terminal, options)) terminal.write(`${line}\n`);
    const run = runToFollow(reply);
    if (run === undefined) return exitCodeOfReply(reply);
    if (!options.isDetached) return await followLive(terminal, run, options);
    terminal.write(`See it: keybuzz runs ${run.state.runId}\n`);
    return EXIT.ok;
  } catch (error) {
    for (const line of renderMessage(errorMessage(error), terminal.style)) terminal.writeError(`${line}\n`);
    return exitCodeOfError(error);
  }
}
