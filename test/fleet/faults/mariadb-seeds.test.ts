import { describeSeeds } from './suite.ts';

describeSeeds('mariadb', [1, 2]);
