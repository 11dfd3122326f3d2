import { describeSeeds } from './suite.ts';

describeSeeds('redis', [1, 2]);
