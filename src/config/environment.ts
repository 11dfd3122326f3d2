import { accessSync, constants, statSync, type Stats } from 'node:fs';
import type { z } from 'zod';
import { withoutFullStop } from '../core/text.ts';
import { ConfigError, type ValidationError } from '../core/errors.ts';
import { visibleText, unquote } from '../core/visible-text.ts';
import { readKeyFile } from './key-file.ts';
import { VARIABLE_FIXES } from './variables.ts';

export type Environment = Record<string, string | undefined>;

/** The environment, and the faults found in it so far. */
export interface Reading {
  env: Record<string, string>;
  faults: ValidationError[];
}

/** A value as it was meant: `docker --env-file` keeps its quotes, and secret stores often add a line end. */
export function tidy(value: string): string {
  const text = visibleText(value).trim();
  return unquote(text) ?? text;
}

/** Tidies our own variables, and ignores empty ones: an environment file may list unset ones as `NAME=`. */
export function startReading(env: Environment): Reading {
  const all = Object.entries(env).map(
    ([name, value = '']) => [name, name in VARIABLE_FIXES ? tidy(value) : value] as const,
  );
  return { env: Object.fromEntries(all.filter(([, value]) => value !== '')), faults: [] };
}

/** Records what is wrong with a variable, by default with its usual fix. */
export function addFault(reading: Reading, variable: string, what: string, fix = VARIABLE_FIXES[variable] ?? ''): void {
  reading.faults.push({ where: variable, what, fix });
}

/** Parses the variables of a schema; undefined if any is invalid. */
export function readVariables<T extends z.ZodType>(reading: Reading, schema: T): z.infer<T> | undefined {
  const parsed = schema.safeParse(reading.env);
  if (parsed.success) return parsed.data;
  const seen = new Set<string>();
  for (const { path, message } of parsed.error.issues) {
    const variable = String(path[0]);
    // The first error of a value often causes the others.
    if (seen.has(variable)) continue;
    seen.add(variable);
    addFault(reading, variable, variable in reading.env ? message : 'is missing');
  }
  return undefined;
}

/** Undefined if the file does not exist or is not accessible. */
export function tryStat(file: string): Stats | undefined {
  try {
    return statSync(file, { throwIfNoEntry: false });
  } catch {
    // A parent is not a directory, or we may not enter it.
    return undefined;
  }
}

/** True for a regular file that this process may read. */
export function isReadable(file: string): boolean {
  try {
    accessSync(file, constants.R_OK);
    return tryStat(file)?.isFile() ?? false;
  } catch {
    return false;
  }
}

/** True if group and others have no access. */
export function isPrivate(stat: Stats): boolean {
  return (stat.mode & 0o077) === 0;
}

/** Where the worker's SSH key is: in a file, or behind an agent's socket. Undefined if there is neither. */
export function readKey(reading: Reading, file: string | undefined, socket: string | undefined) {
  if (file === undefined) {
    if (socket !== undefined && tryStat(socket)?.isSocket() === true) return { kind: 'agent' as const, socket };
    if (socket === undefined) addFault(reading, 'KEYBUZZ_SSH_KEY', 'is missing, and so is SSH_AUTH_SOCK');
    else addFault(reading, 'SSH_AUTH_SOCK', `${socket} is not a socket`);
    return undefined;
  }
  try {
    readKeyFile(file);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    addFault(reading, 'KEYBUZZ_SSH_KEY', withoutFullStop(error.message), error.fix);
  }
  return { kind: 'file' as const, file };
}
