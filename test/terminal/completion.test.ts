import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { runCli } from '../helpers/cli.ts';
import { describeWith } from '../helpers/tools.ts';

/** What is typed before Tab, and what Tab adds. */
const CASES = [
  ['fail', 'over'],
  ['doc', 'tor'],
  ['status post', 'gresql'],
  ['status cache', '-01'],
  ['migrate ', 'postgresql'],
  ['restore red', 'is'],
  ['restart ra', 'bbitmq'],
  ['restart inv', ''],
  ['adopt al', 'l'],
  ['adopt redis --u', 'ndo'],
  ['reboot --hard ', 'cache-01'],
  ['reboot --code 123456 ', 'cache-01'],
  ['failover postgresql --emergency ', 'cache-01'],
  ['audit v', 'erify'],
  ['completion z', 'sh'],
  ['setup --no', '-slack'],
  ['setup --yes --approvals o', 'ther'],
  ['setup --inventory ser', 'vers.tsv'],
  ['deploy cache', ''],
  ['deploy redis post', ''],
] as const;

/** Types lines into a shell on a terminal, and prints what its `keybuzz` was called with. */
const TYPIST = String.raw`
zmodload zsh/zpty
zpty shell $1
zpty -w shell $2'; keybuzz() { echo "$*" >>called; }; PS1=rea""dy'
zpty -r shell output '*ready*'
shift 2
for line; do
  zpty -w shell "keybuzz $line"$'\t'
  zpty -r shell output $'*\n*ready*'
done
zpty -d shell
cat called && rm called`;

describeWith('bash', 'zsh')('completion', () => {
  let cwd: string;
  beforeAll(async () => {
    cwd = mkdtempSync(join(tmpdir(), 'keybuzz-completion-'));
    writeFileSync(join(cwd, 'keybuzz.bash'), (await runCli(['completion', 'bash'])).stdout);
    writeFileSync(join(cwd, '_keybuzz'), (await runCli(['completion', 'zsh'])).stdout);
    writeFileSync(join(cwd, 'servers.tsv'), 'ENV\tHOSTNAME\nprod\tcache-01\n#prod\tcache-02\nprod\t$(echo cache-03)\n');
  });
  afterAll(() => rmSync(cwd, { recursive: true }));

  it.each([
    ['bash --norc', 'source keybuzz.bash'],
    ['zsh -f', 'fpath=($PWD $fpath); autoload compinit; compinit -u'],
    ['zsh -f', 'autoload compinit; compinit -uD; source _keybuzz'],
  ])('completes commands, modules, hosts and flags in %s after %s', (shell, load) => {
    const env = { PATH: process.env.PATH, HOME: cwd, TERM: 'xterm', KEYBUZZ_INVENTORY: 'servers.tsv' };
    const args = ['-fc', TYPIST, 'typist', shell, load, ...CASES.map(([typed]) => typed)];
    const called = execFileSync('zsh', args, { cwd, env, encoding: 'utf8', timeout: 60_000 });
    expect(called.trimEnd().split('\n')).toEqual(CASES.map((parts) => parts.join('')));
  });
});

describe('keybuzz completion', () => {
  it('names the shells that it supports', async () => {
    expect(await runCli(['completion', 'fish'])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('bash|zsh'),
    });
  });
});
