import { ConfigError } from '../../core/errors.ts';
import type { Site } from '../shared/roles.ts';

/** Throws ConfigError when the network of pods is too small. */
export function assertRoomForNodes({ servers, workers, platform: { k3s } }: Site<'servers' | 'workers'>): void {
  const nodes = servers.length + workers.length;
  if (2 ** (24 - Number(k3s.pods.split('/')[1])) < nodes) {
    throw new ConfigError(`The pod network ${k3s.pods} is too small: each of the ${nodes} K3s nodes needs a /24.`, {
      code: 'KEYBUZZ_NETWORK_TOO_SMALL',
      fix: 'Correct k3s.pods in platform.yaml before the first deploy, then deploy base and k3s.',
    });
  }
}
