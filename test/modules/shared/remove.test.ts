import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { Inputs } from '../../../src/modules/contract/plan.ts';
import { removalTask } from '../../../src/modules/shared/steps.ts';
import { loadFunctions, runShell } from '../shell.ts';

describe('remove.sh', () => {
  let root: string;
  const path = (name: string) => join(root, name);

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'keybuzz-remove-'));
    mkdirSync(path('data'));
    for (const file of ['data/rows', 'one.db', 'two.db', 'other']) writeFileSync(path(file), 'x\n');
  });

  afterEach(() => rmSync(root, { recursive: true }));

  /** Runs it on a host where the unit is active, after `more` shell. */
  function remove(mode: 'check' | 'apply', more = '') {
    const installation = {
      program: 'Shop',
      config: path('shop.conf'),
      port: 7,
      units: ['shop.service'],
      data: [path('data')],
      files: [path('*.db')],
    };
    const { inputs } = removalTask({ id: 'servers', title: 'Uninstall', on: [], timeoutSeconds: 1, installation });
    const host = 'systemctl() { :; }; unit_is() { :; }; listens() { false; }';
    return runShell(`${loadFunctions('shared/remove.sh')}\n${host}\n${more}\nmain`, {
      mode,
      needs: ['lib.sh', 'system.sh', 'preflight.sh', 'haproxy.sh'],
      inputs: inputs as Inputs,
    });
  }

  it('stops our program, renames its data and deletes its files, as its plan says', async () => {
    writeFileSync(path('shop.conf'), '# Written by keybuzz.\n');
    const planned = await remove('check');
    expect(readdirSync(root)).toHaveLength(5);
    expect(planned.changes).toEqual([
      'service shop.service stopped and disabled',
      `directory ${path('data')} kept under a new name with the date`,
      ...['one.db', 'two.db', 'shop.conf'].map((file) => `file ${path(file)} removed`),
    ]);
    const removed = await remove('apply');
    expect(removed.changes).toEqual(planned.changes);
    expect(readdirSync(root).sort()).toEqual([expect.stringMatching(/^data\.removed-/), 'other']);
    expect(existsSync(join(removed.facts['kept-data'] ?? '', 'rows'))).toBe(true);
    expect(await remove('apply')).toMatchObject({ exitCode: 0, changes: [] });
  });

  it('finishes a removal that was interrupted', async () => {
    writeFileSync(path('shop.conf'), '# Written by keybuzz.\n');
    expect((await remove('apply', 'remove_drop_ins() { exit 1; }')).exitCode).toBe(1);
    expect((await remove('apply')).changes).toContain(`file ${path('shop.conf')} removed`);
  });

  it.each([
    ['has a file of somebody else', 'port 7\n', ''],
    ['is running without our file', undefined, 'listens() { :; }'],
  ])('refuses a program that %s', async (_, config, more) => {
    if (config !== undefined) writeFileSync(path('shop.conf'), config);
    expect(await remove('apply', more)).toMatchObject({
      exitCode: 69,
      changes: [],
      facts: { reason: 'KeyBuzz did not deploy Shop on this host.' },
    });
  });

  it('touches nothing without our file, as the data may be that of a stopped container', async () => {
    expect(await remove('apply')).toMatchObject({ exitCode: 0, changes: [] });
    expect(existsSync(path('data/rows'))).toBe(true);
  });
});
