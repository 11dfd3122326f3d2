import { beforeEach, describe, expect, it } from '@jest/globals';
import { CHECK_RULE } from '../../../src/monitoring/alerts/alarm-rules.ts';
import { reduceAlerts } from '../../../src/monitoring/alerts/reduce.ts';
import { newSubject, type SubjectState } from '../../../src/monitoring/alerts/state.ts';
import { listObservations } from '../../../src/monitoring/sources/module-checks.ts';
import { CHECKS } from '../../../src/modules/backup/checks.ts';
import type { CheckResult } from '../../../src/modules/contract/checks.ts';
import { alertMessage } from '../../../src/presenters/alert-messages.ts';
import { listDueAlerts } from '../../../src/monitoring/paging.ts';
import { at, person } from '../../helpers/played-alerts.ts';
import { assessFault, assessUnreachable } from './store.ts';

const DAY_MINUTES = 24 * 60;

let state: SubjectState;

beforeEach(() => {
  state = newSubject('backup');
});

function observe(minute: number, results: CheckResult[], rounds = CHECK_RULE.bad): void {
  const input = { type: 'observed', isWhole: true, rule: CHECK_RULE, unreachable: [], suppressedBy: '' } as const;
  for (let round = 0; round < rounds; round += 1) {
    const observations = listObservations(CHECKS, results, state.watches);
    state = reduceAlerts(state, { ...input, at: at(minute), observations }).state;
  }
}

function pagesIn(minute: number): boolean {
  const rules = { pageAfter: 300, pageFor: [] };
  return listDueAlerts({ subjects: [state], rules, nowMs: Date.parse(at(minute)) }).length > 0;
}

describe('the alert of backup', () => {
  it("pages for one source although another's failure was acknowledged", () => {
    observe(0, assessFault({ source: 'keybuzz', backups: [] }));
    state = reduceAlerts(state, { type: 'acknowledge', at: at(1), person }).state;
    // The second source fails as the first recovers, so the same alert stays open.
    observe(2, assessFault({ backups: [] }));
    expect([pagesIn(DAY_MINUTES), pagesIn(DAY_MINUTES + 2)]).toEqual([false, true]);
  });

  it('pages after a day although one check in between had no result', () => {
    observe(0, assessFault({ backups: [] }));
    observe(600, assessUnreachable(), 1);
    observe(602, assessFault({ backups: [] }));
    expect(pagesIn(DAY_MINUTES)).toBe(true);
  });

  it('names the stopped job behind a missing backup, and offers a deploy', () => {
    observe(0, assessFault({ backups: [], facts: { 'stopped-units': 'keybuzz-backup@postgresql.timer' } }));
    const message = state.alert && alertMessage({ alert: state.alert, subject: state, lastChange: undefined });
    expect(JSON.stringify(message?.title)).toContain('Backup jobs are stopped');
    expect(message?.actions).toContainEqual(expect.objectContaining({ label: 'Plan a fix' }));
  });
});
