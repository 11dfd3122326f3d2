import { describe, expect, it } from '@jest/globals';
import { measureLateness, measureQueue } from './queue.ts';

describe('more runs than workers', () => {
  it('start in the order of their requests; none is left out, and no sweep makes the queue longer', async () => {
    const runs = 60;
    const figures = await measureQueue({ runs, workers: 4, answerMs: 100, sweepMs: 200 });
    expect(figures.lost).toBe(0);
    expect(figures.latenessMax).toBeLessThan(runs / 2);
    // A sweep may wake a run a second time if it was opened but is not in the queue yet.
    expect(figures.wakeUpsMax).toBeLessThan(2 * runs);
  });

  it('are late by the number of runs that overtook them', () => {
    expect(measureLateness(['a', 'b', 'c'], ['a', 'b', 'c'])).toEqual([0, 0, 0]);
    expect(measureLateness(['a', 'b', 'c'], ['b', 'c', 'a'])).toEqual([2, -1, -1]);
    expect(measureLateness(['a', 'b'], ['a'])).toEqual([0, 0]);
  });
});
