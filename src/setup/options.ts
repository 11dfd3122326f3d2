import { parseArgs } from 'node:util';
import { LOGIN } from '../commands/grammar/parameters.ts';
import { CommandError } from '../core/errors.ts';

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

/** Somebody for policy.yaml. */
export interface NewPerson {
  login: string;
  slackId?: string | undefined;
}

function invalid(message: string): CommandError {
  return new CommandError(message, { code: 'KEYBUZZ_COMMAND_INVALID', fix: 'See `keybuzz setup --help`.' });
}

/** Reads `olga` or `olga:U024BE7LH`. Throws CommandError. */
export function parsePerson(text: string): NewPerson {
  const [, login = '', slackId] = /^([^:]+)(?::([UW][A-Z0-9]{2,20}))?$/.exec(text) ?? [];
  if (LOGIN.test(login)) return { login, slackId };
  const fix = 'Write it as `olga`, or with a Slack ID as `olga:U024BE7LH`.';
  throw new CommandError(`\`${text}\` is not a login.`, { code: 'KEYBUZZ_COMMAND_INVALID', fix });
}

function parseFlags(args: readonly string[]) {
  const text = { type: 'string' } as const;
  const flag = { type: 'boolean', default: false } as const;
  try {
    return parseArgs({
      args: [...args],
      options: {
        inventory: text,
        person: { ...text, multiple: true },
        approvals: text,
        channel: text,
        slack: flag,
        hetzner: flag,
        'no-slack': flag,
        yes: { ...flag, short: 'y' },
        'dry-run': flag,
        json: flag,
        help: { ...flag, short: 'h' },
      },
    }).values;
  } catch (error) {
    throw invalid((error as Error).message.replace(/\.?$/, '.'));
  }
}

/** The arguments of `setup`. Throws CommandError. */
export function parseOptions(args: readonly string[]) {
  const { person = [], 'dry-run': isDryRun, 'no-slack': skipsSlack, ...flags } = parseFlags(args);
  if (![undefined, 'self', 'other'].includes(flags.approvals)) throw invalid('`--approvals` takes `self` or `other`.');
  if (flags.slack && skipsSlack) throw invalid('`--slack` and `--no-slack` exclude each other.');
  const people = person.map(parsePerson);
  if (flags.approvals === 'other' && new Set(people.map(({ login }) => login)).size < 2) {
    throw invalid('`--approvals other` needs `--person` for you and for a colleague.');
  }
  return { ...flags, people, isDryRun, skipsSlack };
}
export type Options = ReturnType<typeof parseOptions>;
