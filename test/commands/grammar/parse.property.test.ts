import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { format } from '../../../src/commands/grammar/format.ts';
import { parse } from '../../../src/commands/grammar/parse.ts';
import { buildGrammar, VERBS } from '../../../src/commands/verbs/index.ts';
import { CommandError } from '../../../src/core/errors.ts';
import { inventory, modules } from '../fakes.ts';

const grammar = buildGrammar(inventory.hosts, modules);
const NAMES = VERBS.map(({ name }) => name);
const read = (text: string) => parse(text, grammar);

const fragment = fc.oneof(
  fc.constantFrom(...NAMES, 'redis', 'redis-01', 'role=db', '--open', '--limit', '--limit=', '=', '--', '"'),
  fc.constantFrom('all', '1h', '“ “', '"a b"', '--limit 3', '--emergency x'),
  fc.constantFrom('--break-glass', '--override', '--break-glass "it is --prune"', '--override="a b"', '--prune'),
  fc.constantFrom('“', '—', '<@U0A|b>', '&lt;', '<', "'", '\\', '__proto__', 'constructor', 'lusab-babad', '\u0000'),
  fc.constantFrom('`redis`', '*a', 'b*', '`--prune`', '```', '_', '~'),
  fc.string({ unit: 'binary' }),
);

/** The command as `format` writes it: without one-time codes. */
function withoutSecrets({ verb, values }: ReturnType<typeof read>): ReturnType<typeof read> {
  const isSecret = (name: string) => verb.flags[name]?.isSecret === true;
  return { verb, values: Object.fromEntries(Object.entries(values).filter(([name]) => !isSecret(name))) };
}

describe('parse, for any text', () => {
  it('throws nothing but CommandError with a fix', () => {
    const text = fc.oneof(
      fc.string({ unit: 'binary' }),
      fc.array(fragment, { maxLength: 8 }).map((all) => all.join(' ')),
    );
    fc.assert(
      fc.property(text, (typed) => {
        try {
          read(typed);
        } catch (error) {
          expect(error).toBeInstanceOf(CommandError);
          expect((error as CommandError).fix).not.toBe('');
        }
      }),
      { numRuns: 1000 },
    );
  });

  it('parses a formatted command as the same command', () => {
    fc.assert(
      fc.property(fc.constantFrom(...NAMES), fc.array(fragment, { maxLength: 6 }), (verb, parts) => {
        let command;
        try {
          command = read([verb, ...parts].join(' '));
        } catch {
          return;
        }
        expect(read(format(command.verb, command.values))).toEqual(withoutSecrets(command));
      }),
      { numRuns: 1000 },
    );
  });
});
