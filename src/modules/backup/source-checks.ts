import { formatAge, formatBytes, withoutFullStop } from '../../core/text.ts';
import type { CheckSpec } from '../contract/checks.ts';
import { fail, grade, unknown, warn, type Finding, type Findings, type Limits } from '../shared/findings.ts';
import { OFF_SITE, OWN_STATE } from './sources.ts';
import { DAMAGE_FIX, type SourceState } from './state.ts';

const DAY = 86_400;

/** All limits are our own judgement, in seconds or as a share. Restore tests are weekly. */
const TEST_AGE = { warn: 8 * DAY, fail: 15 * DAY };
const STREAM_LAG = { warn: 60, fail: 300 };
const OFF_SITE_AGE = { warn: 3 * 3600, fail: 26 * 3600 };
const SHEET_AGE = { warn: 180 * DAY, fail: Infinity };
const SLOT_SHARE = { warn: 0.5, fail: 0.8 };

/** `what` is such as `backup of redis`. */
function testAge(source: SourceState, what: string, limits: Limits): Findings {
  const { name, now, backups, lastBackup, isBackingUp, intervalSeconds } = source;
  const { reason, fix = `Type \`backup ${name}\`.` } = lastBackup ?? {};
  const failure = reason === undefined ? '' : `: ${withoutFullStop(reason)}`;
  const newest = backups.at(-1);
  if (newest === undefined) {
    return fail(`There is no ${what}${failure}`, { fix: isBackingUp ? 'Wait for the one that is running.' : fix });
  }
  const age = now - newest.at;
  const old = `The newest ${what} is ${formatAge(age)} old${failure}`;
  // The age of a weekly backup would only alert a week after its failure.
  if (failure !== '' && intervalSeconds > DAY) return fail(`The last ${what} failed${failure}`, { fix });
  return grade(age, limits, old, { fix }) || (failure !== '' && warn(`The last ${what} failed${failure}`, { fix }));
}

function testSchedule(source: SourceState): Findings {
  const { name, intervalSeconds, offSiteError } = source;
  const limits = { warn: 1.5 * intervalSeconds, fail: 2 * intervalSeconds };
  return [
    name !== OFF_SITE && testAge(source, `backup of ${name}`, limits),
    offSiteError !== undefined &&
      fail(`The newest off-site copy lacks backups of ${name}: ${offSiteError}`, { fix: DAMAGE_FIX }),
  ];
}

function testSheet({ now, confirmedAt = null }: SourceState): Findings {
  const confirm = 'run keybuzz backup key --confirm';
  if (confirmedAt === null) {
    const fix = `As root on the orchestrator, run keybuzz backup key. Store the sheet outside the fleet, then ${confirm}.`;
    return fail('Nobody has confirmed the current recovery sheet', { fix });
  }
  const age = now - confirmedAt;
  return grade(age, SHEET_AGE, `The recovery sheet was last confirmed ${formatAge(age)} ago`, {
    fix: `As root on the orchestrator, ${confirm}.`,
  });
}

function testStream({ name, now, log, stream }: SourceState): Findings {
  if (stream === null) return undefined;
  const { until, error } = stream;
  const why = error === undefined ? '' : `: ${withoutFullStop(error)}`;
  if (until === null) return fail(`The ${log} of ${name} is not streaming${why}`);
  return grade(now - until, STREAM_LAG, `The ${log} of ${name} is ${formatAge(now - until)} behind${why}`);
}

function testGaps({ name, isBackingUp, log, stream }: SourceState): Findings {
  if (stream === null || stream.gap === 'none') return undefined;
  if (stream.gap === 'older') {
    const fix = `Type \`status backup ${name}\` for the times that can be restored.`;
    return warn(`The older ${log} of ${name} has a gap`, { fix });
  }
  const text = `The latest writes of ${name} can't be restored`;
  return isBackingUp
    ? warn(`${text} until the running backup ends`)
    : fail(`${text}: its ${log} has a gap`, { fix: `Type \`backup ${name}\`.` });
}

/** Without a primary there is nothing that a slot could fill, and `streaming` alerts. */
function testSlot({ name, log, stream }: SourceState): Findings {
  if (stream === null || log !== 'WAL') return undefined;
  const { error, isLost, heldBytes, limitBytes } = stream;
  if (error !== undefined) return warn(`Can't check the backup slot of ${name}: ${withoutFullStop(error)}`);
  if (heldBytes === undefined || limitBytes === undefined) return unknown(`${name} did not report its backup slot`);
  if (isLost) return fail(`The backup slot of ${name} is lost`);
  if (limitBytes < 0) return warn(`The backup slot of ${name} has no limit, so it could fill the disk`);
  const held = `${formatBytes(heldBytes)} of at most ${formatBytes(limitBytes)}`;
  return grade(heldBytes / Math.max(1, limitBytes), SLOT_SHARE, `The backup slot of ${name} holds ${held}`);
}

function testRestores({ name, now, lastTest }: SourceState): Findings {
  const validate = `Type \`validate backup ${name}\`.`;
  if (lastTest === null) return fail(`The restore of ${name} was never tested`, { fix: validate });
  const { at, reason, fix = validate, notCompared } = lastTest;
  if (reason !== undefined) return fail(`The restore test of ${name} failed: ${withoutFullStop(reason)}`, { fix });
  return [
    grade(now - at, TEST_AGE, `The restore of ${name} was last tested ${formatAge(now - at)} ago`, { fix: validate }),
    notCompared !== '' && warn(`The restore test of ${name} could not compare ${notCompared}`),
  ];
}

function testSize({ name, now, backups: [previous, newest], lastFilledAt }: SourceState): Findings {
  if (lastFilledAt !== null) {
    const text = `The newest backup of ${name} is empty or almost empty, unlike that of ${formatAge(now - lastFilledAt)} ago`;
    return fail(text, { fix: `If data was lost, type \`restore ${name}\`.` });
  }
  if (previous === undefined || newest === undefined || newest.bytes * 2 > previous.bytes) return undefined;
  return warn(`The backup of ${name} has shrunk from ${formatBytes(previous.bytes)} to ${formatBytes(newest.bytes)}`);
}

interface SourceCheck extends CheckSpec {
  test: (source: SourceState) => Findings;
  /** The one source that it judges, and what it finds if the platform lacks that. */
  only?: { name: string; otherwise: Finding };
}

/** The checks that judge each source by itself. */
export const SOURCE_CHECKS: SourceCheck[] = [
  {
    id: 'fresh',
    title: 'Backups are up to date',
    failure: 'A backup has failed, or is missing or too old',
    criterion:
      'each source has a finished full backup; it warns at 1.5 intervals, and fails at 2 or as soon as a weekly backup fails',
    guardsRestore: true,
    test: testSchedule,
  },
  // postgresql.org/docs, The Cumulative Statistics System: pg_stat_replication
  {
    id: 'streaming',
    title: 'WAL and binlog are streaming',
    failure: 'The latest writes are not backed up',
    criterion: 'the backup host has all WAL, and any binlog that is on, up to 1 min ago (fails at 5 min)',
    guardsRestore: true,
    test: testStream,
  },
  {
    id: 'gaps',
    title: 'WAL and binlog have no gaps',
    failure: 'The WAL or binlog of a backup has a gap',
    criterion: 'every file since the newest backup is on the disk; a gap before it is a warning',
    guardsRestore: true,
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
    guardsRestore: true,
    test: testRestores,
  },
  {
    id: 'size',
    title: 'Backups have their usual size',
    failure: 'A backup is empty',
    criterion:
      'the source has not lost all or nearly all data in its last two days of backups; half the size of the previous backup is a warning',
    guardsRestore: true,
    test: testSize,
  },
  {
    id: 'off-site',
    title: 'The off-site copy is up to date',
    failure: 'The off-site copy is missing or too old',
    criterion: 'it is less than 3 h old (fails at 26 h); if none is set up, that is a warning',
    guardsRestore: true,
    test: (source) => testAge(source, 'off-site copy', OFF_SITE_AGE),
    only: {
      name: OFF_SITE,
      otherwise: warn('There is no off-site copy: if the backup host is lost, so are the backups', {
        fix: 'Set backup.offSite in platform.yaml.',
      }),
    },
  },
  {
    id: 'key',
    title: 'The recovery sheet is confirmed',
    failure: 'The recovery sheet is not confirmed',
    criterion: 'a person has entered the current sheet, and it opened the repositories; it warns after 180 days',
    isBeyondDeploy: true,
    test: testSheet,
    only: {
      name: OWN_STATE,
      otherwise: warn('There is no recovery sheet, as KeyBuzz itself is not backed up', {
        fix: 'Keep its credentials outside the fleet: only backup.env opens the off-site copy.',
      }),
    },
  },
];
