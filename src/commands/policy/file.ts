import { readFileSync, statSync } from 'node:fs';
import { ConfigError } from '../../core/errors.ts';
import { sha256 } from '../../core/hash.ts';
import { visibleText } from '../../core/visible-text.ts';
import { parsePolicy, type KnownNames, type Policy } from './schema.ts';

/** policy.yaml as one process sees it. */
export interface PolicyFile {
  /** The newest valid policy; every call checks whether the file has changed. */
  current: () => Policy;
  /** What is wrong with the file now; undefined: it is valid and in force. */
  error: () => ConfigError | undefined;
}

function unreadable(file: string, cause: unknown): ConfigError {
  const reason = cause instanceof Error ? cause.message : String(cause);
  return new ConfigError(`The policy ${file} can't be read: ${reason}.`, {
    code: 'KEYBUZZ_POLICY_UNREADABLE',
    fix: 'Set KEYBUZZ_POLICY to a readable policy.yaml.',
    cause,
  });
}

/** Differs between versions of a file. Size and inode too: two edits can share one mtime, and editors replace files. */
function readStamp(file: string): string {
  const { mtimeMs, size, ino } = statSync(file);
  return `${mtimeMs} ${size} ${ino}`;
}

/**
 * Reads the policy now (throws ConfigError), and again whenever the file has changed. While the file is invalid the
 * previous policy stays in force, so that a typo stops nobody during an incident; the caller must alert people
 * (docs/decisions/0038-an-invalid-policy-keeps-the-previous-one.md).
 */
export function openPolicy(file: string, known: KnownNames): PolicyFile {
  let seen = '';
  let lastError: ConfigError | undefined;

  function read(): Policy | undefined {
    try {
      const stamp = readStamp(file);
      if (stamp === seen) return undefined;
      const bytes = readFileSync(file);
      seen = stamp;
      const policy = { ...parsePolicy(visibleText(bytes), file, known), fileHash: sha256(bytes) };
      lastError = undefined;
      return policy;
    } catch (error) {
      lastError = error instanceof ConfigError ? error : unreadable(file, error);
      // An unreadable file may come back with the same stamp.
      if (lastError.code === 'KEYBUZZ_POLICY_UNREADABLE') seen = '';
      return undefined;
    }
  }

  let policy = read();
  const current = (): Policy => {
    policy = read() ?? policy;
    if (policy !== undefined) return policy;
    throw lastError ?? unreadable(file, 'it was not read');
  };
  current();
  return {
    current,
    error() {
      current();
      return lastError;
    },
  };
}

/** Alerts cut off longer sentences. */
const SENTENCE_CHARS_MAX = 290;

/** The file's first problem in one line, and how many more there are; empty without an error. */
export function policyErrorSentence(error: ConfigError | undefined): string {
  if (error === undefined) return '';
  const [first, ...more] = error.message.split('\n').flatMap((line) => (line.startsWith('- ') ? [line.slice(2)] : []));
  const sentence = first ?? `${error.message} ${error.fix}`;
  const end = more.length === 0 ? '' : ` (and ${more.length} more)`;
  const room = SENTENCE_CHARS_MAX - end.length;
  return `${sentence.length > room ? `${sentence.slice(0, room - 1)}…` : sentence}${end}`;
}
