import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, it } from '@jest/globals';
import { projectFile } from '../../src/core/project-file.ts';

const FIVE_MINUTES_MS = 300_000;
const directory = mkdtempSync(join(tmpdir(), 'keybuzz-screens-'));

afterAll(() => rmSync(directory, { recursive: true }));

it(
  "plays the tour within five minutes, and takes the README's pictures",
  async () => {
    const args = ['--import', 'tsx', projectFile('sandbox/demo.ts'), '--script', 'tour', '--screens', directory];
    await promisify(execFile)(process.execPath, args, { timeout: FIVE_MINUTES_MS });
    const shown = readFileSync(projectFile('README.md'), 'utf8').match(/[\w-]+\.png/g) ?? [];
    expect(readdirSync(directory)).toEqual(expect.arrayContaining(shown));
  },
  2 * FIVE_MINUTES_MS,
);
