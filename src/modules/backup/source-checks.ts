import { formatAge, formatBytes } from '../../core/text.ts';
import type { CheckSpec } from '../contract/checks.ts';
import { fail, unknown, warn, type Finding, type Findings } from '../shared/findings.ts';
import type { SourceState } from './state.ts';

const DAY = 86_400;

/** All limits are our own judgement, in seconds or as a share. Restore tests are weekly. */
const BACKUP_INTERVALS = { warn: 1.5, fail: 2 };
const TEST_AGE = { warn: 8 * DAY, fail: 15 * DAY };
const STREAM_LAG = { warn: 60, fail: 300 };
const SLOT_SHARE = { warn: 0.5, fail: 0.8 };

function grade(value: number, limits: { warn: number; fail: number }, text: string, fix?: string): Finding | false {
  if (value < limits.warn) return false;
  return { ...(value < limits.fail ? warn(text) : fail(text)), ...(fix !== undefined && { fix }) };
}

const withoutStop = (sentence: string): string => sentence.replace(/\.$/, '');

function testAge({ name, now, backups, lastBackup, isBackingUp, intervalSeconds }: SourceState): Findings {
  const { reason, fix = `Type \`backup ${name}\`.` } = lastBackup ?? {};
  const failure = reason === undefined ? '' : `: ${withoutStop(reason)}`;
  const newest = backups.at(-1);
  if (newest === undefined) {
    return { ...fail(`${name} has no backup${failure}`), fix: isBackingUp ? 'Wait for the one that is running.' : fix };
  }
  const age = now - newest.at;
  return (
    grade(
      age / intervalSeconds,
      BACKUP_INTERVALS,
      `The newest full backup of ${name} is ${formatAge(age)} old${failure}`,
      fix,
    ) ||
    (failure !== '' && { ...warn(`The last backup of ${name} failed${failure}`), fix })
  );
}

function testStream({ name, now, stream }: SourceState): Findings {
  if (stream === null) return undefined;
  const { until, error } = stream;
  const why = error === undefined ? '' : `: ${withoutStop(error)}`;
  if (until === null) return fail(`The WAL of ${name} is not streaming${why}`);
  return grade(now - until, STREAM_LAG, `The WAL of ${name} is ${formatAge(now - until)} behind${why}`);
}

function testGaps({ name, isBackingUp, stream }: SourceState): Findings {
  if (stream === null || stream.gap === 'none') return undefined;
  if (stream.gap === 'older') {
    const fix = `Type \`status backup ${name}\` for the times that can be restored.`;
    return { ...warn(`The older WAL of ${name} has a gap`), fix };
  }
  const text = `The latest writes of ${name} can't be restored`;
  return isBackingUp
    ? warn(`${text} until the running backup ends`)
    : { ...fail(`${text}: its WAL has a gap`), fix: `Type \`backup ${name}\`.` };
}

/** Without a primary there is nothing that a slot could fill, and `streaming` alerts. */
function testSlot({ name, stream }: SourceState): Findings {
  if (stream === null) return undefined;
  const { error, isLost, heldBytes, limitBytes } = stream;
  if (error !== undefined) return warn(`Can't check the backup slot of ${name}: ${withoutStop(error)}`);
  if (heldBytes === undefined || limitBytes === undefined) return unknown(`${name} did not report its backup slot`);
  if (isLost) return fail(`The backup slot of ${name} is lost`);
  if (limitBytes < 0) return warn(`The backup slot of ${name} has no limit, so it could fill the disk`);
  const held = `${formatBytes(heldBytes)} of at most ${formatBytes(limitBytes)}`;
  return grade(heldBytes / Math.max(1, limitBytes), SLOT_SHARE, `The backup slot of ${name} holds ${held}`);
}

function testRestores({ name, now, lastTest }: SourceState): Findings {
  const validate = `Type \`validate backup ${name}\`.`;
  if (lastTest === null) return { ...fail(`The restore of ${name} was never tested`), fix: validate };
  const { at, reason, fix = validate, notCompared } = lastTest;
  if (reason !== undefined) return { ...fail(`The restore test of ${name} failed: ${withoutStop(reason)}`), fix };
  return [
    grade(now - at, TEST_AGE, `The restore of ${name} was last tested ${formatAge(now - at)} ago`, validate),
    notCompared !== '' && warn(`The restore test of ${name} could not compare ${notCompared}`),
  ];
}

function testSize({ name, now, backups: [previous, newest], lastFilledAt }: SourceState): Findings {
  if (lastFilledAt !== null) {
    const text = `The newest backup of ${name} is empty, unlike that of ${formatAge(now - lastFilledAt)} ago`;
    return { ...fail(text), fix: `If data was lost, type \`restore ${name}\`.` };
  }
  if (previous === undefined || newest === undefined || newest.bytes * 2 > previous.bytes) return undefined;
  return warn(`The backup of ${name} has shrunk from ${formatBytes(previous.bytes)} to ${formatBytes(newest.bytes)}`);
}

/** The checks that judge each source by itself. */
export const SOURCE_CHECKS: (CheckSpec & { test: (source: SourceState) => Findings })[] = [
  {
    id: 'fresh',
    title: 'Backups are up to date',
    failure: 'A backup is missing or too old',
    criterion: 'each source has a finished full backup; it warns at 1.5 intervals and fails at 2',
    test: testAge,
  },
  // postgresql.org/docs, The Cumulative Statistics System: pg_stat_replication
  {
    id: 'streaming',
    title: 'WAL is streaming',
    failure: 'The latest writes are not backed up',
    criterion: 'the backup host has all WAL up to 1 min ago (fails at 5 min)',
    test: testStream,
  },
  {
    id: 'gaps',
    title: 'WAL has no gaps',
    failure: 'The WAL of a backup has a gap',
    criterion: 'every segment since the newest backup is on the disk; a gap before it is a warning',
    test: testGaps,
  },
  // postgresql.org/docs, Replication: max_slot_wal_keep_size
  {
    id: 'slot',
    title: 'The backup slot is small',
    failure: 'The backup slot is almost or already lost',
    criterion: 'it holds less than 50% of max_slot_wal_keep_size (fails at 80%)',
    test: testSlot,
  },
  {
    id: 'tested',
    title: 'Restores are tested',
    failure: 'A restore test has failed or is overdue',
    criterion: 'the last restore test passed, within 8 days (fails at 15)',
    test: testRestores,
  },
  {
    id: 'size',
    title: 'Backups have their usual size',
    failure: 'A backup is empty',
    criterion: 'the newest backup has data if an earlier one has; half the size of the previous is a warning',
    test: testSize,
  },
];
