import { beforeAll, describe, expect, it } from '@jest/globals';
import { isLong } from '../../long/options.ts';
import { playConcurrency, type ConcurrencyResult, type Kind } from './concurrency.ts';

const FOR_MS = isLong ? 120_000 : 40_000;
/** Time to finish what is still running at the end. */
const DEADLINE_MS = FOR_MS + 600_000;

/** The tests for one Redis setup. Each has its own test file, so that they run in parallel. */
export function describeConcurrency(kind: Kind): void {
  describe(`two bots and three workers on ${kind}, one of each killed every ten seconds`, () => {
    let result: ConcurrencyResult;

    beforeAll(async () => {
      result = await playConcurrency(kind, FOR_MS);
      const { runs, alerts, killed, tookMs } = result;
      process.stderr.write(`${kind}: ${JSON.stringify({ runs, alerts, killed, tookMs })}\n`);
    }, DEADLINE_MS);

    it('lose and duplicate nothing: runs, approvals, work on hosts, alerts, messages', () => {
      expect(result.violations).toEqual([]);
    });

    it('keep working all the time', () => {
      const { runs, alerts, killed } = result;
      expect([killed.bot, killed.worker].filter((count) => count < 3)).toEqual([]);
      expect([killed.master > 0, killed.sentinel > 0]).toEqual(Array(2).fill(kind !== 'one Redis'));
      expect(runs).toBeGreaterThanOrEqual(3);
      expect(alerts).toBeGreaterThanOrEqual(3);
    });
  });
}
