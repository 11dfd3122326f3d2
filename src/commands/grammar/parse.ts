import { CommandError, type Choice } from '../../core/errors.ts';
import { readArguments, type KnownNames } from './arguments.ts';
import { format } from './format.ts';
import type { Spec, Values } from './spec.ts';
import { nearest } from './suggest.ts';
import { normalise, splitWords, unwrap, withoutFormatting, type Word } from './tokenizer.ts';

/** All commands, and the names they can refer to. */
export interface Grammar<V extends Spec = Spec> {
  verbs: readonly V[];
  /** Used for an empty text and for `--help` after any command; its first parameter is the topic. */
  help: V;
  names: KnownNames;
}

/** A valid command: every name in it exists. Run ids only have the right form. */
export interface Parsed<V extends Spec> {
  verb: V;
  values: Values;
}

/** Longer than any command: refuses a pasted file before it is parsed. */
const TEXT_LENGTH_MAX = 4000;

/** What may come before a command: a mention of the bot, the slash command's own name, the sign of a block quote. */
const PREFIX = /^(?:@\S*|\/?keybuzz|>)(?: +|$)/i;

/** The command alone, without what was pasted before and around it. */
function commandIn(text: string): string {
  const inner = unwrap(text) ?? text.replace(PREFIX, '');
  return inner === text ? text : commandIn(inner);
}

const tokenize = (command: string): Word[] => withoutFormatting(splitWords(command));

/** The words of any text, without what was pasted before and around them. */
export function wordsOf(text: string): string[] {
  return tokenize(commandIn(normalise(text.slice(0, TEXT_LENGTH_MAX)))).map((word) => word.text);
}

function readVerb<V extends Spec>(word: Word, { verbs, help }: Grammar<V>): V {
  const typed = word.text.toLowerCase();
  const verb = verbs.find(({ name }) => name === typed);
  if (verb !== undefined) return verb;
  if (['?', '--help', '-h'].includes(typed)) return help;
  const known = verbs.map(({ name }) => name);
  const near = nearest(typed, known);
  throw new CommandError(`Unknown command \`${word.text.slice(0, 40)}\`.`, {
    code: 'KEYBUZZ_COMMAND_UNKNOWN',
    fix: near === undefined ? 'Type `help all` to list all commands.' : `Did you mean \`${near}\`?`,
  });
}

function asksForHelp(words: readonly Word[], { parameters }: Spec): boolean {
  const hasText = Object.values(parameters).some(({ kind }) => kind === 'text');
  if (hasText) return words.length === 1 && words[0]?.text === '--help';
  return words.some((word) => !word.isQuoted && word.text === '--help');
}

function parseWords<V extends Spec>(words: Word[], text: string, grammar: Grammar<V>): Parsed<V> {
  const { help } = grammar;
  const [topic = ''] = Object.keys(help.parameters);
  const [first, ...rest] = words;
  if (first === undefined) return { verb: help, values: { [topic]: '' } };
  const verb = readVerb(first, grammar);
  if (asksForHelp(rest, verb)) return { verb: help, values: { [topic]: verb.name } };
  return { verb, values: readArguments(verb, rest, text, grammar) };
}

/** More words are free text, in which nothing can be mistyped. */
const CORRECTED_MAX = 3;

/** Another number is another host, not a typo. */
const numberOf = (word: string): number => Number(/\d+$/.exec(word)?.[0] ?? 0);

/** The valid command that differs from an invalid one in one mistyped name, without secrets; undefined: there is none. */
function meantBy(words: readonly Word[], text: string, grammar: Grammar): Choice | undefined {
  const { verbs, names } = grammar;
  const known = [...verbs, ...names.hosts].map(({ name }) => name).concat(names.modules, names.locks);
  for (const word of words.slice(0, CORRECTED_MAX)) {
    const near = word.isQuoted ? undefined : nearest(word.text, known);
    if (near === undefined || near === word.text || numberOf(near) !== numberOf(word.text)) continue;
    const corrected = text.slice(0, word.at) + text.slice(word.at).replace(word.text, near);
    try {
      const { verb, values } = parseWords(tokenize(corrected), corrected, grammar);
      return { command: format(verb, values), summary: verb.summary };
    } catch {
      // Something else is wrong.
    }
  }
  return undefined;
}

/**
 * Parses a command from Slack or the terminal; an empty text means `help`. Throws only CommandError, whose fix suggests
 * what was probably meant or shows the usage.
 */
export function parse<V extends Spec>(text: string, grammar: Grammar<V>): Parsed<V> {
  if (text.length > TEXT_LENGTH_MAX) {
    throw new CommandError(`The command is too long: ${text.length} characters.`, {
      code: 'KEYBUZZ_COMMAND_TOO_LONG',
      fix: `Use at most ${TEXT_LENGTH_MAX}.`,
    });
  }
  const plain = commandIn(normalise(text));
  const words = tokenize(plain);
  try {
    return parseWords(words, plain, grammar);
  } catch (error) {
    const meant = error instanceof CommandError ? meantBy(words, plain, grammar) : undefined;
    if (!(error instanceof CommandError) || meant === undefined) throw error;
    throw new CommandError(error.message, {
      code: error.code,
      fix: `Did you mean \`${meant.command}\`?`,
      choices: [meant],
    });
  }
}

/** Like `parse`, but it loads the names of the apps if the command may name one. */
export async function parseWithApps<V extends Spec>(
  text: string,
  grammar: Grammar<V>,
  loadApps: () => Promise<string[]>,
): Promise<Parsed<V>> {
  const [typed, target] = wordsOf(text).map((word) => word.toLowerCase());
  const { parameters = {} } = grammar.verbs.find(({ name }) => name === typed) ?? {};
  const takesApp = Object.values(parameters).some((parameter) => parameter.takesApp);
  if (!takesApp || target === undefined || grammar.names.modules.includes(target)) return parse(text, grammar);
  return parse(text, { ...grammar, names: { ...grammar.names, apps: await loadApps() } });
}
