import { describeSeeds } from './suite.ts';

describeSeeds('postgresql', [2, 3]);
