import { count } from './text.ts';

/** A command that somebody may have meant, and what tells it from the others. */
export interface Choice {
  command: string;
  /** Empty if the command says it all. */
  summary: string;
}

interface ErrorParts {
  /** Stable, never reused, `KEYBUZZ_...`: the only thing code may branch on. */
  code: string;
  /** What the reader should do next, as a sentence. */
  fix: string;
  /** What was probably meant: Slack has a button for each. */
  choices?: readonly Choice[];
  /** The Slack user group to ask: in Slack it takes the place of `fix`. */
  group?: string | undefined;
  /** The error underneath, kept for the log. */
  cause?: unknown;
}

/**
 * Base class of every error we raise on purpose. Slack and the terminal show `message` and `fix`; the log has the rest.
 * Any other error that reaches them is a bug.
 */
export class KeybuzzError extends Error {
  readonly code: string;
  readonly fix: string;
  readonly choices: readonly Choice[];
  readonly group: string | undefined;

  constructor(message: string, parts: ErrorParts) {
    super(message, parts.cause === undefined ? undefined : { cause: parts.cause });
    this.name = new.target.name;
    this.code = parts.code;
    this.fix = parts.fix;
    this.choices = parts.choices ?? [];
    this.group = parts.group;
  }
}

/** The command is invalid. */
export class CommandError extends KeybuzzError {}

/** Returns the error for a command with a missing, unknown or malformed argument. */
export function usageError(message: string, fix: string): CommandError {
  return new CommandError(message, { code: 'KEYBUZZ_COMMAND_INVALID', fix });
}

/** A configuration file or environment variable is invalid; nothing was started. */
export class ConfigError extends KeybuzzError {}

/** Not permitted, or not possible in the current state. */
export class RefusedError extends KeybuzzError {}

/** A lock or another resource is in use. */
export class BusyError extends KeybuzzError {}

/** A host is unreachable, has the wrong key, refused us or timed out. The outcome on that host is unknown. */
export class HostError extends KeybuzzError {}

/** Slack, Redis or Hetzner failed: try again later. */
export class ExternalError extends KeybuzzError {}

/** KeyBuzz's Redis answered with an error. Running processes try again later, as when it is unreachable. */
export class RedisReplyError extends ExternalError {}

/** KeyBuzz's Redis refuses the password, user or database in REDIS_URL: no process starts. */
export class RedisAccessError extends RedisReplyError {}

/** A bug or tampering: for example, a host or store returned something our code can't have written. */
export class DefectError extends KeybuzzError {}

/** What happened and what to do, for people. Errors other than KeybuzzError are reported as unexpected. */
export function explainError(error: unknown): string {
  if (error instanceof KeybuzzError) return `${error.message} ${error.fix}`.trim();
  const what = error instanceof Error ? error.message : String(error);
  return `Something went wrong in KeyBuzz: ${what}. Its log has the details.`;
}

/** One mistake in a file or in the environment. */
export interface ValidationError {
  /** Where: `line 12, IP_PRIVEE (column 4)`, `REDIS_URL`, `people/olga/slack`. */
  where: string;
  /** What is wrong, with the value: the end of a sentence, without its full stop. */
  what: string;
  /** What to write instead, as an imperative. */
  fix: string;
}

/** One error that lists all mistakes, one per line, so that an operator can correct them in one go. */
export function configError(source: string, code: string, faults: readonly ValidationError[]): ConfigError {
  const title = `${source} has ${count(faults.length, 'error')}:`;
  const lines = faults.map(({ where, what, fix }) => `- ${where}: ${what}. ${fix}`);
  return new ConfigError([title, ...lines].join('\n'), {
    code,
    fix: faults.length === 1 ? 'Correct it and try again.' : 'Correct them and try again.',
  });
}

/**
 * Reads a field of an unknown error. `instanceof Error` is unreliable for errors from Node's own modules: jest runs our
 * code in a separate realm.
 */
export function readField(error: unknown, field: string): unknown {
  return typeof error === 'object' && error !== null && field in error
    ? (error as Record<string, unknown>)[field]
    : undefined;
}

/** The error's system code, such as `ENOENT`. */
export function getOsCode(error: unknown): string | undefined {
  const code = readField(error, 'code');
  return typeof code === 'string' ? code : undefined;
}

/** True if the file or directory does not exist. */
export function isMissing(error: unknown): boolean {
  return getOsCode(error) === 'ENOENT';
}
