import { memberFinder } from '../shared/members.ts';

/** K3s' masters, for their API, and its workers, for their ingress. */
export const ROLES = {
  /** The first one applies everything. */
  masters: { hosts: { role: 'k3s', subrole: 'master' }, count: 1, isMinimum: true },
  workers: { hosts: { role: 'k3s', subrole: 'worker' }, count: 1, isMinimum: true },
};

/** Finds the module's hosts. Throws ConfigError when the inventory has no master or no worker of K3s. */
export const findMembers = memberFinder('apps', ROLES);

export type Members = ReturnType<typeof findMembers>;
