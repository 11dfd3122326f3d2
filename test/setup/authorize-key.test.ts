import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import { projectFile } from '../../src/core/project-file.ts';

const [OLD, NEW] = ['ssh-ed25519 AAAAold+/key', 'ssh-ed25519 AAAAnew+/key'];
const FROM = '10.0.0.0/16';
const RETIRED_OLD = '# KeyBuzz has replaced this key: AAAAold+/key\n';
const NEW_LINE = `from="${FROM}" ${NEW} keybuzz\n`;

const home = mkdtempSync(join(tmpdir(), 'keybuzz-authorize-key-'));
const file = join(home, '.ssh/authorized_keys');
mkdirSync(join(home, '.ssh'));
afterAll(() => rmSync(home, { recursive: true }));

/** Runs the script on this file, and returns its exit code and the file afterwards. */
function run(before: string, variables: Record<string, string> = {}) {
  writeFileSync(file, before);
  const env = { PATH: '/usr/bin:/bin', HOME: home, KEY: NEW, FROM, MODE: 'apply', ...variables };
  const { status } = spawnSync('sh', [projectFile('src/setup/scripts/authorize-key.sh')], { env });
  return [status, readFileSync(file, 'utf8')];
}

describe('authorize-key.sh', () => {
  it.each([`${OLD} keybuzz`, `no-pty ${OLD}\tkeybuzz\r\n`])('replaces the older key in %j', (before) => {
    expect(run(before, { MODE: 'check' })).toEqual([1, before]);
    expect(run(before)).toEqual([0, RETIRED_OLD + NEW_LINE]);
  });

  it("keeps other people's lines, and has nothing to change the second time", () => {
    const others = `# ${OLD} keybuzz\n${OLD} olga at keybuzz\n`;
    expect(run(`${NEW} keybuzz\n${others}`)).toEqual([0, others + NEW_LINE]);
    expect(run(others + NEW_LINE, { MODE: 'check' })[0]).toBe(0);
  });

  it('refuses to bring back a key that it has replaced', () => {
    expect(run(RETIRED_OLD + NEW_LINE, { KEY: OLD })).toEqual([1, RETIRED_OLD + NEW_LINE]);
  });

  it('admits the address from which it is run', () => {
    expect(run('', { SSH_CONNECTION: '192.0.2.7 4711 10.0.0.1 22' })[1]).toContain(`from="${FROM},192.0.2.7"`);
  });
});
