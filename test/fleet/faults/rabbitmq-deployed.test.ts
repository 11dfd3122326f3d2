import { describeSeeds } from './suite.ts';
import { DEPLOYED } from './targets.ts';

describeSeeds(DEPLOYED.rabbitmq);
