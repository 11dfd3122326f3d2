import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { DefectError } from '../../src/core/errors.ts';
import { Secret } from '../../src/core/secret.ts';
import { buildWork } from '../../src/ssh/detached/unit.ts';
import { quote, quoteAll } from '../../src/core/quote.ts';
import { buildRead } from '../../src/ssh/protocol/transport.ts';
import { assemble } from '../ssh/assemble.ts';
import { bash } from '../ssh/bash.ts';
import { hostile, chooseParameters, TIMEOUT_MS, type Share } from './inputs.ts';

/** Inputs per bash process, so that a million inputs don't need a million processes. */
const BATCH = 100;

const batches = fc.array(hostile, { minLength: BATCH, maxLength: BATCH });
const batched = (share: Share): fc.Parameters<[string[]]> => ({
  ...chooseParameters(share),
  // Text that looks like the start marker.
  examples: [[['KEYBUZZ ', '\n']]],
  numRuns: Math.ceil(chooseParameters(share).numRuns / BATCH) + 1,
});

/** Texts that a shell can represent: NUL is rejected, and lone surrogates become U+FFFD. */
function representable(texts: readonly string[]): string[] {
  return texts.filter((text) => !text.includes('\0')).map((text) => Buffer.from(text).toString());
}

const PRINT = 'printf "%s\\0" "${WORDS[@]}"';

describe('any input of a script', () => {
  it(
    'reaches the script unchanged through the real command line and bash, and executes nothing',
    () => {
      const directory = mkdtempSync(join(tmpdir(), 'keybuzz-attack-'));
      fc.assert(
        fc.property(batches, (texts) => {
          const words = representable(texts);
          const request = {
            script: assemble(PRINT),
            inputs: { WORDS: words },
            mode: 'read' as const,
            secrets: [],
            timeoutSeconds: 60,
          };
          const { command, stdin } = buildRead(request);
          const ran = bash(['-c', `cd ${quote(directory)} && ${command}`], stdin);
          expect(ran).toMatchObject({ code: 0, stderr: '' });
          expect(ran.stdout.split('\0').slice(0, -1)).toEqual(words);
          expect(readdirSync(directory)).toEqual([]);
        }),
        batched('script arguments'),
      );
      rmSync(directory, { recursive: true });
    },
    TIMEOUT_MS,
  );

  it('is rejected with a DefectError if it contains NUL', () => {
    const withNul = fc.tuple(hostile, hostile).map(([before, after]) => `${before}\0${after}`);
    fc.assert(
      fc.property(withNul, (text) => {
        for (const build of [
          () => quote(text),
          () => quoteAll(['a', text]),
          () => buildWork(KEY, { TEXT: text }, false),
        ]) {
          expect(build).toThrow(DefectError);
        }
      }),
    );
  });

  it(
    'reaches a detached script unchanged through the text of its unit, and so does a secret',
    () => {
      const directory = mkdtempSync(join(tmpdir(), 'keybuzz-attack-'));
      const script = join(directory, 'script');
      writeFileSync(script, PRINT);
      const runs = join('/var/lib/keybuzz/runs', 'brave-otter.deploy.1');
      fc.assert(
        fc.property(batches, (texts) => {
          const words = representable(texts);
          // The unit's real text, except that its path leads to our script.
          const work = buildWork(KEY, { WORDS: words }, false).replace(`. ${runs}/script`, `. ${quote(script)}`);
          const ran = bash(['-s', '--', 'run'], work);
          expect(ran).toMatchObject({ code: 0, stderr: '' });
          expect(ran.stdout.split('\0').slice(0, -1)).toEqual(words);
          const [value = 'x'] = words;
          const secret = new Secret('PROBE_TOKEN', value);
          const read = {
            script: assemble('printf %s "$PROBE_TOKEN"'),
            inputs: {},
            mode: 'read' as const,
            timeoutSeconds: 9,
          };
          const { command, stdin } = buildRead({ ...read, secrets: [secret] });
          expect(bash(['-c', command], stdin).stdout).toBe(value);
          expect(command).not.toContain('PROBE_TOKEN');
        }),
        batched('detached arguments'),
      );
      rmSync(directory, { recursive: true });
    },
    TIMEOUT_MS,
  );
});

const KEY = { run: 'brave-otter', step: 'deploy', attempt: 1 };
