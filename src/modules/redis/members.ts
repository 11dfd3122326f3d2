import type { Host, Inventory } from '../../inventory/index.ts';
import { memberFinder } from '../shared/members.ts';

/** Redis nodes, each with a Sentinel: with three, one can be lost and two still form a majority. */
export const SERVER_COUNT = 3;

export const ROLES = {
  servers: { hosts: { role: 'redis' }, count: SERVER_COUNT, ports: { redis: ['6379', '26379'] } },
  /** The first primary of a new cluster; afterwards the Sentinels choose it. */
  seed: { hosts: { role: 'redis', subrole: 'master' }, count: 1 },
  proxies: { hosts: { role: 'lb', subrole: 'internal-haproxy' }, count: 2, ports: { haproxy: ['6379'] } },
};

/** The module's hosts by role. */
export interface Members {
  /** In the order of deployment: the seed, then the others as in the inventory. */
  servers: Host[];
  seed: Host;
  proxies: Host[];
}

const findByRole = memberFinder('redis', ROLES);

/** Finds the module's hosts. Throws ConfigError when the inventory doesn't have exactly those that are needed. */
export function findMembers(inventory: Inventory): Members {
  const {
    servers,
    seed: [seed],
    proxies,
  } = findByRole(inventory);
  return { servers: [seed, ...servers.filter((host) => host !== seed)], seed, proxies };
}
