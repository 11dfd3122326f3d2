import { describeSeeds } from './suite.ts';

describeSeeds('rabbitmq', [1, 3]);
