import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { createRateLimits, SLACK_LIMITS } from '../../../src/bot/connection/rate-limits.ts';

/** No other bot. */
const alone = { throttle: () => Promise.resolve(0) };

function bench() {
  let now = 0;
  return {
    pass: (ms: number) => (now += ms),
    rateLimits: createRateLimits({ nowMs: () => now, engine: alone }),
    nowMs: () => now,
  };
}

describe('rate limit', () => {
  it('lets one message show progress every two seconds', async () => {
    const { rateLimits, pass } = bench();
    expect(await rateLimits.edit('a', false)).toBe(0);
    expect(await rateLimits.edit('a', false)).toBe(2000);
    pass(1999);
    expect(await rateLimits.edit('a', false)).toBe(1);
    pass(1);
    expect(await rateLimits.edit('a', false)).toBe(0);
  });

  it('lets one urgent edit follow another edit at once', async () => {
    const { rateLimits } = bench();
    expect(await rateLimits.edit('a', false)).toBe(0);
    expect(await rateLimits.edit('a', true)).toBe(0);
    expect(await rateLimits.edit('a', true)).toBe(2000);
  });

  it('keeps a reserve for urgent edits', async () => {
    const { rateLimits } = bench();
    const ordinary = await Promise.all(Array.from({ length: 45 }, (_, index) => rateLimits.edit(`m${index}`, false)));
    expect(ordinary.filter((waitMs) => waitMs === 0)).toHaveLength(25);
    const urgent = await Promise.all(Array.from({ length: 45 }, (_, index) => rateLimits.edit(`u${index}`, true)));
    expect(urgent.filter((waitMs) => waitMs === 0)).toHaveLength(20);
  });

  it('spaces posts per channel, not across channels', async () => {
    const { rateLimits, pass } = bench();
    expect(await rateLimits.post('C1', false)).toBe(0);
    expect(await rateLimits.post('C2', false)).toBe(0);
    expect(await rateLimits.post('C1', false)).toBe(SLACK_LIMITS.postSpacingMs);
    pass(SLACK_LIMITS.postSpacingMs);
    expect(await rateLimits.post('C1', false)).toBe(0);
  });

  it('lets urgent posts go first, however long others have waited', async () => {
    const { rateLimits, pass } = bench();
    const spacing = SLACK_LIMITS.postSpacingMs;
    expect(await rateLimits.post('C1', false)).toBe(0);
    pass(spacing / 2);
    expect(await rateLimits.post('C1', true)).toBe(spacing / 2);
    pass(spacing / 2);
    expect(await rateLimits.post('C1', false)).toBeGreaterThan(0);
    expect(await rateLimits.post('C2', false)).toBe(0);
    expect(await rateLimits.post('C1', true)).toBe(0);
    pass(spacing);
    expect(await rateLimits.post('C1', false)).toBe(0);
  });

  it('never lets four posts reach a channel within three seconds, whatever their delays', async () => {
    const journey = fc.record({ restMs: fc.nat(2000), outMs: fc.nat(1500), backMs: fc.nat(1500) });
    await fc.assert(
      fc.asyncProperty(fc.array(journey, { minLength: 5, maxLength: 30 }), async (journeys) => {
        const { rateLimits, pass, nowMs } = bench();
        const arrived: number[] = [];
        let underWay: number[] = [];
        const walk = (ms: number) => {
          const untilMs = nowMs() + ms;
          for (const at of underWay.filter((each) => each <= untilMs).sort((a, b) => a - b)) {
            pass(at - nowMs());
            rateLimits.answered({ kind: 'post', channel: 'C1' });
          }
          underWay = underWay.filter((each) => each > untilMs);
          pass(untilMs - nowMs());
        };
        for (const { restMs, outMs, backMs } of journeys) {
          for (let waitMs = 1; waitMs > 0;) {
            waitMs = await rateLimits.post('C1', false);
            walk(waitMs);
          }
          arrived.push(nowMs() + outMs);
          underWay.push(nowMs() + outMs + backMs);
          walk(restMs);
        }
        const inOrder = arrived.sort((a, b) => a - b);
        inOrder.forEach((at, index) => expect(at - (inOrder[index - 3] ?? -Infinity)).toBeGreaterThanOrEqual(3000));
      }),
      { numRuns: 200 },
    );
  });

  it('holds back edits while the answers to fifty others are still missing', async () => {
    const { rateLimits, pass } = bench();
    const editMany = async () => {
      const waits = await Promise.all(Array.from({ length: 45 }, (_, index) => rateLimits.edit(`m${index}`, true)));
      return waits.filter((waitMs) => waitMs === 0).length;
    };
    expect(await editMany()).toBe(45);
    pass(60_000);
    expect(await editMany()).toBe(5);
    rateLimits.answered({ kind: 'edit', message: 'm' });
    expect(await editMany()).toBe(0);
    pass(60_000);
    expect(await editMany()).toBe(1);
  });

  it('continues after an answer was given up', async () => {
    const { rateLimits, pass } = bench();
    for (let count = 0; count < 3; count += 1) {
      expect(await rateLimits.post('C1', true)).toBe(0);
      pass(SLACK_LIMITS.postSpacingMs);
    }
    expect(await rateLimits.post('C1', true)).toBeGreaterThan(0);
    rateLimits.answered({ kind: 'post', channel: 'C1' });
    expect(await rateLimits.post('C1', true)).toBe(SLACK_LIMITS.burstMs);
    pass(SLACK_LIMITS.burstMs);
    expect(await rateLimits.post('C1', true)).toBe(0);
  });

  it('reserves as many edits as the last minute had urgent ones', async () => {
    const progressAfter = async (endings: number) => {
      const { rateLimits } = bench();
      await Promise.all(Array.from({ length: endings }, (_, index) => rateLimits.edit(`e${index}`, true)));
      const progress = await Promise.all(Array.from({ length: 45 }, (_, index) => rateLimits.edit(`p${index}`, false)));
      return progress.filter((waitMs) => waitMs === 0).length;
    };
    expect(await progressAfter(4)).toBe(45 - 4 - 20);
    expect(await progressAfter(15)).toBe(45 - 15 - 20);
    expect(await progressAfter(22)).toBe(45 - 22 - 22);
  });

  it('pauses only this kind of call after a 429', async () => {
    const { rateLimits, pass } = bench();
    rateLimits.pause('edit', 30_000);
    expect(await rateLimits.edit('a', true)).toBe(30_000);
    expect(await rateLimits.post('C1', false)).toBe(0);
    pass(30_000);
    expect(await rateLimits.edit('a', true)).toBe(0);
  });

  it('never allows more edits a minute than the limit, and says exactly how long to wait', async () => {
    const ask = fc.record({ message: fc.nat(5), urgent: fc.boolean(), restMs: fc.nat(900) });
    await fc.assert(
      fc.asyncProperty(fc.array(ask, { maxLength: 300 }), async (asks) => {
        const { rateLimits, pass, nowMs } = bench();
        const allowed: number[] = [];
        for (const { message, urgent, restMs } of asks) {
          const waitMs = await rateLimits.edit(`m${message}`, urgent);
          if (waitMs > 0) {
            pass(waitMs);
            expect(await rateLimits.edit(`m${message}`, urgent)).toBe(0);
          }
          rateLimits.answered({ kind: 'edit', message: 'm' });
          allowed.push(nowMs());
          const minute = allowed.filter((at) => at > nowMs() - 60_000);
          expect(minute.length).toBeLessThanOrEqual(SLACK_LIMITS.editsPerMinute);
          pass(restMs);
        }
      }),
      { numRuns: 50 },
    );
  });
});

describe('the rate limit of several bots', () => {
  it("is shared, and a call that the others don't leave room for isn't counted", async () => {
    let now = 0;
    const others: number[] = [0, 700, 0];
    const engine = { throttle: () => Promise.resolve(others.shift() ?? 0) };
    const rateLimits = createRateLimits({ nowMs: () => now, engine });
    expect(await rateLimits.post('C1', false)).toBe(0);
    expect(await rateLimits.post('C2', false)).toBe(700);
    expect(await rateLimits.post('C2', false)).toBe(0);
    now += SLACK_LIMITS.postSpacingMs - 1;
    expect(await rateLimits.post('C1', false)).toBe(1);
  });

  it('counts nothing while Redis is unreachable', async () => {
    let isAway = true;
    const engine = { throttle: () => (isAway ? Promise.reject(new Error('away')) : Promise.resolve(0)) };
    const rateLimits = createRateLimits({ nowMs: () => 0, engine });
    await expect(rateLimits.edit('a', true)).rejects.toThrow('away');
    isAway = false;
    expect(await rateLimits.edit('a', true)).toBe(0);
  });
});
