import { describe, expect, it } from '@jest/globals';
import { slackMessage } from '../../src/bot/views/slack-message.ts';
import type { CheckResult } from '../../src/modules/contract/checks.ts';
import { findOverview, withBackups } from '../../src/presenters/backups-message.ts';
import { buildDigest, digestMessage } from '../../src/presenters/digest.ts';
import { statusMessage } from '../../src/presenters/status-message.ts';
import { assessFault, assessUnreachable, backup, DAY, jobResult, NOW, type Fault } from '../modules/backup/store.ts';

const behind = (seconds: number): Fault => ({
  stream: { until: NOW - seconds },
  windows: [[NOW - DAY, NOW - seconds]],
});

describe('status backup', () => {
  function show(fault: Fault, subject = 'backup'): string {
    const checks = assessFault(fault);
    const overview = findOverview(checks);
    const status = statusMessage(backup, { runId: 'lusab-babad', checks, hosts: [] });
    return JSON.stringify(slackMessage(overview ? withBackups(status, overview, subject) : status).blocks);
  }

  it.each<[string, Fault, RegExp]>([
    [
      'the last backup and test',
      {},
      /Backups are healthy.*would lose nothing · full backup <.*1.0 GB · restore tested </,
    ],
    [
      'what the off-site copy lacks',
      { source: 'off-site', windows: [[NOW - 2880, NOW - 2880]] },
      /lost, too, so are the backups of the last 48 min/,
    ],
    ['a warning in its title', behind(180), /Backups: 1 of 5 needs attention.*would lose 3 min.*is 3 min behind/],
    ['that all is lost without a backup', { backups: [], windows: [] }, /would lose everything.*There is no backup/],
    [
      'why a restore test failed',
      { lastTest: jobResult(0, { reason: 'The copy differs.' }) },
      /failed: The copy differs\. Type/,
    ],
    [
      'what a backup misses',
      { lastTest: jobResult(0, { notBackedUp: 'unlogged tables' }) },
      /Not backed up: .*Vault.*in postgresql unlogged tables/,
    ],
  ])('shows %s', (_title, fault, expected) => {
    expect(show(fault)).toMatch(expected);
  });

  it('lists the restorable times of a chosen source, and no other source', () => {
    const shown = show(
      {
        windows: [
          [NOW - 9 * DAY, NOW - 3 * DAY],
          [NOW - 2 * DAY, NOW],
        ],
      },
      'postgresql',
    );
    expect(shown.match(/Restorable from/g)).toHaveLength(2);
    expect(shown).not.toContain('temporal-db-01');
  });
});

describe("the digest's line about backups", () => {
  it.each<[string, { results: CheckResult[]; isAbsent?: true }]>([
    ['would lose 4 s · all restores tested', { results: assessFault(behind(4)) }],
    ['1 of 5 needs attention', { results: assessFault({ lastTest: null }) }],
    ['status unknown', { results: assessUnreachable() }],
    ['not deployed yet', { results: [], isAbsent: true }],
  ])('reads "Backups: %s"', (line, latest) => {
    const now = new Date(NOW * 1000).toISOString();
    const digest = buildDigest({
      now,
      modules: [{ ...backup, hosts: ['backup-01'] }],
      monitored: [{ module: 'backup', everyMs: 1000 }],
      latestResults: [{ module: 'backup', at: now, unreachable: [], problem: '', ...latest }],
      subjects: [],
      newest: [],
      open: [],
      unreviewed: [],
      proofs: [],
    });
    expect(digestMessage(digest, () => '').parts).toContainEqual({ kind: 'note', text: [`Backups: ${line}`] });
  });
});
