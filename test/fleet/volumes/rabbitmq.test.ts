import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { describeMissingVolumes } from './missing.ts';

describeMissingVolumes({
  options: { deployed: ['rabbitmq'] },
  nodes: [{ module: rabbitmq, unit: 'rabbitmq-server', host: 'queue-02', directory: '/opt/keybuzz/rabbitmq' }],
});
