import { k3s } from '../../../src/modules/k3s/index.ts';
import { describeMissingVolumes } from './missing.ts';

describeMissingVolumes({
  options: { deployed: ['k3s'] },
  nodes: [
    { module: k3s, unit: 'k3s', host: 'k8s-master-02', directory: '/opt/keybuzz/k3s/data' },
    { module: k3s, unit: 'k3s-agent', host: 'k8s-worker-01', directory: '/opt/keybuzz/k3s/data' },
  ],
});
