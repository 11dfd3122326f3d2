import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { withCached } from '../fleet/host/disks.ts';
import { until } from '../fleet/host/process.ts';
import { describeWith } from '../helpers/tools.ts';

describeWith('flock')('the cache of deployed disks', () => {
  let directory: string;
  let builds: number;
  const script = () => join(directory, 'src/redis/deploy.sh');

  /** "Deploys" by copying the script to the disk, and returns what a test then finds on the disk. */
  const boot = (afterCopy: () => unknown = () => undefined) =>
    withCached(
      join(directory, 'redis'),
      { folders: [join(directory, 'src')], values: [] },
      {
        async build(disks) {
          builds += 1;
          writeFileSync(join(disks, 'disk'), readFileSync(script()));
          await afterCopy();
        },
        use: (disks) => Promise.resolve(readFileSync(join(disks, 'disk'), 'utf8')),
      },
    );

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'keybuzz-disks-'));
    mkdirSync(join(directory, 'src/redis'), { recursive: true });
    writeFileSync(script(), 'old');
    builds = 0;
  });

  afterEach(() => rmSync(directory, { recursive: true }));

  it('is built once for test files that start at the same time', async () => {
    expect([await Promise.all([boot(), boot()]), builds]).toEqual([['old', 'old'], 1]);
  });

  it('is built again after a script has changed', async () => {
    await boot();
    writeFileSync(script(), 'new');
    expect(await boot()).toBe('new');
  });

  it('is not used again if a script was changed during the build, even if that change is undone', async () => {
    await boot(async () => {
      writeFileSync(script(), 'new');
      // The kernel's clock for files only advances every few milliseconds.
      const changedAt = statSync(script()).ctimeMs;
      await until('the next tick', 1_000, () => {
        writeFileSync(script(), 'old');
        return Promise.resolve(statSync(script()).ctimeMs > changedAt || undefined);
      });
    });
    await boot();
    expect(builds).toBe(2);
  });

  it('is not used after a build that failed', async () => {
    const fail = () => {
      throw new Error('The deploy failed.');
    };
    await expect(boot(fail)).rejects.toThrow('The deploy failed.');
    await boot();
    expect(builds).toBe(2);
  });
});
