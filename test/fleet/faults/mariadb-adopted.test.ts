import { describeSeeds } from './suite.ts';
import { ADOPTED } from './targets.ts';

describeSeeds(ADOPTED.mariadb);
