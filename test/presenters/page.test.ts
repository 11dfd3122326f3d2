import { describe, expect, it } from '@jest/globals';
import { createRedact, Secret } from '../../src/core/secret.ts';
import { CHECK_RULE, REPORTED_RULE, type Observation } from '../../src/jobs/alerts/alarm-rules.ts';
import { reduceAlerts, type AlertInput } from '../../src/jobs/alerts/reduce.ts';
import { newSubject, type SubjectState } from '../../src/jobs/alerts/state.ts';
import { formatPage, listDueAlerts } from '../../src/presenters/page.ts';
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

/** The first minute in which it pages. */
function findFirstPage(state: SubjectState, { watches: backups } = state): number | undefined {
  const facts = { subjects: [state], backups, rules: { pageAfter: 300, pageFor: ['apps'] } };
  return [0, 4, 5, DAY - 1, DAY].find((minute) => listDueAlerts({ ...facts, nowMs: Date.parse(at(minute)) }).length);
}

describe('An alert', () => {
  it.each<[string, Partial<Observation>, number | undefined]>([
    ['redis', DOWN, 5],
    ['redis', { stopped: [{ service: 'Redis', host: 'redis-02' }] }, undefined],
    ['lb', { key: 'requests', answer: 'unknown', count: { ok: 0, of: 2 } }, 5],
    ['lb', { key: 'requests', answer: 'unknown', count: { ok: 1, of: 2 } }, undefined],
    ['backup', { key: 'jobs', answer: 'unknown', count: { ok: 0, of: 2 } }, undefined],
    ['hosts', DOWN, 5],
    ['hosts', {}, undefined],
    ['backup', { key: 'fresh' }, DAY],
    ['backup', { key: 'tested' }, DAY],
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
    const outage = { ...failure(DOWN), outages: ['one'], rule: CHECK_RULE, unreachable: ['k8s-master-01'] };
    const playRounds = (length: number) => play('apps', ...Array.from({ length }, () => outage));
    expect(playRounds(5).alert).toBeUndefined();
    expect(findFirstPage(playRounds(6))).toBe(5);
  });

  it('stays acknowledged during a run, and pages if that leaves the module down', () => {
    const outage = { ...failure(DOWN), outages: ['one'] };
    const acknowledge = { type: 'acknowledge', at: at(0), person } as const;
    const repair = [failure(), acknowledge, { ...outage, suppressedBy: 'repair redis is running' }];
    expect(play('redis', ...repair, failure()).alert?.acknowledged).toBeDefined();
    expect(findFirstPage(play('redis', ...repair, outage))).toBe(5);
  });

  it('that opened before the clock was set back pages in time', () => {
    const tick = { type: 'tick', at: at(0), escalateAfterMs: 900_000 } as const;
    expect(findFirstPage(play('redis', failure(DOWN, DAY), tick))).toBe(5);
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
