import { expect, it } from '@jest/globals';
import { drawIncidents, FAULT_NAMES } from '../fleet/faults/sequence.ts';

it.each([1, 4])('deals every fault once to the three seeds from %i on', (first) => {
  const faults = [first, first + 1, first + 2].flatMap(drawIncidents).map(({ fault }) => fault);
  expect(faults.toSorted()).toEqual(FAULT_NAMES.toSorted());
});
