import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { objectionsTo, type WitnessRecord } from '../fleet/witness/record.ts';

/** A client whose writes were acknowledged at these times, and refused in between. The run ends at the last of them. */
function buildRecord(times: number[], lost: number[] = [], end = Math.max(...times)): WitnessRecord {
  const writes = times.flatMap((at) => [
    { value: `${at}`, result: 'acknowledged' as const, at },
    { value: `refused-${at}`, result: 'refused' as const, at: at + 0.05 },
  ]);
  return { clients: { client: writes }, end, found: times.filter((at) => !lost.includes(at)).map(String) };
}

const PAUSED_FOR_3_S = [0, 0.5, 1, 1.5, 2, 5, 5.5];

describe('the witness', () => {
  it('allows a pause of 1 s more than the run reported, and no more', () => {
    expect(objectionsTo({ outageSeconds: 2 }, buildRecord(PAUSED_FOR_3_S))).toEqual([]);
    expect(objectionsTo({ outageSeconds: 1.9 }, buildRecord(PAUSED_FOR_3_S))).toEqual([
      'client could not write for 3.00 s, not 1.9 s',
    ]);
  });

  it('objects to a client that never writes again, whatever the run reported', () => {
    expect(objectionsTo({}, buildRecord(PAUSED_FOR_3_S, [], 21))).toEqual([
      'client could not write from 5.5 s until the end',
    ]);
  });

  it.each([
    ['just before a planned pause', 2, false, 1],
    ['just before a kill', 2, true, 0],
    ['long before a kill', 0.5, true, 1],
    ['after a kill', 5, true, 1],
  ])('judges a write that was lost %s', (_, at, mayLoseLastWrites, objections) => {
    expect(objectionsTo({ mayLoseLastWrites }, buildRecord(PAUSED_FOR_3_S, [at]))).toHaveLength(objections);
  });

  it('imports nothing of KeyBuzz', () => {
    const folder = join(import.meta.dirname, '../fleet/witness');
    const importing = readdirSync(folder).filter((file) => readFileSync(join(folder, file), 'utf8').includes('/src/'));
    expect(importing).toEqual([]);
  });
});
