import { CommandError, usageError } from '../../core/errors.ts';
import { isKnownApp, missing, readFlagValue, readOne, refuseConflicts, type KnownNames } from './arguments.ts';
import { shown } from './parameters.ts';
import type { Grammar, Parsed } from './parse.ts';
import type { Parameter, Spec, Values } from './spec.ts';
import { nearest, suggestion } from './suggest.ts';
import { joinWords } from './tokenizer.ts';

/** A command as data: no value can turn into a flag or another argument. */
export interface Call {
  verb: string;
  /** The values, by the name of their parameter or flag. */
  arguments: Readonly<Record<string, string | number | boolean | undefined>>;
}

/** The command's normal form is behind buttons such as "Plan again", where it must mean the same. */
const SYNTAX = /(?:^|\s)-|["'`\p{C}]/u;

/** Any word may be the ID of a run, so its reader can't tell that a host was meant. */
function refuseMistakenHost(word: string, { hosts, modules, apps = [] }: KnownNames): void {
  const near = nearest(
    word,
    hosts.map(({ name }) => name),
  );
  if (near === word || isKnownApp(word, apps)) return;
  if (modules.includes(word)) throw usageError(`${word} is a module.`, 'Name one of its hosts, and a service.');
  if (near !== undefined) throw usageError(`Unknown host ${shown(word)}.`, suggestion(word, [near]));
}

function readParameter(parameter: Parameter, value: string, grammar: Grammar, spec: Spec): string {
  const read = (text: string) => readOne(parameter, { text }, grammar, spec);
  if (parameter.kind === 'filter') return joinWords(value.trim().split(/ +/).map(read));
  const word = read(value);
  if (parameter.kind === 'run' && parameter.takesHost) refuseMistakenHost(word, grammar.names);
  return word;
}

function readValues(spec: Spec, given: Call['arguments'], grammar: Grammar): Values {
  const values: Record<string, Values[string]> = {};
  let omitted: Parameter | undefined;
  for (const [name, parameter] of Object.entries(spec.parameters)) {
    const value = String(given[name] ?? '');
    if (value === '') omitted ??= parameter;
    if (omitted !== undefined && (value !== '' || !omitted.isOptional)) throw missing(omitted, grammar.names, spec);
    values[name] = value && readParameter(parameter, value, grammar, spec);
  }
  for (const [name, flag] of Object.entries(spec.flags)) {
    const value = given[name];
    if (value === undefined || value === false) continue;
    if (flag.kind === 'switch') values[name] = true;
    else if (flag.kind === 'text') values[name] = String(value);
    else values[name] = readFlagValue(spec, { ...flag, name }, String(value), grammar.names);
  }
  refuseConflicts(spec, values);
  return values;
}

/** Reads each value of a call by its kind, as `parse` does with a word. Throws CommandError. */
export function readCall<V extends Spec>(call: Call, grammar: Grammar<V>): Parsed<V> {
  const verb = grammar.verbs.find(({ name }) => name === call.verb);
  if (verb === undefined) {
    const fix = suggestion(
      call.verb,
      grammar.verbs.map(({ name }) => name),
    );
    throw new CommandError(`Unknown command ${shown(call.verb)}.`, { code: 'KEYBUZZ_COMMAND_UNKNOWN', fix });
  }
  for (const [name, value] of Object.entries(call.arguments)) {
    if (typeof value === 'string' && SYNTAX.test(value)) {
      throw usageError(`${shown(name)} contains a flag, a quote or a control character.`, 'Give only its value.');
    }
  }
  return { verb, values: readValues(verb, call.arguments, grammar) };
}
