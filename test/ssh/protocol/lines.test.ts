import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { createLineReader, parseLine, type ProtocolLine } from '../../../src/ssh/protocol/lines.ts';

const word = fc.stringMatching(/^[A-Za-z0-9][\w.-]{0,20}$/);
const solid = fc.stringMatching(/^[^\s]{1,20}$/u);
const text = fc.string({ unit: 'grapheme', maxLength: 40 }).filter((value) => !/[\n\r]/.test(value));
const count = fc.integer({ min: 0, max: 999 });

const lines: fc.Arbitrary<ProtocolLine> = fc.oneof(
  fc.record({
    kind: fc.constant('check' as const),
    id: word,
    answer: fc.constantFrom('pass' as const, 'warn' as const, 'fail' as const, 'unknown' as const),
    value: solid,
    text,
  }),
  fc.record({
    kind: fc.constant('change' as const),
    changeKind: word,
    target: solid,
    detail: text,
    diff: fc.constant(0).map((): string[] => []),
  }),
  fc
    .record({ kind: fc.constant('progress' as const), done: count, more: count, text })
    .map(({ more, ...line }) => ({ ...line, total: line.done + more })),
  fc.record({ kind: fc.constant('fact' as const), key: word, value: text }),
  text.filter((value) => !value.startsWith('::')).map((value) => ({ kind: 'log' as const, text: value })),
);

/** The inverse of `parseLine`; leaves out the diff of a change. */
function formatLine(line: ProtocolLine): string {
  switch (line.kind) {
    case 'check':
      return join(`::check ${line.id} ${line.answer} ${line.value}`, line.text);
    case 'change':
      return join(`::change ${line.changeKind} ${line.target}`, line.detail);
    case 'progress':
      return join(`::progress ${line.done}/${line.total}`, line.text);
    case 'fact':
      return join(`::fact ${line.key}`, line.value);
    default:
      return line.text;
  }
}

function join(head: string, tail: string): string {
  return tail === '' ? head : `${head} ${tail}`;
}

describe('parseLine', () => {
  it('is the inverse of formatLine', () => {
    fc.assert(fc.property(lines, (line) => expect(parseLine(formatLine(line))).toEqual(line)));
  });

  it('never throws, and treats only lines without leading colons as log text', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'binary' }), fc.boolean(), (raw, isMarked) => {
        const line = parseLine(isMarked ? `::${raw}` : raw);
        expect(line.kind === 'log').toBe(!(isMarked || raw.startsWith('::')));
      }),
    );
  });

  it.each([
    ['::chek a pass 1 x', 'unknown kind of line'],
    ['::constructor a', 'unknown kind of line'],
    [':: check a pass 1', 'unknown kind of line'],
    ['::check a PASS 1 x', 'expected ::check <id> <pass|warn|fail|unknown> <value> <text>'],
    ['::check a pass', 'expected ::check <id> <pass|warn|fail|unknown> <value> <text>'],
    ['::change file', 'expected ::change <kind> <target> [<detail>]'],
    ['::progress 3/2 x', 'expected ::progress <n>/<total> <text>'],
    ['::progress -1/2', 'expected ::progress <n>/<total> <text>'],
    ['::fact', 'expected ::fact <key> <value>'],
    ['::fact ../x y', 'expected ::fact <key> <value>'],
  ])('reports %j as malformed', (line, reason) => {
    expect(parseLine(line)).toEqual({ kind: 'malformed', text: line, reason });
  });
});

describe('the line reader', () => {
  it('adds lines with a leading bar to the preceding change, until the next protocol line', () => {
    const reader = createLineReader();
    const said = ['| early', '::change file /etc/a v1', '| -old', 'a log line', '| +new', '::fact a b', '| late'];
    said.forEach((line) => reader.read(line));
    expect(reader.lines).toEqual([
      { kind: 'log', text: '| early' },
      { kind: 'change', changeKind: 'file', target: '/etc/a', detail: 'v1', diff: ['-old', '+new'] },
      { kind: 'log', text: 'a log line' },
      { kind: 'fact', key: 'a', value: 'b' },
      { kind: 'log', text: '| late' },
    ]);
  });

  it('limits protocol lines and log lines separately, and reports dropped protocol lines', () => {
    const reader = createLineReader();
    for (let n = 0; n < 20_000; n++) reader.read(`text ${n}`);
    reader.read('::fact still here');
    expect(reader.lines.length).toBe(5001);
    expect(reader.lines.at(-1)).toEqual({ kind: 'fact', key: 'still', value: 'here' });
    for (let n = 0; n < 20_000; n++) reader.read(`::fact n ${n}`);
    expect(reader.lines.length).toBe(10_000);
    expect(reader.malformed).toEqual(['more than 5000 protocol lines, or 1024 KiB of them; the rest was ignored']);
  });

  it('limits the diff of a change', () => {
    const reader = createLineReader();
    reader.read('::change file /etc/a');
    for (let n = 0; n < 5_000; n++) reader.read(`| +${n}`);
    const [change] = reader.lines;
    expect(change?.kind === 'change' && change.diff.length).toBe(401);
    expect(change?.kind === 'change' && change.diff.at(-1)).toBe('[more lines omitted]');
  });
});
