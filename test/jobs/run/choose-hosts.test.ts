import { describe, expect, it } from '@jest/globals';
import { chooseHosts } from '../../../src/jobs/run/choose-hosts.ts';
import { PreviewFacts } from '../../../src/modules/contract/facts.ts';

describe('a step whose hosts report a rank', () => {
  it.each([
    [['10', '1', '2'], [1]],
    [[undefined, '10', '2'], [2]],
    [['0', '0', '1'], [0]],
    [
      [undefined, undefined],
      [0, 1],
    ],
  ])('with the ranks %j, the plan shows the hosts %j', (ranks, shown) => {
    const other = { step: 'probe', facts: {}, isUnreachable: false };
    const hosts = ranks.map((rank, index) => ({ ...other, step: 'kill', facts: PreviewFacts.parse({ rank }), index }));
    expect(chooseHosts([other, ...hosts])).toEqual([other, ...shown.map((index) => hosts[index])]);
  });
});
