import { memberFinder } from '../shared/members.ts';

/** RabbitMQ nodes: with three, a quorum queue survives the loss of one. */
export const SERVER_COUNT = 3;

export const ROLES = {
  /** In the order of deployment; the first one bootstraps a new cluster. */
  servers: {
    hosts: { role: 'queue', subrole: 'rabbitmq' },
    count: SERVER_COUNT,
    ports: { rabbitmq: ['5672', '15672', '25672', '4369'] },
  },
  proxies: { hosts: { role: 'lb', subrole: 'internal-haproxy' }, count: 2, ports: { haproxy: ['5672'] } },
};

/** Finds the module's hosts. Throws ConfigError when the inventory doesn't have exactly those that are needed. */
export const findMembers = memberFinder('rabbitmq', ROLES);

export type Members = ReturnType<typeof findMembers>;
