import { describe, expect, it } from '@jest/globals';
import type { AlertInput } from '../../src/monitoring/alerts/reduce.ts';
import { CHECK_RULE, isFailing, REPORTED_RULE } from '../../src/monitoring/alerts/alarm-rules.ts';
import { at, observation, observed, person, play, times, types, type Answer } from '../helpers/played-alerts.ts';

const two = (minute: number): AlertInput => ({
  type: 'observed',
  at: at(minute),
  isWhole: true,
  rule: CHECK_RULE,
  unreachable: [],
  suppressedBy: '',
  observations: [observation('one', 'fail'), observation('two', 'fail')],
});

describe('An alert', () => {
  it('opens with the third bad answer of five, and is resolved by the third good one in a row', () => {
    expect(types(observed(['fail', 'fail']))).toEqual([]);
    expect(types(observed(['fail', 'pass', 'fail', 'pass', 'fail']))).toContain('opened');
    expect(types(observed([...times(3, 'fail'), 'pass', 'pass']))).toEqual(['opened']);
    expect(types(observed([...times(3, 'fail'), ...times(3, 'pass')]))).toEqual(['opened', 'left', 'resolved']);
  });

  it('opens and ends no sooner when three modules probe the same host', () => {
    const rule = { ...CHECK_RULE, apartMs: 45_000 };
    const asked = (answers: Answer[]) =>
      types(observed(answers, { rule }).map((one, turn) => ({ ...one, at: at(Math.floor(turn / 3)) })));
    expect(asked(times(6, 'fail'))).toEqual([]);
    expect(asked([...times(9, 'fail'), ...times(6, 'pass')])).toEqual(['opened']);
    expect(asked([...times(9, 'fail'), ...times(7, 'pass')])).toEqual(['opened', 'left', 'resolved']);
  });

  it('opens for unknown, which is never ok, and never for a warning', () => {
    expect(types(observed(times(3, 'unknown')))).toEqual(['opened']);
    expect(types(observed(times(30, 'warn')))).toEqual([]);
    expect(isFailing({ answer: 'warn' })).toBe(false);
  });

  it('opens with the third blip, not with the good answer after the second', () => {
    const blip: Answer[] = ['pass', 'fail', ...times(3, 'pass')];
    expect(types(observed([...blip, ...blip]))).toEqual([]);
    expect(types(observed([...blip, ...blip, 'fail']))).toEqual(['opened']);
  });

  it('stays open while a check flaps, and is resolved once it is steady', () => {
    const flapping = Array.from({ length: 60 }, (_, index): Answer => (index % 2 === 0 ? 'fail' : 'pass'));
    const reported = types(observed([...flapping, ...times(20, 'pass')]));
    expect(reported.filter((type) => type === 'opened')).toHaveLength(1);
    expect(reported.slice(-3)).toEqual(['steady', 'left', 'resolved']);
  });

  it('does not open while an unreachable host explains the failure, but does for any other failure', () => {
    const unreachable = { unreachable: ['redis-01'] };
    expect(types(observed(times(30, 'fail'), unreachable))).toEqual([]);
    // The host is back and the check still fails.
    expect(types([...observed(times(5, 'fail'), unreachable), ...observed(times(3, 'fail'))])).toEqual(['opened']);
    // It failed long after the host was known to be down.
    expect(types([...observed(times(5, 'pass'), unreachable), ...observed(times(3, 'fail'), unreachable)])).toEqual([
      'opened',
    ]);
    // It gets worse while the host is down.
    expect(types([...observed(times(5, 'unknown'), unreachable), ...observed(times(3, 'fail'), unreachable)])).toEqual([
      'opened',
    ]);
  });

  it('does not open while the module is suppressed, which the events show', () => {
    const suppressed = observed(times(30, 'fail'), {
      suppressedBy: "Olga's `deploy redis` (lusab-babad) is running",
    });
    expect(types(suppressed)).toEqual(['suppressed']);
    expect(types([...suppressed, ...observed(times(3, 'fail'))])).toEqual(['suppressed', 'unsuppressed', 'opened']);
  });

  it('is no longer acknowledged when something else fails', () => {
    const ack: AlertInput = { type: 'acknowledge', at: at(4), person };
    const { states, events } = play([...observed(times(3, 'fail')), ack, two(5), two(6), two(7)]);
    expect(events.map(({ type }) => type)).toEqual(['opened', 'acknowledged', 'joined', 'voided']);
    expect(states.at(-1)?.alert).toMatchObject({ voided: [{ person, check: 'two' }] });
    expect(states.at(-1)?.alert?.acknowledged).toBeUndefined();
  });

  it('is escalated once when nobody acknowledges it, and again only when something joins', () => {
    const tick = (minute: number): AlertInput => ({ type: 'tick', at: at(minute), escalateAfterMs: 15 * 60_000 });
    const escalated = [...observed(times(3, 'fail')), tick(10), tick(17), tick(18), tick(60)];
    expect(types(escalated)).toEqual(['opened', 'escalated']);
    const joined = [...escalated, two(61), two(62), two(63)];
    expect(types([...joined, tick(77)])).toEqual(['opened', 'escalated', 'joined']);
    expect(types([...joined, tick(78), tick(120)])).toEqual(['opened', 'escalated', 'joined', 'escalated']);
    const ack: AlertInput = { type: 'acknowledge', at: at(4), person };
    expect(types([...observed(times(3, 'fail')), ack, tick(60)])).toEqual(['opened', 'acknowledged']);
  });

  it('is escalated on time even if something joins it, and later only if it had been acknowledged', () => {
    const tick = (minute: number): AlertInput => ({ type: 'tick', at: at(minute), escalateAfterMs: 15 * 60_000 });
    const spreading = [two(8), two(9), two(10)];
    expect(types([...observed(times(3, 'fail')), ...spreading, tick(16)])).toEqual(['opened', 'joined']);
    expect(types([...observed(times(3, 'fail')), ...spreading, tick(18)])).toEqual(['opened', 'joined', 'escalated']);
    const ack: AlertInput = { type: 'acknowledge', at: at(4), person };
    const taken = [...observed(times(3, 'fail')), ack, ...spreading];
    expect(types([...taken, tick(24)])).toEqual(['opened', 'acknowledged', 'joined', 'voided']);
    expect(types([...taken, tick(25)])).toEqual(['opened', 'acknowledged', 'joined', 'voided', 'escalated']);
  });

  it('is not escalated during a silence, whose end starts the time to acknowledge it', () => {
    const silence: AlertInput = { type: 'silence', at: at(0), person, until: at(60), reason: '' };
    const tick = (minute: number): AlertInput => ({ type: 'tick', at: at(minute), escalateAfterMs: 15 * 60_000 });
    const reported = types([silence, ...observed(times(3, 'fail')), tick(59), tick(61), tick(70), tick(77)]);
    expect(reported).toEqual(['silenced', 'opened', 'unsilenced', 'escalated']);
  });

  it('opens and ends at once for a source that only reports certain facts', () => {
    const reported = (answers: Answer[]) => types(observed(answers, { rule: REPORTED_RULE }));
    expect(reported(['fail'])).toEqual(['opened']);
    expect(reported(['fail', 'pass'])).toEqual(['opened', 'left', 'resolved']);
  });
});
