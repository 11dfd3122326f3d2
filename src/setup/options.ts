import { parseArgs } from 'node:util';
import { LOGIN } from '../commands/grammar/parameters.ts';
import { usageError, type CommandError } from '../core/errors.ts';
import { SETUP_OPTIONS } from '../terminal/usage.ts';

/** Somebody for policy.yaml. */
export interface NewPerson {
  login: string;
  slackId?: string | undefined;
}

function invalid(message: string): CommandError {
  return usageError(message, 'See `keybuzz setup --help`.');
}

/** Reads `olga` or `olga:U024BE7LH`. Throws CommandError. */
export function parsePerson(text: string): NewPerson {
  const [, login = '', slackId] = /^([^:]+)(?::([UW][A-Z0-9]{2,20}))?$/.exec(text) ?? [];
  if (LOGIN.test(login)) return { login, slackId };
  const fix = 'Write it as `olga`, or with a Slack ID as `olga:U024BE7LH`.';
  throw usageError(`\`${text}\` is not a login.`, fix);
}

function parseFlags(args: readonly string[]) {
  try {
    return parseArgs({ args: [...args], options: SETUP_OPTIONS }).values;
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
