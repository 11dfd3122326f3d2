import { CommandError, ExternalError, KeybuzzError, usageError, type Choice } from '../../core/errors.ts';
import { APPS_MODULE } from '../../modules/contract/apps.ts';
import type { Reply } from '../../presenters/reply.ts';
import { shown } from '../grammar/parameters.ts';
import { parse, parseWithApps, wordsOf, type Parsed } from '../grammar/parse.ts';
import { RECOVERY_COMMANDS } from '../planning/backups.ts';
import type { CommandContext, Verb } from '../define/verb.ts';
import { isDoubtful } from './doubt.ts';
import { interpret, type Interpretation } from './interpret.ts';
import { loadKnown, loadNames } from './load.ts';
import { readSentence, startsWithKeyword } from './sentence.ts';

/** Authorises and executes a valid command. */
type Run = (context: CommandContext, command: Parsed<Verb>) => Promise<Reply>;

const UNKNOWN = 'KEYBUZZ_COMMAND_UNKNOWN';
/** Errors that only say that a word doesn't fit in its place. */
const MISPLACED = [UNKNOWN, 'KEYBUZZ_COMMAND_INVALID', 'KEYBUZZ_RUN_UNKNOWN'];
/** Errors that come before anything is done, and that other words may avoid. */
const RESOLVABLE = [...MISPLACED, 'KEYBUZZ_ALERT_UNKNOWN', 'KEYBUZZ_SOURCE_UNKNOWN'];
/** Refusals that tell the person how to go on, so the command is still worth offering. */
const SURMOUNTABLE = [
  'KEYBUZZ_CONFIRMATION_REQUIRED',
  'KEYBUZZ_TOTP_REQUIRED',
  'KEYBUZZ_FROZEN',
  'KEYBUZZ_NOT_FROZEN',
  'KEYBUZZ_LOCK_HELD',
];

const CHOICES_MAX = 12;
/** A longer text was pasted. */
const WORDS_MAX = 30;
/** Their arguments are other commands, or secret. */
const LITERAL_VERBS = ['access', 'totp'];

/** The choices that would work for this person now. Nothing else may show the names of services, apps or locks. */
async function keepUsable(context: CommandContext, choices: readonly Choice[]) {
  const usable: Choice[] = [];
  let isForbidden = false;
  for (const choice of choices) {
    if (usable.length > CHOICES_MAX) break;
    try {
      const { verb, values } = parse(choice.command, context.grammar);
      const permitted = await verb.prepare(context, values, choice.command);
      await permitted.dryRun?.();
      usable.push(choice);
    } catch (error) {
      if (!(error instanceof KeybuzzError) || error instanceof ExternalError) throw error;
      if (SURMOUNTABLE.includes(error.code)) usable.push(choice);
      isForbidden ||= error.code === 'KEYBUZZ_NOT_ALLOWED';
    }
  }
  return { choices: usable.slice(0, CHOICES_MAX), hasMore: usable.length > CHOICES_MAX, isForbidden };
}

/** True for a command that can't change anything. */
function onlyReads({ verb, values }: Parsed<Verb>): boolean {
  const isBare = Object.values(values).every((value) => value === '');
  // `alerts --test` pages people.
  return (verb.risk === 'none' && values.test === undefined) || (verb.readsAs !== undefined && isBare);
}

/** The answer when nothing can be done at once. `isErrorUseful`: it names the word that is wrong. */
function errorWithChoices(
  error: CommandError,
  { limit, ifNone }: Interpretation,
  { choices, hasMore, isForbidden }: Awaited<ReturnType<typeof keepUsable>>,
  isErrorUseful: boolean,
): CommandError {
  const { code } = error;
  if (isErrorUseful) return new CommandError(error.message, { code, fix: error.fix, choices });
  if (choices.length > 0) {
    const question = choices.length === 1 ? 'Did you mean this?' : 'Which do you mean?';
    const fix = `Nothing was done yet.${hasMore ? ' If yours is missing, add its name.' : ''}`;
    return new CommandError(limit ?? question, { code, fix, choices });
  }
  if (isForbidden)
    return new CommandError("You can't do that.", { code, fix: 'Type `access` to see what you can do.' });
  const message = limit ?? ifNone;
  return message === undefined
    ? error
    : new CommandError(message, { code, fix: 'Type `help` to see what you can do.' });
}

/** Runs the command that the words clearly ask for, if it only reads. Otherwise throws CommandError with the choices. */
async function resolve(context: CommandContext, words: string[], error: CommandError, run: Run): Promise<Reply> {
  const text = words.join(' ');
  const [correction] = error.choices;
  const isCorrectionUsable = (await keepUsable(context, error.choices)).choices.length > 0;
  // A mistyped verb is reported even while Redis is down.
  if (isCorrectionUsable && error.code === UNKNOWN && !startsWithKeyword(text, context.grammar)) throw error;

  const known = await loadKnown(context);
  let sentence = readSentence(text, known);
  const hasWrongWord = sentence.hasTypo || sentence.hasUnknownWord;
  if (correction !== undefined && hasWrongWord) {
    if (isCorrectionUsable) throw error;
    sentence = { ...readSentence(correction.command, known), hasTypo: true };
  }

  const interpretation = interpret(sentence, known);
  // The words are right, so the error is about something else.
  if (interpretation.choices.some(({ command }) => command === text)) throw error;
  const usable = await keepUsable(context, interpretation.choices);
  const [first, ...alternatives] = usable.choices;
  if (first !== undefined && interpretation.isClear && MISPLACED.includes(error.code)) {
    const command = parse(first.command, context.grammar);
    if (onlyReads(command)) return run({ ...context, alternatives }, command);
  }
  const isErrorUseful = !MISPLACED.includes(error.code) || (hasWrongWord && error.code !== UNKNOWN);
  throw errorWithChoices(error, interpretation, usable, isErrorUseful);
}

/** True for a text that only the grammar may read. */
function mustBeLiteral([first = '', ...rest]: readonly string[], { grammar }: CommandContext): boolean {
  const { name = '', flags = {} } = grammar.verbs.find((verb) => verb.name === first.toLowerCase()) ?? {};
  // A choice would drop them, and `restore` without its `--copy` is another command.
  const hasFlags = Object.keys(flags).some((flag) => rest.some((word) => word.toLowerCase().includes(`--${flag}`)));
  const isRecovery = RECOVERY_COMMANDS.includes([name, ...rest].join(' '));
  const isPasted = [first, ...rest].join(' ').split(/[\s,;:=_]+/).length > WORDS_MAX;
  return hasFlags || isRecovery || isPasted || LITERAL_VERBS.includes(name);
}

/**
 * Runs a valid command as it is, and works out what any other text means. Only a command that reads is ever run in its
 * place: for the others it throws CommandError with the likely choices.
 */
export async function resolveAndRun(context: CommandContext, text: string, run: Run): Promise<Reply> {
  const { grammar, engine } = context;
  const words = wordsOf(text);
  const isLiteral = mustBeLiteral(words, context);
  try {
    const command = await parseWithApps(text, grammar, () => engine.knownNames(APPS_MODULE));
    if (isLiteral || !(await isDoubtful(command, grammar.names, () => loadNames(context))))
      return await run(context, command);
  } catch (error) {
    if (isLiteral || !(error instanceof CommandError) || !RESOLVABLE.includes(error.code)) throw error;
    return resolve(context, words, error, run);
  }
  const fix = 'If it is new, use its full name: `<namespace>/<app>` or `<unit>.service`.';
  return resolve(context, words, usageError(`Unknown app or service in ${shown(words.join(' '))}.`, fix), run);
}
