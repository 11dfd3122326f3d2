import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

describeWithPython()('the role in which Redis would start', () => {
  const directory = mkdtempSync(join(tmpdir(), 'keybuzz-saved-role-'));
  const file = join(directory, 'redis.conf');
  const included = join(directory, 'included.conf');
  writeFileSync(included, 'replicaof 10.0.0.7 6379');
  afterAll(() => rmSync(directory, { recursive: true }));

  async function saved(path: string, before = ''): Promise<string> {
    const needs = ['lib.sh', 'services.sh', 'redis.sh'];
    return (
      await runShell(`${before}\nsaved_primary "$1" || echo unknown`, { needs, module: 'redis', args: [path] })
    ).output.trim();
  }

  it.each([
    ['# replicaof 10.0.0.1 6379', 'none'],
    ['SLAVEOF "10.0.0.1" 6379', '10.0.0.1'],
    [`include "${included}"`, '10.0.0.7'],
    [`include ${included}\nreplicaof no one`, 'none'],
    [`include ${included}.gone`, 'unknown'],
  ])('is read from its file (case %#)', async (text, primary) => {
    writeFileSync(file, `${text}\n`);
    expect(await saved(file)).toBe(primary);
  });

  it('is unknown when Redis names a device as its file', async () => {
    symlinkSync('/dev/zero', join(directory, 'device'));
    expect(await saved(join(directory, 'device'))).toBe('unknown');
  });

  it('is never read from the host for a container', async () => {
    expect(await saved(included, 'CONTAINER=redis; docker_runs() { return 1; }')).toBe('unknown');
  });
});
