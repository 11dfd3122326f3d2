import { TASKS } from '../commands/verbs/help.ts';
import type { Message, Part } from '../presenters/message/message.ts';

/** Long-running processes, unlike verbs, which answer and exit. */
export const PROCESSES = ['bot', 'worker', 'start'] as const;
const SUMMARIES = {
  bot: 'Serve Slack. Needs its tokens, no SSH key',
  worker: 'Do the work. Needs the SSH key and credentials, no Slack token',
  start: 'Run one bot and one worker',
} as const;

/** The commands that Slack doesn't have. */
export const OWN_COMMANDS = [
  ['keybuzz setup [--help]', 'Set up KeyBuzz on this host (with sudo)'],
  ['keybuzz people add <login>', 'Add a colleague'],
  ['keybuzz people remove <login>', "Take a colleague's access away"],
  ['keybuzz assistant add <login> <key>', "Add the public SSH key of a person's assistant"],
  ['keybuzz mcp', 'Serve an assistant: it may read and propose'],
  ['keybuzz doctor', 'Check the setup of KeyBuzz'],
  ['keybuzz backup key', 'Print the recovery sheet (as root)'],
  ['keybuzz restore keybuzz', 'Bring KeyBuzz back with that sheet (as root)'],
  ['keybuzz completion bash|zsh', 'Print the completion script for a shell'],
] as const;

/** The options that Slack doesn't have. */
export const OPTIONS = [
  ['--checks', 'with `status <module>`: show all checks'],
  ['--diff', 'with `plan`, `deploy` or `runs <run>`: show the full diff'],
  ['--detach', "don't wait for the run to end"],
  ['--json', 'print one JSON document'],
] as const;

const TEXT = { type: 'string' } as const;
const SWITCH = { type: 'boolean', default: false } as const;

/** The options of `setup`, as `parseArgs` takes them. */
export const SETUP_OPTIONS = {
  inventory: TEXT,
  person: { ...TEXT, multiple: true },
  approvals: TEXT,
  channel: TEXT,
  slack: SWITCH,
  hetzner: SWITCH,
  'no-slack': SWITCH,
  yes: { ...SWITCH, short: 'y' },
  'dry-run': SWITCH,
  json: SWITCH,
  help: { ...SWITCH, short: 'h' },
} as const;

export const SETUP_HELP = `Usage: sudo keybuzz setup [options]

Sets up KeyBuzz on this host, or repairs what is missing. You can repeat or interrupt it at any time.

  --inventory <file>      your servers.tsv (default: from /opt/keybuzz-installer, or else from Hetzner)
  --person <login>[:<id>] you, with your Slack ID; repeat it for a colleague (default: your login)
  --approvals self|other  who approves your changes
  --channel <name>        the ops channel in Slack
  --slack, --hetzner      ask for the tokens that you skipped
  --no-slack              leave Slack for later
  --yes                   ask nothing, and add KeyBuzz's SSH key to the hosts that root trusts
  --dry-run               only list the changes
  --json                  ask nothing, and print one JSON document

Tokens can come from SLACK_BOT_TOKEN, SLACK_APP_TOKEN and HCLOUD_TOKEN, or from a file: HCLOUD_TOKEN_FILE, and so on.`;

const EXIT_CODES =
  'Exit codes: 0 ok, 1 failed or unhealthy, 2 wrong usage, 3 waiting for approval, 4 refused, 78 invalid configuration, 130 stopped watching.';

/** The help of `keybuzz` itself. It works without a configuration, so it can't know who may do what. */
export function usageMessage(): Message {
  const tasks = TASKS.map(({ usage, summary }) => [`keybuzz ${usage}`, summary]);
  const processes = PROCESSES.map((name) => [`keybuzz ${name}`, SUMMARIES[name]]);
  const table = (title: string, rows: readonly (readonly string[])[]): Part => ({
    kind: 'table',
    columns: [title, ''],
    rows: rows.map((row) => row.map((cell) => [cell])),
  });
  return {
    title: [
      'keybuzz <command>, as in Slack. `keybuzz help all` lists every command, `keybuzz help deploy` explains one.',
    ],
    parts: [
      table('COMMAND', [...tasks, ...OWN_COMMANDS]),
      table('OPTION', OPTIONS),
      table('PROCESS', processes),
      { kind: 'lines', lines: [[EXIT_CODES]] },
    ],
  };
}
