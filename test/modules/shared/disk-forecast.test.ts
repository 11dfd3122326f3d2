import { expect, it } from '@jest/globals';
import { runCheck } from '../../../src/modules/shared/checks.ts';
import { DISK, diskCheck } from '../../../src/modules/shared/disk.ts';
import { readReports } from '../../../src/modules/shared/facts.ts';
import { inventory } from '../../commands/fakes.ts';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

type Sample = [hoursAgo: number, freeKib: number];

const HALF_FULL = `os.statvfs = lambda path: os.statvfs_result([1024, 1024, 7000, 3500, 3500, 100, 99, 99, 0, 255])
def find_mount_point(path): return "/data"
def is_read_only(path): return False`;

/** The check `disk` for a disk that has 3500 KiB free now, and the number of samples that the host keeps. */
async function check(history: Sample[]) {
  const { facts } = await runShell(
    `scratch_directory; DISK_HISTORY=$SCRATCH_DIRECTORY/disk
    ${history.map(([hours, free]) => `echo $((EPOCHSECONDS - ${hours * 3600})) ${free} >>$DISK_HISTORY-data`).join('\n')}
    PYTHON_FILES[volumes.py]+="DISK_HISTORY = '$DISK_HISTORY'"
    report_data_disks /tmp
    fact samples "$(wc -l <$DISK_HISTORY-data)"`,
    { needs: ['lib.sh', 'preflight.sh'], mode: 'read', python: { 'volumes.py': HALF_FULL } },
  );
  const hosts = inventory.hosts.filter(({ name }) => name === 'maria-01');
  const disks = readReports(DISK, hosts, [{ host: 'maria-01', outcome: 'ok', facts, checks: [], reason: '' }]);
  const { answer, text } = runCheck(diskCheck('MariaDB'), { disks });
  return { result: `${answer}: ${text}`, samples: Number(facts.samples) };
}

describeWithPython()('the days that a disk has left', () => {
  it.each<[string, Sample[], RegExp]>([
    ['warn within a week', [[24, 4500]], /^warn: The disk of maria-01 is 50% full, with about 3 days left$/],
    ['are only shown beyond that', [[24, 3600]], /^pass: .*about 35 days left$/],
    [
      'count from the last clean-up',
      [
        [24, 100],
        [2, 5000],
      ],
      /^warn: .*less than a day left$/,
    ],
    ['are unknown at first', [], /^pass: [^,]+$/],
    ['are unknown within the first hour', [[0.5, 7000]], /^pass: [^,]+$/],
    ['are unknown while it does not fill', [[24, 3500]], /^pass: [^,]+$/],
  ])('%s', async (_, history, wanted) => {
    expect((await check(history)).result).toMatch(wanted);
  });

  it('come from one sample an hour, for a day', async () => {
    const day = Array.from({ length: 25 }, (_, at): Sample => [25 - at, 3500]);
    const kept = await Promise.all([check([[0.5, 3500]]), check([[1, 3500]]), check(day)]);
    expect(kept.map(({ samples }) => samples)).toEqual([1, 2, 25]);
  });
});
