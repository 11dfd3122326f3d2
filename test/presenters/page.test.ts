import { describe, expect, it } from '@jest/globals';
import { createRedact, Secret } from '../../src/core/secret.ts';
import { CHECK_RULE, REPORTED_RULE, type Observation } from '../../src/monitoring/alerts/alarm-rules.ts';
import { reduceAlerts, type AlertInput } from '../../src/monitoring/alerts/reduce.ts';
import { newSubject, type SubjectState } from '../../src/monitoring/alerts/state.ts';
import { listDueAlerts } from '../../src/monitoring/paging.ts';
import { formatPage } from '../../src/presenters/page.ts';
import { at, observation, person } from '../helpers/played-alerts.ts';

const DAY = 24 * 60;
const DOWN = { isOutage: true } as const;

const failure = (check: Partial<Observation> = {}, minute = 0) =>
  ({
    type: 'observed',
    at: at(minute),
    observations: [{ ...observation('one', 'fail'), ...check }],
    isWhole: true,
    rule: REPORTED_RULE,
    unreachable: [],
    suppressedBy: '',
  }) as const;

const play = (subject: string, ...inputs: AlertInput[]) =>
  inputs.reduce((state, input) => reduceAlerts(state, input).state, newSubject(subject));

const tick = (minute: number) => ({ type: 'tick', at: at(minute), escalateAfterMs: 900_000 }) as const;

function pagesIn(minute: number, state: SubjectState, backup = state): boolean {
  const rules = { pageAfter: 300, pageFor: ['apps'] };
  const due = listDueAlerts({ subjects: [state, backup], rules, nowMs: Date.parse(at(minute)) });
  return due.some(({ subject }) => subject === state.subject);
}

/** The first minute in which it pages. */
function findFirstPage(state: SubjectState, backup = state): number | undefined {
  return [0, 4, 5, 60, 64, 65, DAY - 1, DAY].find((minute) => pagesIn(minute, state, backup));
}

describe('An alert', () => {
  it.each<[string, Partial<Observation>, number | undefined]>([
    ['redis', DOWN, 5],
    ['redis', { stopped: [{ service: 'Redis', host: 'redis-02' }] }, undefined],
    ['redis', { ...DOWN, answer: 'unknown' }, 5],
    ['backup', { ...DOWN, key: 'jobs' }, DAY],
    ['hosts', DOWN, 5],
    ['hosts', {}, undefined],
    ['backup', { key: 'fresh' }, DAY],
    ['backup', { key: 'tested' }, DAY],
    ['backup', { key: 'streaming' }, DAY],
    ['backup', { key: 'gaps' }, DAY],
    ['backup', { key: 'size' }, DAY],
    ['backup', { key: 'off-site' }, DAY],
    ['backup', { key: 'key' }, undefined],
    ['monitor', {}, 5],
    ['database', {}, 5],
    ['am-node', {}, 5],
    ['am-node', { severity: 'warning' }, undefined],
    ['apps', {}, 5],
    ['services', {}, undefined],
    ['freeze', {}, undefined],
    ['test', {}, 0],
  ])('of %s with %j first pages in minute %s', (subject, check, minute) => {
    expect(findFirstPage(play(subject, failure(check)))).toBe(minute);
  });

  it('of the backup host pages once that has been unreachable for a day', () => {
    const backup = play('backup', { ...failure({ key: 'fresh', answer: 'unknown' }), unreachable: ['backup-01'] });
    expect(findFirstPage(play('hosts', failure({ key: 'backup-01' })), backup)).toBe(DAY);
  });

  it.each<[string, AlertInput]>([
    ['it is acknowledged', { type: 'acknowledge', at: at(1), person }],
    ['it is silenced', { type: 'silence', at: at(1), person, until: at(2 * DAY), reason: '' }],
    ['a drill is running', { ...failure(DOWN, 1), suppressedBy: 'drill redis is running' }],
  ])('pages nobody while %s', (_, input) => {
    expect(findFirstPage(play('redis', failure(DOWN), input))).toBeUndefined();
  });

  it('opens for an outage that lasts, although a host is unreachable', () => {
    const outage = { ...failure(DOWN), rule: CHECK_RULE, unreachable: ['k8s-master-01'] };
    const playRounds = (length: number) => play('apps', ...Array.from({ length }, () => outage));
    expect(playRounds(5).alert).toBeUndefined();
    expect(findFirstPage(playRounds(6))).toBe(5);
  });

  it('stays acknowledged during a run, and pages if that leaves the module down', () => {
    const outage = failure(DOWN);
    const acknowledge = { type: 'acknowledge', at: at(0), person } as const;
    const repair = [failure(), acknowledge, { ...outage, suppressedBy: 'repair redis is running' }];
    expect(play('redis', ...repair, failure()).alert?.acknowledged).toBeDefined();
    expect(findFirstPage(play('redis', ...repair, outage))).toBe(5);
  });

  it.each(['redis', 'hosts'])('of %s that has long been open waits for its outage to last', (subject) => {
    expect(findFirstPage(play(subject, failure(), failure(DOWN, 60)))).toBe(65);
    expect(findFirstPage(play(subject, failure(), failure(DOWN, 60), failure({}, 61)))).toBeUndefined();
  });

  it.each([
    ['is over, though it is still open', '1110', undefined],
    ['comes back before it is resolved', '11101', 5],
    ['flaps', '11101010', 5],
  ])('whose outage %s', (_, answers, minute) => {
    const inputs = Array.from(answers, (bit) => ({
      ...failure(bit === '1' ? DOWN : { answer: 'pass' }),
      rule: CHECK_RULE,
    }));
    const state = play('lb', ...inputs);
    expect([state.alert?.id, findFirstPage(state)]).toEqual(['lb-1', minute]);
  });

  it('keeps paging when something joins it after its escalation', () => {
    const warning = { ...failure({ key: 'other', severity: 'warning' }, 17), isWhole: false };
    expect(pagesIn(18, play('am-node', failure(), tick(15), warning))).toBe(true);
  });

  it('gets its five minutes again when a new failure ends its acknowledgement', () => {
    const other = { ...failure({ key: 'other' }, 60), isWhole: false };
    expect(findFirstPage(play('am-node', failure(), { type: 'acknowledge', at: at(1), person }, other))).toBe(65);
  });

  it('that opened before the clock was set back pages in time', () => {
    expect(findFirstPage(play('redis', failure(DOWN, DAY), tick(0)))).toBe(5);
  });

  it('that was silenced for an hour before the clock was set back pages after that hour', () => {
    const silence = { type: 'silence', at: at(DAY), person, until: at(DAY + 60), reason: '' } as const;
    expect(findFirstPage(play('redis', failure(DOWN, DAY), silence, tick(0), tick(60)))).toBe(65);
  });

  it('opens although its first failure was counted before the clock was set back', () => {
    const failures = [DAY, 0, 1].map((minute) => ({ ...failure(DOWN, minute), rule: CHECK_RULE }));
    expect(play('redis', ...failures).alert).toBeDefined();
  });
});

describe('A page', () => {
  function format(...states: SubjectState[]): string {
    const due = states.flatMap(({ alert }) => (alert ? { alert, link: 'https://slack.example/p1' } : []));
    return formatPage(due, Date.parse(at(7)), createRedact([new Secret('TOKEN', 'canary-one')]));
  }

  it('has the headline, its age, the command and the link, but no output of a host', () => {
    expect(format(play('redis', failure({ ...DOWN, cause: 'a line of its log' })))).toBe(
      'Redis is down (for 7 min)\nkeybuzz ack redis-1\nhttps://slack.example/p1',
    );
  });

  it("says that a module may be down when it can't be checked", () => {
    expect(format(play('redis', failure({ ...DOWN, answer: 'unknown' })))).toMatch(/^Redis may be down /);
  });

  it('has no secret, address or control character', () => {
    const text = 'Full — \u001b[2J\n10.0.0.5:9100 [fd00::5]:80 http://db/x canary-one password=canary-two';
    const page = format(play('am-node', failure({ text })));
    expect(page).toContain('Full — \\x1b[2J [address]:9100 [[address]]:80 [address] ');
    expect(page).not.toContain('canary');
  });

  it('has at most 1,000 bytes for 50 long alerts', () => {
    const page = format(...Array.from({ length: 50 }, () => play('am-node', failure({ text: '—'.repeat(300) }))));
    expect(Buffer.byteLength(page)).toBeLessThanOrEqual(1000);
    expect(page).toMatch(/keybuzz ack am-node-1\n.*and 49 more alerts$/s);
  });
});
