import { describe, expect, it } from '@jest/globals';
import { runProgram } from '../../src/process/program.ts';

const failWith = (stderr: string) => runProgram('sh', ['-c', 'cat >&2; exit 1'], { input: stderr });

describe('the error of a program that fails', () => {
  it.each([
    ['a single line once', 'Permission denied\n', 'Permission denied'],
    [
      'the cause in front of a stack trace',
      'config file has zero size\nmain.open\n\truntime/asm_amd64.s:1700\n',
      'config file has zero size … runtime/asm_amd64.s:1700',
    ],
    ['the cause after other output', 'Created a link\nReloading\nThe job failed\n', 'Created a link … The job failed'],
    ["only restic's fatal error", 'retrying\nFatal: wrong password\nIs there a repository?\n', 'wrong password'],
    [
      'no login of a URL',
      'no answer from http://far:secret@store/a\ngave up on http://far:secret@store/b\n',
      'no answer from http://store/a … gave up on http://store/b',
    ],
  ])('quotes %s', async (_name, stderr, quoted) => {
    await expect(failWith(stderr)).rejects.toThrow(`sh failed: “${quoted}”.`);
  });
});
