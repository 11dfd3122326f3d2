import { describeLong } from '../../fleet/long.ts';
import { describeConcurrency } from './suite.ts';

describeLong('without Sentinel', () => describeConcurrency('one Redis'));
