import { mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { loadFunctions, runShell } from '../shell.ts';

describe('the data of a removed service', () => {
  let root: string;

  beforeEach(() => {
    root = realpathSync(mkdtempSync(join(tmpdir(), 'keybuzz-removed-')));
    for (const file of ['data/.hidden', 'data/lost+found/1', 'data/write log/segment']) {
      mkdirSync(dirname(join(root, file)), { recursive: true });
      writeFileSync(join(root, file), '');
    }
  });

  afterEach(() => {
    rmSync(root, { recursive: true });
  });

  const needs = ['lib.sh', 'system.sh', 'preflight.sh'];

  const moveAside = (mount: string) =>
    runShell(`findmnt() { printf '%s\\n' / '${root}/${mount}'; }; move_aside ${root}/data`, { needs });

  const files = () =>
    readdirSync(root, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) =>
        join(parentPath, name)
          .slice(root.length + 1)
          .replace(/\d{8}T\d{6}Z/, 'DATE'),
      )
      .sort();

  it.each([
    ['data2', ['data.removed-DATE/.hidden', 'data.removed-DATE/lost+found/1', 'data.removed-DATE/write log/segment']],
    ['data', ['data/lost+found/1', 'data/removed-DATE/.hidden', 'data/removed-DATE/write log/segment']],
    ['data/write\\x20log', ['data/lost+found/1', 'data/removed-DATE/.hidden', 'data/write log/removed-DATE/segment']],
  ])('stays on its file system with a volume at %s, and is moved only once', async (mount, kept) => {
    expect(await moveAside(mount)).toMatchObject({
      exitCode: 0,
      facts: { 'kept-data': expect.stringContaining('removed-') },
    });
    expect(files()).toEqual(kept);
    expect(await moveAside(mount)).toMatchObject({ exitCode: 0, changes: [] });
  });

  it('is reported with every directory that has a part of it', async () => {
    const report = async () => (await runShell(`report_kept ${root}/data.removed-`, { needs })).facts['kept-data'];
    expect(await report()).toBeUndefined();
    const parts = [`${root}/data.removed-1`, `${root}/data.removed-2`];
    for (const part of parts) mkdirSync(part);
    expect(await report()).toBe(parts.join(', '));
  });

  it('is no sign of an installed service, and no new service gets its volume', async () => {
    await moveAside('data');
    const traces = `${loadFunctions('base/status-service.sh')}\nTRACES=(${root}/data); main`;
    expect((await runShell(traces, { needs })).facts.installed).toBe('no');
    const { exitCode, facts } = await runShell(`require_mount ${root}/data`, { needs });
    expect([exitCode, facts.reason]).toEqual([69, expect.stringContaining('has the data of a removed service')]);
  });
});

it('does not report data as moved when its directory is unreadable', async () => {
  const { exitCode, facts } = await runShell('find() { return 1; }; move_entries /proc /nowhere', {
    needs: ['lib.sh', 'system.sh'],
  });
  expect([exitCode, facts.reason]).toEqual([1, 'Could not list the files in /proc.']);
});
