import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

const PROGRAM = `import dumps, script, snapshots
def main(rebuilt, *counts):
    notes = [{"items": int(items), "identity": hour < int(rebuilt)} for hour, items in enumerate(counts)]
    hourly = [snapshots.Snapshot(hour, hour * 3600, 1, one) for hour, one in enumerate(notes)]
    script.fact("offered", (dumps.find_last_filled(hourly) or hourly[-1]).id)
    expired = dumps.list_expired(hourly, None, hourly[-1].at)
    script.fact("kept", " ".join(str(one.id) for one in hourly if one not in expired))`;

/** Takes the number of keys in each hour's dump. Returns the hour that a restore offers, and those that are kept. */
async function assess(counts: number[], rebuiltAtHour = 0) {
  const { facts } = await runShell('PYTHON_FILES[case.py]=$PROGRAM; run_python case.main "$@"', {
    needs: ['lib.sh', 'python.sh', 'script.py', 'backup/dumps.py'],
    inputs: { PROGRAM },
    args: [rebuiltAtHour, ...counts].map(String),
  });
  return { offered: Number(facts.offered), kept: facts.kept?.split(' ').map(Number) };
}

const GAP_PROGRAM = `import dumps, json, script, snapshots, store, types
def main(days, today):
    store.read_settings = lambda: {"timeZone": "UTC"}
    notes = [{"items": 1, "missing": {name: day * store.DAY for name, day in one.items()}} for one in json.loads(days)]
    daily = [snapshots.Snapshot(day, day * store.DAY, 1, one) for day, one in enumerate(notes)]
    for day in range(int(today) + 1):
        expired = dumps.list_expired(daily, None, day * store.DAY)
        daily = [one for one in daily if one not in expired]
    script.fact("kept", " ".join(str(one.id) for one in daily))
    try:
        dumps.choose_snapshot(types.SimpleNamespace(name="minio"), daily, None)
    except store.BackupError as error:
        script.fact("fix", error.fix)`;

/**
 * Takes the buckets that each day's dump lacks, each with the last day that has it. Returns the days that are still kept
 * on `today`, and the fix of a refused restore.
 */
async function assessGaps(days: Record<string, number>[], today: number) {
  const { facts } = await runShell('PYTHON_FILES[case.py]=$GAP_PROGRAM; run_python case.main "$@"', {
    needs: ['lib.sh', 'python.sh', 'script.py', 'backup/dumps.py'],
    inputs: { GAP_PROGRAM },
    args: [JSON.stringify(days), String(today)],
  });
  return { kept: facts.kept?.split(' ').map(Number), fix: facts.fix };
}

describeWithPython()('the dumps of a source', () => {
  it.each([
    ['the last one with data when the source was emptied', [5, 5, 0, 0], 1],
    ['the one before the loss when applications have written a little since', [9000, 9000, 3, 40, 700], 1],
    ['the one before the first loss when the little that came back is lost too', [9000, 0, 1, 0], 0],
    ['the newest when a small source has items again', [5, 0, 2, 2], 3],
    ['the newest once the data is back', [9000, 0, 8000], 2],
    ['the newest when the data shrinks slowly', [9000, 3000, 1000, 300], 3],
  ])('offers %s', async (_case, counts, hour) => {
    expect((await assess(counts)).offered).toBe(hour);
  });

  it('keeps the last dump of a source that was rebuilt, however much data the new one has', async () => {
    expect((await assess(Array<number>(80).fill(1), 3)).kept?.slice(0, 2)).toEqual([2, 23]);
  });

  it('accepts a loss after two days, but keeps the dump before it like a daily one', async () => {
    const { offered, kept } = await assess([9000, 9000, ...Array<number>(78).fill(10)]);
    expect([offered, kept?.slice(0, 4)]).toEqual([79, [1, 23, 31, 32]]);
  });

  it('accepts after the same two days that a small source was emptied', async () => {
    const emptyFor = (hours: number) => assess([3, 3, ...Array<number>(hours + 1).fill(0)]);
    expect((await emptyFor(47)).offered).toBe(1);
    expect(await emptyFor(48)).toMatchObject({ offered: 50, kept: expect.arrayContaining([1]) });
  });

  it('keeps the last dump with each lost bucket, and names both when a restore has no time', async () => {
    const both = { a: 1, b: 3 };
    const { kept, fix } = await assessGaps([{}, {}, { a: 1 }, { a: 1 }, both, both, both], 100);
    expect(kept).toEqual([1, 3, 5, 6]);
    expect(fix).toMatch(/1970-01-04\S+ for b, then .*1970-01-02\S+ for a, or .*1970-01-07\S+ for the newest/);
  });

  it('keeps that dump for two more weeks when the bucket is no longer listed, or has been created again', async () => {
    const days = [{}, { a: 0 }, { a: 0 }, { a: 0 }, {}, {}];
    expect(await assessGaps(days, 17)).toEqual({ kept: [0, 3, 4, 5], fix: undefined });
    expect((await assessGaps(days, 19)).kept).toEqual([4, 5]);
  });
});

const FULL_BACKUPS_PROGRAM = `import pg_series, script, store, types
def main(*days):
    series = types.SimpleNamespace(server={"system": "1"})
    backups = [pg_series.Backup(series, day, 1, int(day) * store.DAY, None, [], True) for day in days]
    pg_series.Backup.is_empty = lambda backup: backup is not backups[0]
    script.fact("suspects", pg_series.find_last_filled(backups) is not None)`;

describeWithPython()('the full backups of a PostgreSQL that was emptied', () => {
  it.each([
    ['suspect a loss while they have been empty for less than two days', ['0', '7', '8'], 'True'],
    ['accept it after two days', ['0', '7', '9'], 'False'],
  ])('%s', async (_case, days, suspects) => {
    const { facts } = await runShell('PYTHON_FILES[case.py]=$FULL_BACKUPS_PROGRAM; run_python case.main "$@"', {
      needs: ['lib.sh', 'python.sh', 'script.py', 'postgresql/pg_series.py'],
      inputs: { FULL_BACKUPS_PROGRAM },
      args: days,
    });
    expect(facts.suspects).toBe(suspects);
  });
});
