import type { Tool } from '@modelcontextprotocol/server';
import * as z from 'zod';
import { modulesFor } from '../commands/grammar/arguments.ts';
import type { Call } from '../commands/grammar/call.ts';
import { shown } from '../commands/grammar/parameters.ts';
import type { Flag, Parameter } from '../commands/grammar/spec.ts';
import { suggestion } from '../commands/grammar/suggest.ts';
import { assistantAccess, REASON_LENGTH_MAX } from '../commands/policy/assistants.ts';
import type { Verb } from '../commands/define/verb.ts';
import { usageError, type CommandError } from '../core/errors.ts';
import { Result } from './results.ts';

/** A command as an assistant sees it. */
export interface VerbTool {
  verb: Verb;
  definition: Tool;
  /** Checks the shape of a call's arguments. Throws CommandError. */
  readInput(input: unknown): { call: Call; reason: string };
}

type Field = z.ZodType<Call['arguments'][string]>;

/** Longer than the name of any app. */
const WORD = z.string().max(400);

const REASON = z.string().trim().min(1).max(REASON_LENGTH_MAX).describe('why; a person reads it below the plan');

/** All words that a parameter accepts; undefined: there is no short list. */
function listChoices(parameter: Parameter, modules: readonly string[]): readonly string[] | undefined {
  const { kind, takesHost, takesApp, choices = [] } = parameter;
  if (kind === 'choice') return choices;
  return kind === 'module' && !takesHost && !takesApp ? [...modulesFor(parameter, { modules }), ...choices] : undefined;
}

function parameterField(parameter: Parameter, modules: readonly string[]): Field {
  const choices = listChoices(parameter, modules);
  const error = ({ input }: { input?: unknown }) => suggestion(WORD.safeParse(input).data ?? '', choices ?? []);
  const field = (choices === undefined ? WORD : z.enum(choices, { error })).describe(parameter.summary);
  return parameter.isOptional ? field.optional() : field;
}

function flagField({ kind, summary }: Flag): Field {
  const field = kind === 'switch' ? z.boolean() : kind === 'number' ? z.number() : WORD;
  return field.describe(summary).optional();
}

function describeVerb({ summary, examples, flags }: Verb, isRead: boolean): string {
  const forPeople = Object.keys(flags).filter((name) => flags[name]?.isForPeople);
  const usable = examples.filter((example) => !forPeople.some((name) => example.includes(`--${name}`)));
  const note = isRead ? '' : ' Nothing changes until a person decides.';
  return `${summary}.${note} Examples: ${usable.map((example) => `\`${example}\``).join(', ')}.`;
}

function invalidInput([issue]: readonly z.core.$ZodIssue[], fields: readonly string[]): CommandError {
  if (issue?.code === 'unrecognized_keys') {
    const [key = ''] = issue.keys;
    return usageError(`Unknown field ${shown(key)}.`, fields.length === 0 ? 'Leave it out.' : suggestion(key, fields));
  }
  return usageError(`\`${issue?.path.join('.')}\` is missing or invalid.`, issue?.message ?? '');
}

const toJsonSchema = (schema: z.ZodObject) => z.toJSONSchema(schema) as Tool['inputSchema'];

function buildTool(verb: Verb, modules: readonly string[]): VerbTool {
  const isRead = assistantAccess(verb) === 'read';
  const fields: Record<string, Field> = {};
  for (const [name, parameter] of Object.entries(verb.parameters)) fields[name] = parameterField(parameter, modules);
  for (const [name, flag] of Object.entries(verb.flags)) if (!flag.isForPeople) fields[name] = flagField(flag);
  if (!isRead) fields.reason = REASON;
  const schema = z.strictObject(fields);
  return {
    verb,
    definition: {
      name: isRead ? verb.name : `propose_${verb.name}`,
      description: describeVerb(verb, isRead),
      inputSchema: toJsonSchema(schema),
      outputSchema: toJsonSchema(Result),
      annotations: { readOnlyHint: isRead, destructiveHint: false },
    },
    readInput(input) {
      const parsed = schema.safeParse(input);
      if (!parsed.success) throw invalidInput(parsed.error.issues, Object.keys(fields));
      const { reason = '', ...given } = parsed.data;
      return { call: { verb: verb.name, arguments: given }, reason: String(reason) };
    },
  };
}

/** A tool for each command that assistants may use. `modules`: the names of all modules. */
export function buildTools(verbs: readonly Verb[], modules: readonly string[]): VerbTool[] {
  return verbs.filter((verb) => assistantAccess(verb) !== undefined).map((verb) => buildTool(verb, modules));
}
