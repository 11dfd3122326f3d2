import { describe } from '@jest/globals';
import { isLong } from '../../long/options.ts';
import { testSequences } from './suite.ts';
import { DEPLOYED } from './targets.ts';

// Redis recovers fastest, so CI has time for one of these.
describe('deployed redis', () => {
  testSequences(DEPLOYED.redis, {
    ...(isLong && {
      'the primary boots without its volume': [
        { fault: 'missing volume', node: 0, hurried: { verb: 'deploy', node: 0, when: 'during' } },
      ],
      'the primary is cut off': [{ fault: 'split', node: 0, hurried: { verb: 'restart', node: 1, when: 'during' } }],
    }),
    "a replica's disk fills up": [
      { fault: 'full disk', node: 1, hurried: { verb: 'failover', node: 0, when: 'during' } },
    ],
  });
});
