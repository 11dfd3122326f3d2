import { ConfigError } from '../../core/errors.ts';
import type { Host } from '../../inventory/index.ts';
import type { Site } from '../shared/roles.ts';
import type { ScriptTask } from '../shared/steps.ts';
import { PORTS } from './constants.ts';

type Cluster = Site<'servers' | 'workers'>;

/** Timeout of the port test between the nodes, s. */
const PORTS_SECONDS = 20;

/** Ports that `from` must reach on `to`. */
function neededPorts(from: Host, to: Host): string[] {
  const isMaster = ({ subrole }: Host): boolean => subrole === 'master';
  const api = isMaster(to) ? [PORTS.api] : [];
  return [...api, ...(isMaster(from) && isMaster(to) ? PORTS.etcd : []), ...PORTS.everyNode];
}

/** Runs on all nodes at the same time: each answers the others' test packets. */
export function testPorts({ servers, workers }: Cluster): ScriptTask {
  const nodes = [...servers, ...workers];
  return {
    id: 'ports',
    title: 'Test the ports between all nodes',
    risk: 'none',
    mode: 'read',
    script: 'test-ports.sh',
    on: nodes,
    inputs: (node) => ({
      WAIT_SECONDS: String(PORTS_SECONDS),
      OWN_PORTS: neededPorts(node, node),
      PEERS: nodes
        .filter((peer) => peer !== node)
        .map((peer) => `${peer.name}=${peer.privateIp}=${neededPorts(node, peer).join(',')}`),
    }),
    timeoutSeconds: PORTS_SECONDS + 20,
  };
}

/** Throws ConfigError when the network of pods is too small. */
export function assertRoomForNodes({ servers, workers, platform: { k3s } }: Cluster): void {
  const nodes = servers.length + workers.length;
  if (2 ** (24 - Number(k3s.pods.split('/')[1])) < nodes) {
    throw new ConfigError(`The pod network ${k3s.pods} is too small: each of the ${nodes} K3s nodes needs a /24.`, {
      code: 'KEYBUZZ_NETWORK_TOO_SMALL',
      fix: 'Correct k3s.pods in platform.yaml before the first deploy, then deploy base and k3s.',
    });
  }
}
