import type { Choice } from '../../core/errors.ts';
import type { Spec } from '../grammar/spec.ts';
import { dropRepeats, fillIn, listHosts } from './choices.ts';
import { intentOfVerb, wordsIn, type Intent, type Kind } from './intent.ts';
import { clustersOn, roleOf, type Known } from './known.ts';
import { findNamed, type Target } from './names.ts';
import type { Sentence } from './sentence.ts';
import { CHANGES, CHECK, DRY_RUN, FILLERS, HELP, PAIRS, PRIMARY, READS, REPLICA } from './vocabulary.ts';

/** What a sentence may mean. */
export interface Interpretation {
  /** The most likely first. They may be invalid, or forbidden to the person. */
  choices: Choice[];
  /** The first choice is what was asked for. */
  isClear: boolean;
  limit?: Intent['limit'];
  ifNone?: Intent['ifNone'];
}

const isIn = (list: string | undefined, forms: readonly string[]) => wordsIn(list).some((word) => forms.includes(word));

/** True for "remove the redis logs", which is not about the module itself. */
function destroysSomethingElse({ name, risk }: Spec, keywords: Sentence['keywords']): boolean {
  const following = keywords.slice(keywords.findIndex(([word]) => word === name) + 1);
  return risk === 'destructive' && following.some((forms) => !isIn(FILLERS, forms));
}

/** The change that is named first. Only the plain form asks for one: `lock`, but not `locked`. */
function findChange({ keywords, hasUnknownWord }: Sentence, known: Known): Intent | undefined {
  // `remove redis keys` must not lead to `remove redis`.
  const verbs = hasUnknownWord ? [] : known.verbs.filter(({ name }) => !READS.some(({ words }) => isIn(words, [name])));
  const intents = [
    ...CHANGES,
    ...verbs.map((verb) => (destroysSomethingElse(verb, keywords) ? { words: verb.name } : intentOfVerb(verb))),
  ];
  const named = keywords.flatMap(([word = '']) =>
    intents.filter(({ words }) => isIn(words, [word])).map((intent) => ({ word, intent })),
  );
  // "Start a failover" is no restart.
  return (named.find(({ word }) => word !== 'start') ?? named[0])?.intent;
}

/** For "freeze help" and "help stop": help on that verb, or on the verbs that come nearest. */
function findHelp({ keywords, names, isQuestion }: Sentence, known: Known): Intent | undefined {
  const words = keywords.filter((forms) => !isIn(FILLERS, forms));
  const [topic, ...others] = words.filter((forms) => !isIn(HELP, forms));
  if (topic === undefined || isQuestion || !isIn(HELP, words.flat())) return undefined;
  const isBare = others.length === 0 && names.length === 0;
  const verb = known.verbs.find(({ name }) => topic.includes(name));
  if (verb !== undefined && (isBare || topic === words[0])) return { words: HELP, any: [`help ${verb.name}`] };
  const change = CHANGES.find((one) => isIn(one.words, topic));
  if (change === undefined || !isBare) return undefined;
  const commands = [change.alone, change.host, change.any].flatMap((some) => some ?? []);
  const any = commands.map((command) => `help ${command.replace(/ .*/, '')}`);
  return { words: HELP, any, ...(change.limit !== undefined && { limit: change.limit }) };
}

function findIntent(sentence: Sentence, known: Known): Intent | undefined {
  const said = sentence.keywords.flat();
  const change = findChange(sentence, known);
  const isOrder = (pair: Intent) =>
    change !== undefined &&
    !sentence.isQuestion &&
    !sentence.keywords.some((forms) => isIn(change.words, forms) && isIn(`${pair.words} ${pair.with ?? ''}`, forms));
  // In "cancel the last deploy", the pair only says what to cancel.
  const pair = PAIRS.find((one) => isIn(one.words, said) && isIn(one.with, said) && !isOrder(one));
  const read = READS.find(({ words }) => isIn(words, said));
  return pair ?? (sentence.isQuestion ? read : (change ?? read));
}

/** The one target that two names describe together, as in "redis on redis-02"; none if they contradict each other. */
function merge(a: Target, b: Target, known: Known): Target[] {
  const both = { ...a, ...b };
  const agree = Object.entries(a).every(([field, value]) => both[field as keyof Target] === value);
  const { host, module } = both;
  const isNode =
    host === undefined || module === undefined || clustersOn(host, known).some(({ name }) => name === module);
  return agree && isNode ? [both] : [];
}

function findTargets({ names, keywords }: Sentence, intent: Intent, known: Known): Target[] {
  if (names.length === 0) {
    // A module or app may be named like a word of the vocabulary.
    const spare = keywords.filter((forms) => !isIn(`${intent.words} ${intent.with ?? ''}`, forms));
    return spare.flatMap(([word = '']) => findNamed(word, known)).filter(({ host }) => host === undefined);
  }
  return names.reduce((targets, next) => {
    const merged = targets.flatMap((a) => next.flatMap((b) => merge(a, b, known)));
    return merged.length > 0 ? merged : [...targets, ...next];
  });
}

/** "The redis primary" is a node, if the intent has commands for nodes and the roles are known. */
function narrowToRole(target: Target, { keywords }: Sentence, intent: Intent, known: Known): Target[] {
  const said = keywords.flat();
  const role = isIn(PRIMARY, said) ? 'primary' : isIn(REPLICA, said) ? 'replica' : undefined;
  const takesNodes = listCommands(intent, target).some((command) => command.includes('{host}'));
  if (role === undefined || !takesNodes || target.module === undefined || target.host !== undefined) return [target];
  const nodes = listHosts(target, known).filter((host) => roleOf(host, known) === role);
  return nodes.length === 0 ? [target] : nodes.map((host) => ({ ...target, host }));
}

function kindOf({ run, alert, app, service, host, module }: Target = {}): Kind {
  if (run !== undefined) return 'run';
  if (alert !== undefined) return 'any';
  if (app !== undefined) return 'app';
  if (host === undefined) return module === undefined ? 'alone' : 'module';
  return (service ?? module) === undefined ? 'host' : 'service';
}

function listCommands(intent: Intent, target: Target | undefined): readonly string[] {
  const kind = kindOf(target);
  return intent[kind] ?? (kind === 'service' ? intent.host : undefined) ?? intent.any ?? [];
}

function listChoices(intent: Intent, targets: readonly Target[], sentence: Sentence, known: Known): Choice[] {
  const { time, tag, hasUnknownWord } = sentence;
  const runs = known.runs.filter(({ status }) => intent.states?.includes(status) ?? true);
  // The unknown word is probably a name, and other names would be far-fetched.
  const isNameUnknown = targets.length === 0 && hasUnknownWord;
  const choices = (targets.length === 0 ? [{}] : targets).flatMap((target) =>
    listCommands(intent, target)
      .filter((command) => !(isNameUnknown && /\{(?:module|host|app)\}| all$/.test(command)))
      .flatMap((command) => fillIn(command, { ...target, time, tag }, { ...known, runs })),
  );
  return dropRepeats(choices, known);
}

/** Why no change may be offered, if so: its button would do what the person has ruled out. */
function findObjection({ isNegated, keywords }: Sentence): string | undefined {
  if (isNegated) return 'To change something, name only what should change.';
  return isIn(DRY_RUN, keywords.flat()) ? 'For a dry run of a deploy or an update, use `plan`.' : undefined;
}

function isHarmless({ command }: Choice, { verbs }: Known): boolean {
  const [verb, ...rest] = command.split(' ');
  return verbs.some(({ name, risk }) => name === verb && risk === 'none') && !rest.includes('--test');
}

/** True for a change whose button would ignore the time that was named. A silence starts now anyway. */
function dropsTime(choice: Choice, { isTimed, time }: Sentence, known: Known): boolean {
  const words = choice.command.split(' ');
  return isTimed && !isHarmless(choice, known) && words[0] !== 'silence' && !words.includes(time ?? '');
}

/** What KeyBuzz doesn't do of what was asked for, if anything. */
function findLimit(intent: Intent, targets: readonly Target[], { names }: Sentence): string | undefined {
  if (intent.limit !== undefined && intent.limitFor?.includes(kindOf(targets[0])) !== false) return intent.limit;
  const hosts = new Set(names.flatMap((meanings) => (meanings.length === 1 ? (meanings[0]?.host ?? []) : [])));
  return hosts.size > 1 ? 'A command takes one host. Which comes first?' : undefined;
}

/** The commands that a sentence may stand for. */
export function interpret(sentence: Sentence, known: Known): Interpretation {
  const { names, isQuestion, hasTypo, hasUnknownWord } = sentence;
  const intent = findHelp(sentence, known) ?? findIntent(sentence, known) ?? (names.length > 0 ? CHECK : undefined);
  if (intent === undefined) return { choices: [], isClear: false };
  const targets = findTargets(sentence, intent, known).flatMap((one) => narrowToRole(one, sentence, intent, known));
  const choices = listChoices(intent, targets, sentence, known);
  /** Offers the remaining choices without running any. If none is left, it offers to check the targets. */
  const offer = (limit: string | undefined, left: Choice[]): Interpretation => ({
    limit,
    choices: left.length > 0 ? left : listChoices(CHECK, targets, sentence, known),
    isClear: false,
  });
  const objection = findObjection(sentence);
  const harmless = choices.filter((choice) => isHarmless(choice, known));
  if (objection !== undefined && harmless.length < choices.length) return offer(objection, harmless);
  const timely = choices.filter((choice) => !dropsTime(choice, sentence, known));
  if (timely.length < choices.length) {
    return offer("KeyBuzz doesn't schedule changes. To restore to a time, use `--at`.", timely);
  }
  const limit = findLimit(intent, targets, sentence);
  if (choices.length === 0 && targets.length > 0 && intent.ifNone === undefined) return offer(limit, []);
  const isUnderstood = !hasTypo && (!hasUnknownWord || (isQuestion && targets.length > 0));
  const isOneCluster = targets.length === 1 && targets.every((one) => one.module && listHosts(one, known).length > 0);
  const hasFavourite = choices.length === 1 || (intent.showsFirstNode === true && isOneCluster);
  // Showing something instead of a change would look like success to a script.
  const isRead =
    READS.includes(intent) || (PAIRS.includes(intent) && (isQuestion || listCommands(intent, targets[0]).length === 1));
  return { limit, ifNone: intent.ifNone, choices, isClear: isUnderstood && hasFavourite && isRead };
}
