/** One line of a script's output. Texts are untrusted: escape them before rendering. */
export type ProtocolLine =
  | { kind: 'check'; id: string; answer: 'pass' | 'warn' | 'fail' | 'unknown'; value: string; text: string }
  | { kind: 'change'; changeKind: string; target: string; detail: string; diff: string[] }
  | { kind: 'progress'; done: number; total: number; text: string }
  | { kind: 'fact'; key: string; value: string }
  | { kind: 'log'; text: string }
  | { kind: 'malformed'; text: string; reason: string };

const CHECK = /^(?<id>[A-Za-z0-9][\w.-]*) (?<answer>pass|warn|fail|unknown) (?<value>\S+)(?: (?<text>.*))?$/su;
const CHANGE = /^(?<changeKind>[A-Za-z0-9][\w.-]*) (?<target>\S+)(?: (?<detail>.*))?$/su;
const PROGRESS = /^(?<done>\d{1,9})\/(?<total>\d{1,9})(?: (?<text>.*))?$/su;
const FACT = /^(?<key>[A-Za-z0-9][\w.-]*)(?: (?<value>.*))?$/su;

/** The syntax of each kind of line, for error messages. */
const SYNTAX: Record<string, string> = {
  check: '::check <id> <pass|warn|fail|unknown> <value> <text>',
  change: '::change <kind> <target> [<detail>]',
  progress: '::progress <n>/<total> <text>',
  fact: '::fact <key> <value>',
};

/** Parses one line without its newline. An unknown line that starts with `::` is malformed, not log text. */
export function parseLine(line: string): ProtocolLine {
  if (!line.startsWith('::')) return { kind: 'log', text: line };
  const space = line.indexOf(' ');
  const word = space === -1 ? line.slice(2) : line.slice(2, space);
  const rest = space === -1 ? '' : line.slice(space + 1);
  const syntax = Object.hasOwn(SYNTAX, word) ? SYNTAX[word] : undefined;
  if (syntax === undefined) return { kind: 'malformed', text: line, reason: 'unknown kind of line' };
  return parseBody(word, rest) ?? { kind: 'malformed', text: line, reason: `expected ${syntax}` };
}

function parseBody(word: string, rest: string): ProtocolLine | undefined {
  if (word === 'check') {
    const found = CHECK.exec(rest)?.groups;
    if (!found) return undefined;
    const { id = '', value = '', text = '' } = found;
    return { kind: 'check', id, answer: found.answer as 'pass' | 'warn' | 'fail' | 'unknown', value, text };
  }
  if (word === 'change') {
    const found = CHANGE.exec(rest)?.groups;
    if (!found) return undefined;
    const { changeKind = '', target = '', detail = '' } = found;
    return { kind: 'change', changeKind, target, detail, diff: [] };
  }
  if (word === 'progress') {
    const found = PROGRESS.exec(rest)?.groups;
    if (!found) return undefined;
    const done = Number(found.done);
    const total = Number(found.total);
    return done <= total ? { kind: 'progress', done, total, text: found.text ?? '' } : undefined;
  }
  const found = FACT.exec(rest)?.groups;
  return found ? { kind: 'fact', key: found.key ?? '', value: found.value ?? '' } : undefined;
}

const DIFF_PREFIX = '| ';

/** Per change. */
const DIFF_LINES_MAX = 400;

/** For all changes of one script together. */
const DIFF_LINES_ALL_MAX = 20_000;

/** Per script, for protocol lines and for log lines separately. */
const LINES_MAX = 5000;

/** For protocol lines, log lines and diffs separately. They are stored in the run log, which is in Redis. */
const CHARACTERS_MAX = 1024 * 1024;

/** Parses lines one by one and keeps a limited number of them. */
export interface LineReader {
  /** Returns undefined for a diff line, which is added to the preceding change. */
  read(line: string): ProtocolLine | undefined;
  readonly lines: readonly ProtocolLine[];
  readonly malformed: readonly string[];
}

/** Creates a reader for the lines of one script. */
export function createLineReader(): LineReader {
  const lines: ProtocolLine[] = [];
  const malformed: string[] = [];
  const quotas = { log: createQuota(LINES_MAX), other: createQuota(LINES_MAX), diffs: createQuota(DIFF_LINES_ALL_MAX) };
  let change: (ProtocolLine & { kind: 'change' }) | undefined;
  const keep = (line: ProtocolLine, text: string, quota: Quota): void => {
    const wasFull = quota.isFull;
    const fits = quota.add(text);
    if (!fits && !wasFull && quota === quotas.other) {
      const bound = `${LINES_MAX} protocol lines, or ${CHARACTERS_MAX / 1024} KiB of them`;
      malformed.push(`more than ${bound}; the rest was ignored`);
    }
    if (!fits) return;
    lines.push(line);
    if (line.kind === 'malformed') malformed.push(line.text);
  };
  const read = (text: string): ProtocolLine | undefined => {
    if (change && text.startsWith(DIFF_PREFIX)) {
      addDiff(change.diff, text.slice(DIFF_PREFIX.length), quotas.diffs);
      return undefined;
    }
    const quota = text.startsWith('::') ? quotas.other : quotas.log;
    const line = parseLine(quota.isFull ? text : copyString(text));
    // A change's diff ends at the next `::` line; other log text in between does not end it.
    if (line.kind === 'change') change = line;
    else if (line.kind !== 'log') change = undefined;
    keep(line, text, quota);
    return line;
  };
  return { read, lines, malformed };
}

/** Limits one kind of lines. Once a line did not fit, no further one does. */
interface Quota {
  readonly isFull: boolean;
  /** Counts a line. True if it fits. */
  add(text: string): boolean;
}

function createQuota(linesMax: number): Quota {
  const used = { lines: 0, characters: 0, isFull: false };
  return {
    get isFull() {
      return used.isFull;
    },
    add(text) {
      used.isFull ||= used.lines === linesMax || used.characters + text.length > CHARACTERS_MAX;
      used.lines += 1;
      used.characters += text.length;
      return !used.isFull;
    },
  };
}

/** A substring keeps its whole parent string in memory; a copy does not. */
function copyString(text: string): string {
  return Buffer.from(text).toString();
}

const DIFF_CUT = '[more lines omitted]';

function addDiff(diff: string[], line: string, quota: Quota): void {
  if (diff.at(-1) === DIFF_CUT) return;
  diff.push(diff.length < DIFF_LINES_MAX && quota.add(line) ? copyString(line) : DIFF_CUT);
}
