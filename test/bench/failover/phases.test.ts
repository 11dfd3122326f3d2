import { describe, expect, it } from '@jest/globals';
import { splitOutage } from './phases.ts';

const JOURNAL = [
  '100.00 redis-02 redis-sentinel: +odown',
  '110.00 redis-01 systemd: redis-server.service: Main process exited, code=killed, status=9/KILL',
  '112.00 redis-02 redis-sentinel: +odown',
  '112.25 redis-03 redis-sentinel: +odown',
  '112.50 redis-02 redis-sentinel: +elected-leader',
];

describe('splitOutage', () => {
  it('ends each phase at its first line after the kill, and counts the rest as the switch', () => {
    const phases = splitOutage(JOURNAL, { detection: /odown/, election: /elected/ }, 3.5);
    expect(phases).toEqual({ detection: 2, election: 0.5, switch: 1 });
  });

  it('throws if the end of a phase was not logged', () => {
    expect(() => splitOutage(JOURNAL, { promotion: /promoted/ }, 3.5)).toThrow('No line matches /promoted/');
  });
});
