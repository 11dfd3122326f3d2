import { usageError, type CommandError } from '../../core/errors.ts';
import { findHost, listedHosts, type Host, type Selector } from '../../inventory/index.ts';
import {
  isAppName,
  isLogin,
  isWord,
  readAlert,
  readApp,
  readPerson,
  readRun,
  readTag,
  readUntil,
  readWord,
  shown,
  isSource,
  usageOf,
} from './parameters.ts';
import { ALL, type Flag, type Parameter, type Spec, type Values } from './spec.ts';
import { nearest, suggestion } from './suggest.ts';
import { joinWords, splitWords, type Word } from './tokenizer.ts';

/** The names that a command can refer to. */
export interface KnownNames {
  hosts: readonly Host[];
  /** Hosts of other environments, which only filters accept. */
  otherHosts: readonly Host[];
  modules: readonly string[];
  /** Maps each alias of a module to the module's name. */
  aliases?: ReadonlyMap<string, string>;
  locks: readonly string[];
  /** The full names of the apps that were last seen. */
  apps?: readonly string[];
}

/** Everything that a word can refer to. */
interface Known {
  verbs: readonly Pick<Spec, 'name'>[];
  names: KnownNames;
}

/** The fields of a host that `inventory` filters by. */
const FILTER_FIELDS = ['role', 'subrole', 'stack'] as const;

/** The known name that matches the word, ignoring case. Throws CommandError. */
function pick(word: string, known: readonly string[], what: string): string {
  const found = known.find((candidate) => candidate.toLowerCase() === word.toLowerCase());
  if (found !== undefined) return found;
  throw usageError(`Unknown ${what} ${shown(word)}.`, suggestion(word, known));
}

function readHost(word: string, names: KnownNames): string {
  const hosts = listedHosts(names);
  const host = findHost({ hosts }, word);
  if (host !== undefined) return host.name;
  return pick(
    word,
    hosts.map(({ name }) => name),
    'host',
  );
}

/** True for a host's name, and for anything in the form of an FQDN or address, which may have a typo. */
function meansHost(word: string, names: KnownNames): boolean {
  return /\w\.\w/.test(word) || findHost({ hosts: listedHosts(names) }, word) !== undefined;
}

function readManagedHost(word: string, names: KnownNames): string {
  const name = readHost(word, names);
  const other = names.otherHosts.find((host) => host.name === name);
  if (other === undefined) return name;
  const fix = 'If it should, correct its ENV in servers.tsv.';
  throw usageError(`KeyBuzz doesn't manage ${name}: it belongs to ${other.env}.`, fix);
}

/** Normalises one filter into the form that `parseFilter` reads, which is `role=db` or a host's name. */
function readFilter(text: string, names: KnownNames): string {
  const [, typed = '', value = ''] = /^([^=]*)=(.*)$/.exec(text) ?? [];
  if (typed === '' || ['host', 'name'].includes(typed.toLowerCase())) {
    return readHost(typed === '' ? text : value, names);
  }
  const field = pick(typed, [...FILTER_FIELDS, 'host'], 'filter') as (typeof FILTER_FIELDS)[number];
  const known = [...new Set(listedHosts(names).map((host) => host[field]))].filter((one) => one !== '');
  return `${field}=${pick(value, known, field)}`;
}

/** The selector for a filter's value, such as `role=db db-master-01`. */
export function parseFilter(filter: string): Selector {
  const pairs = splitWords(filter).map(({ text }) => /^([^=]+)=(.*)$/.exec(text)?.slice(1) ?? ['name', text]);
  return Object.fromEntries(pairs) as Selector;
}

/** The values that a module parameter accepts. */
export function modulesFor({ takesAll }: Parameter, { modules }: Pick<KnownNames, 'modules'>): string[] {
  return [...modules, ...(takesAll === true ? [ALL] : [])];
}

function readModule(parameter: Parameter, word: string, names: KnownNames): string {
  const known = [...modulesFor(parameter, names), ...(parameter.choices ?? [])];
  if (parameter.takesHost !== true) return pick(word, known, 'module');
  return pick(word, [...known, ...names.hosts.map(({ name }) => name)], 'module or host');
}

/** True for the full or bare name of one of these apps. */
export function isKnownApp(word: string, apps: readonly string[]): boolean {
  return apps.some((app) => app === word || app.endsWith(`/${word}`));
}

/**
 * A word of at most this length is never treated as a typo, because any word that short is close to some module's name.
 */
const SHORT_NAME_LENGTH = 3;

/**
 * True if a word means an app. The names of modules and hosts take precedence. Once any app is known, a word that is
 * not a typo of a module or host may be a new app.
 */
function meansApp({ kind }: Parameter, word: string, names: KnownNames): boolean {
  const { modules, apps = [] } = names;
  if (word.includes('/')) return true;
  const hosts = listedHosts(names);
  if (modules.includes(word) || findHost({ hosts }, word) !== undefined || !isAppName(word)) return false;
  if (isKnownApp(word, apps)) return true;
  if (apps.length === 0 || kind !== 'module' || word === ALL || meansHost(word, names)) return false;
  return (
    word.length <= SHORT_NAME_LENGTH || nearest(word, [...modules, ...hosts.map(({ name }) => name)]) === undefined
  );
}

/** The kinds of parameters that may be a module's name. */
const MODULE_KINDS: readonly Parameter['kind'][] = ['module', 'topic', 'lock', 'alert'];

/** The value of a parameter in its normal form. Throws CommandError. */
export function readOne(
  parameter: Parameter,
  { text }: Pick<Word, 'text'>,
  { verbs, names }: Known,
  spec: Spec,
): string {
  const isModule = MODULE_KINDS.includes(parameter.kind) || isSource(parameter);
  // An app's name takes precedence over a module's alias.
  const isApp = parameter.takesApp === true && isKnownApp(text.toLowerCase(), names.apps ?? []);
  const word = (isModule && !isApp ? names.aliases?.get(text.toLowerCase()) : undefined) ?? text;
  if (parameter.takesApp === true && meansApp(parameter, word.toLowerCase(), names)) return readApp(word);
  const isHost = parameter.takesHost === true && meansHost(word, names);
  switch (isHost ? 'host' : parameter.kind) {
    case 'topic':
      return pick(word, [...verbs.map(({ name }) => name), ...modulesFor(parameter, names)], 'command or module');
    case 'module':
      return readModule(parameter, word, names);
    case 'host':
      return parameter.takesAll === true && word.toLowerCase() === ALL ? ALL : readManagedHost(word, names);
    case 'app':
      return readApp(word);
    case 'tag':
      return readTag(word);
    case 'run':
      return readRun(word);
    case 'lock':
      return pick(word, names.locks, 'lock');
    case 'alert':
      return readAlert(word);
    case 'until':
      return readUntil(word);
    case 'person':
      return readPerson(word);
    case 'choice':
      return pick(word, parameter.choices ?? [], 'option');
    case 'word':
      return readWord(word, spec);
    case 'filter':
      return readFilter(word, names);
    case 'text':
      return word;
  }
}

/** The error for a parameter without a value. */
export function missing(parameter: Parameter, { modules, locks }: KnownNames, spec: Spec): CommandError {
  const known = { module: modules, lock: locks };
  const { kind } = parameter;
  const choice = kind === 'module' || kind === 'lock' ? suggestion('', known[kind]) : usageOf(spec);
  return usageError(`\`${spec.name}\` needs ${parameter.summary}.`, choice);
}

/**
 * Parses a command's words according to its spec. `text` is the normalised text that the words came from. Throws
 * CommandError.
 */
export function readArguments(spec: Spec, words: Word[], text: string, known: Known): Values {
  const parameters = Object.entries(spec.parameters);
  const hasText = parameters.some(([, { kind }]) => kind === 'text');
  const { values, left: given } = hasText ? { values: {}, left: words } : readFlags(spec, words, text, known.names);
  refuseConflicts(spec, values);
  const unclosed = given.find((word) => word.isUnclosed);
  if (unclosed !== undefined && !hasText) {
    throw usageError(`The quote before ${shown(unclosed.text)} is not closed.`, usageOf(spec));
  }
  let left = given;
  for (const [name, parameter] of parameters) {
    const { kind } = parameter;
    const taken = kind === 'text' || kind === 'filter' ? left : left.slice(0, 1);
    const read = () => taken.map((word) => readOne(parameter, word, known, spec));
    const value = kind === 'text' ? readText(taken, text) : kind === 'filter' ? joinWords(read()) : read().join('');
    // After an optional parameter that was left out, the rest may be left out too.
    const mayBeEmpty = parameter.isOptional === true || (left.length === 0 && hasOmittedBefore(spec, name, values));
    if (value === '' && !mayBeEmpty) throw missing(parameter, known.names, spec);
    values[name] = value;
    left = left.slice(taken.length);
  }
  const [extra] = left;
  if (extra !== undefined) throw usageError(`Unexpected argument ${shown(extra.text)}.`, usageOf(spec));
  return values;
}

/** True when an optional parameter before this one was left out. */
function hasOmittedBefore({ parameters }: Spec, name: string, values: Values): boolean {
  const before = Object.keys(parameters).slice(0, Object.keys(parameters).indexOf(name));
  return before.some((one) => parameters[one]?.isOptional === true && values[one] === '');
}

const LIMIT_MAX = 50;

/** Returns the free text up to the end of the line, as it was typed. Quotes around the whole text are removed. */
function readText(words: readonly Word[], text: string): string {
  const [first] = words;
  if (first === undefined) return '';
  if (words.length === 1 && first.isQuoted && !first.isUnclosed) return first.text.trim();
  return text.slice(first.at).trim();
}

/**
 * Returns the verb's flag that this word names. Returns undefined for a quoted word, and for a word that is not such a
 * flag.
 */
function flagIn(spec: Spec, word: Word | undefined): (Flag & { name: string }) | undefined {
  if (word === undefined || word.isQuoted || !word.text.startsWith('--')) return undefined;
  const name = (word.text.slice(2).split('=')[0] ?? '').toLowerCase();
  const flag = Object.hasOwn(spec.flags, name) ? spec.flags[name] : undefined;
  return flag === undefined ? undefined : { ...flag, name };
}

/** Returns the value after the `=` of a flag, or undefined if the word has no `=`. */
function inlineValue(word: Word): string | undefined {
  const sign = word.text.indexOf('=');
  return sign < 0 ? undefined : word.text.slice(sign + 1);
}

/**
 * Reads the reason after a flag. The reason is either quoted text, which more flags may follow, or the rest of the
 * line. A flag inside the reason is an error, because it is ambiguous and could store a one-time code as text. `taken`
 * is the number of words that were used from `after`.
 */
function readReason(
  spec: Spec,
  flag: { name: string; word: Word },
  after: readonly Word[],
  text: string,
): { reason: string; taken: number } {
  const inline = inlineValue(flag.word);
  const [first] = after;
  const count = inline === undefined ? 1 : 0;
  const isOneWord = inline !== undefined || (first?.isQuoted === true && !first.isUnclosed);
  const endsThere = isOneWord && (after[count] === undefined || flagIn(spec, after[count]) !== undefined);
  const given = endsThere ? after.slice(0, count) : after;
  const inside = given.find((word) => {
    const found = flagIn(spec, word);
    // A reason may name a flag in backticks.
    return found !== undefined && (found.isSecret === true || text.startsWith('--', word.at));
  });
  if (inside !== undefined) {
    const message = `${shown(inside.text)} is inside the reason of \`--${flag.name}\`.`;
    throw usageError(message, `Put it before \`--${flag.name}\`, or put the reason in quotes.`);
  }
  const reason = [inline ?? '', readText(given, text)].join(' ').trim();
  if (reason === '') throw usageError(`\`--${flag.name}\` needs a reason.`, usageOf(spec));
  return { reason, taken: given.length };
}

type FlagValues = Record<string, string | number | true | undefined>;

/** Separates the flags from the other words of `text`. */
function readFlags(
  spec: Spec,
  words: readonly Word[],
  text: string,
  names: KnownNames,
): { values: FlagValues; left: Word[] } {
  const values: FlagValues = {};
  const left: Word[] = [];
  for (let index = 0; index < words.length; index += 1) {
    const word = words[index];
    if (word === undefined) break;
    if (word.isQuoted || !word.text.startsWith('--') || word.text === '--') {
      left.push(word);
      continue;
    }
    const flag = flagIn(spec, word);
    if (flag === undefined) throw unknownFlag(spec, word);
    const { name, kind } = flag;
    const inline = inlineValue(word);
    if (kind === 'switch') {
      if (inline !== undefined) throw usageError(`\`--${name}\` takes no value.`, usageOf(spec));
      values[name] = true;
    } else if (kind === 'text') {
      const { reason, taken } = readReason(spec, { name, word }, words.slice(index + 1), text);
      values[name] = reason;
      index += taken;
    } else {
      if (inline === undefined) index += 1;
      values[name] = readFlagValue(spec, flag, inline ?? words[index]?.text ?? '', names);
    }
  }
  return { values, left };
}

function unknownFlag(spec: Spec, word: Word): CommandError {
  const [name = ''] = word.text.slice(2).split('=');
  const known = Object.keys(spec.flags).map((flag) => `--${flag}`);
  const hint = known.length === 0 ? usageOf(spec) : suggestion(`--${name}`, known);
  return usageError(`Unknown flag ${shown(`--${name}`)}.`, hint);
}

/** The value of a flag that takes a host, a word or a number. Throws CommandError. */
export function readFlagValue(
  spec: Spec,
  { name, kind }: Flag & { name: string },
  given: string,
  names: KnownNames,
): string | number {
  if (kind === 'host') {
    if (given !== '') return readManagedHost(given, names);
    throw usageError(`\`--${name}\` needs the name of a host.`, usageOf(spec));
  }
  if (kind === 'word') {
    if (isWord(given) || isLogin(given)) return given;
    throw usageError(`\`--${name}\` needs a single word.`, usageOf(spec));
  }
  if (/^\d{1,4}$/.test(given) && Number(given) >= 1 && Number(given) <= LIMIT_MAX) return Number(given);
  throw usageError(`\`--${name}\` must be a number from 1 to ${LIMIT_MAX}.`, usageOf(spec));
}

/** Throws CommandError when two of the given flags exclude each other. */
export function refuseConflicts(spec: Spec, values: Values): void {
  for (const [name, { notWith }] of Object.entries(spec.flags)) {
    if (notWith === undefined || values[name] === undefined || values[notWith.name] === undefined) continue;
    throw usageError(`You can't combine \`--${name}\` with \`--${notWith.name}\`.`, notWith.why);
  }
}
