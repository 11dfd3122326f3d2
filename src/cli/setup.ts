import { existsSync } from 'node:fs';
import { findLogin, loadPartialConfig } from '../config/index.ts';
import {
  isPackaged,
  readOwnEnvironment,
  readTerminalEnvironment,
  requirePackage,
  requireRoot,
} from '../config/installation.ts';
import { ExternalError, RefusedError, usageError } from '../core/errors.ts';
import { count } from '../core/text.ts';
import type { Message } from '../presenters/message/message.ts';
import { runProgram } from '../process/program.ts';
import { addAssistant, removeAssistants } from '../setup/assistant.ts';
import type { Setup } from '../setup/context.ts';
import { diagnose } from '../setup/doctor.ts';
import { runSetup } from '../setup/index.ts';
import { parseOptions, parsePerson, type Options } from '../setup/options.ts';
import { addPerson, isListed, removePerson } from '../setup/people.ts';
import { TERMINAL_PROMPTS } from '../setup/prompts.ts';
import { dropRoot, hasSavedCredentials } from '../setup/users.ts';
import {
  buildDiagnosis,
  doctorMessage,
  exitCodeOfDiagnosis,
  findingMessage,
  setupMessage,
  type Finding,
} from '../terminal/doctor.ts';
import { EXIT } from '../terminal/exit-code.ts';
import type { JsonReply } from '../terminal/json.ts';
import { renderMessage } from '../terminal/render-message.ts';
import { detectStyle, escapeLines } from '../terminal/text.ts';
import { SETUP_HELP } from '../terminal/usage.ts';

/** The result of a command, for `--json` and for people. */
interface Result {
  reply: JsonReply['reply'];
  text: string;
  exit: number;
}

const render = (message: Message) => renderMessage(message, detectStyle(process.stdout)).join('\n');

const invalid = (message: string, usage: string) => usageError(message, `Usage: ${usage}`);

function hasFullSudo(login: string): Promise<boolean> {
  return runProgram('sudo', ['--list', '--other-user', login, '/bin/sh']).then(
    () => true,
    () => false,
  );
}

/** People who may only run `sudo keybuzz` must not decide who is who. Throws RefusedError. */
async function requireAdministrator(login: string): Promise<void> {
  requirePackage();
  requireRoot();
  if (login === 'root' || !existsSync('/usr/bin/sudo') || (await hasFullSudo(login))) return;
  const fix = 'Ask someone who has them.';
  throw new RefusedError('This command needs full sudo rights.', { code: 'KEYBUZZ_NOT_ROOT', fix });
}

async function openSetup(options: Options): Promise<Setup & { changes: Set<string> }> {
  const environment = readOwnEnvironment();
  const login = environment.SUDO_USER ?? 'root';
  await requireAdministrator(login);
  // The bot must be able to read the inventory, whatever root's own mask is.
  process.umask(0o022);
  const isAttended = process.stdin.isTTY && process.stdout.isTTY && !options.yes && !options.json && !options.isDryRun;
  const output = options.json ? process.stderr : process.stdout;
  const changes = new Set<string>();
  return {
    options,
    environment,
    login,
    changes,
    found: {},
    prompts: isAttended ? TERMINAL_PROMPTS : undefined,
    print: (text) => output.write(`${escapeLines(text).join('\n')}\n`),
    async change(title, apply) {
      if (!options.isDryRun) await apply();
      changes.add(title);
    },
  };
}

async function setup(args: readonly string[]): Promise<Result> {
  const options = parseOptions(args);
  if (options.help)
    return { reply: { kind: 'help', title: SETUP_HELP, lines: [], notes: [] }, text: SETUP_HELP, exit: EXIT.ok };
  const context = await openSetup(options);
  const findings: Finding[] = [];
  for await (const finding of runSetup(context)) {
    findings.push(finding);
    if (!options.json) process.stdout.write(`${render(findingMessage(finding))}\n`);
  }
  const changes = [...context.changes];
  const diagnosis = buildDiagnosis(findings, hasSavedCredentials() ? 'sudo keybuzz status' : 'sudo keybuzz adopt all');
  const reply = { ...diagnosis, kind: 'setup' as const, changes };
  const message = options.isDryRun
    ? { title: [`Dry run: ${count(changes.length, 'change')}`], lines: changes.map((change) => [`• ${change}`]) }
    : setupMessage(diagnosis, changes);
  return { reply, text: render(message), exit: exitCodeOfDiagnosis(diagnosis) };
}

const PEOPLE_USAGE = 'sudo keybuzz people add <login>[:<Slack ID>], or sudo keybuzz people remove <login>';

async function people(args: readonly string[]): Promise<Result> {
  const [action, word, ...rest] = args.filter((one) => one !== '--json');
  if ((action !== 'add' && action !== 'remove') || word === undefined || rest.length > 0) {
    throw invalid('`people` needs `add` or `remove`, and one login.', PEOPLE_USAGE);
  }
  const added = action === 'add' ? parsePerson(word) : undefined;
  const context = await openSetup(parseOptions(args.filter((one) => one === '--json')));
  // Throws before `setup`.
  readTerminalEnvironment();
  const title = await (added === undefined ? takeAccessAway(context, word) : addPerson(context, added));
  const reply = { kind: 'people' as const, changes: [...context.changes] };
  return { reply, text: render({ mark: 'healthy', title: [title] }), exit: EXIT.ok };
}

/** `people remove`: returns the result as a sentence, and prints what is left for the operator to do. */
async function takeAccessAway(context: Setup, name: string): Promise<string> {
  const { id, logins } = await removePerson(context, name);
  for (const login of logins) {
    // The person controls these files, and the policy already refuses the assistants.
    await removeAssistants(context, login).catch((error: unknown) => {
      if (!(error instanceof ExternalError)) throw error;
      context.print(`! Can't remove the assistants' keys of ${login}: ${error.message}`);
    });
    if (login !== 'root' && (await hasFullSudo(login))) {
      context.print(`! ${login} still has full sudo rights, and so can act as anyone. See docs/approvals.md.`);
    }
  }
  const { checks } = await diagnose(loadPartialConfig(readTerminalEnvironment()), ['policy']);
  for (const { answer, text, fix } of checks) if (answer !== 'pass') context.print(`! ${text} ${fix}`);
  return `${id} can no longer use KeyBuzz in Slack, in the terminal or through an assistant.`;
}

async function assistant(args: readonly string[]): Promise<Result> {
  const [action, login, ...key] = args.filter((one) => one !== '--json');
  if (action !== 'add' || login === undefined || key.length === 0) {
    throw invalid(
      '`assistant add` needs a login and a public SSH key.',
      'sudo keybuzz assistant add <login> ssh-ed25519 AAAA…',
    );
  }
  const context = await openSetup(parseOptions(args.filter((one) => one === '--json')));
  // Throws before `setup`.
  readTerminalEnvironment();
  const client = await addAssistant(context, login, key.join(' '));
  const text = render({
    mark: 'healthy',
    title: [`This key may read and propose for ${login}`],
    lines: [["What it reads goes to the model's provider. Add this to the settings of its MCP client:"]],
    parts: [{ kind: 'output', text: JSON.stringify(client), keep: 'start' }],
  });
  return { reply: { kind: 'assistant', changes: [...context.changes], client }, text, exit: EXIT.ok };
}

async function doctor(args: readonly string[]): Promise<Result> {
  if (args.some((word) => word !== '--json')) throw invalid('`doctor` takes no arguments.', 'keybuzz doctor [--json]');
  const environment = readTerminalEnvironment();
  // `doctor` names people and paths, and logs in to every host.
  const login = findLogin(environment);
  if (isPackaged() && process.getuid?.() === 0 && !isListed(login)) await requireAdministrator(login);
  // Root could read files that the worker can't.
  await dropRoot();
  const reply = await diagnose(loadPartialConfig(environment));
  return { reply, text: render(doctorMessage(reply)), exit: exitCodeOfDiagnosis(reply) };
}

/** The commands about the installation itself, which take the words after their name. They throw KeybuzzError. */
export const SETUP_COMMANDS = { setup, people, assistant, doctor };
