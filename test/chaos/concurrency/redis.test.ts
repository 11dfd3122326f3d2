import { describeLong } from '../../long/options.ts';
import { describeConcurrency } from './suite.ts';

describeLong('without Sentinel', () => describeConcurrency('one Redis'));
