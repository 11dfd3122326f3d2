import { findOrchestrator, select, type Host, type Inventory, type Selector } from '../../inventory/index.ts';
import type { Role } from '../contract/module.ts';

/** Most hosts to change at the same time. */
export const BATCH_HOSTS_MAX = 10;

/**
 * The hosts with the same role and subrole as this host, including the host itself. They stand in for each other, as three
 * Vault nodes or two mail exchangers do, so they must not be down together even if no module knows them.
 */
export function listAlike({ role, subrole }: Host, inventory: Inventory): Host[] {
  return select(inventory, { role, subrole });
}

/** One in this many hosts of a group may be changed at once, but always one: 1 of 3 nodes, 1 of 5 workers, 2 of 8. */
const GROUP_SHARE = 4;

/** Changed first, as a trial: reserve and build servers run nothing that people use. */
export const CANARIES: readonly Selector[] = [{ subrole: 'reserve' }, { role: 'dev' }];

type Kind = 'canary' | 'standalone' | 'member';

/**
 * Puts every host of the inventory into exactly one batch: at most ten hosts, only some of each role, reserve servers first,
 * and the orchestrator, where the bot runs, last and alone.
 */
export function splitIntoBatches(inventory: Inventory, roles: readonly Role[]): Host[][] {
  const ofModules = roles.map(({ hosts }) => select(inventory, hosts));
  const findGroups = (host: Host) =>
    [...ofModules, listAlike(host, inventory)].filter((group) => group.length > 1 && group.includes(host));
  const canaries = CANARIES.flatMap((selector) => select(inventory, selector));
  const classify = (host: Host): Kind =>
    canaries.includes(host) ? 'canary' : findGroups(host).length > 0 ? 'member' : 'standalone';
  const sorted = (hosts: readonly Host[], kinds: readonly Kind[]) =>
    kinds.flatMap((kind) => hosts.filter((host) => classify(host) === kind));

  const last = inventory.hosts.filter((host) => host === findOrchestrator(inventory));
  const others = inventory.hosts.filter((host) => !last.includes(host));
  const batches: Host[][] = [];
  // Members fit into few batches, so they are placed before standalone hosts, which fill the gaps.
  for (const host of sorted(others, ['canary', 'member', 'standalone'])) {
    const hasRoom = (batch: Host[]): boolean =>
      batch.length < BATCH_HOSTS_MAX &&
      findGroups(host).every((group) => batch.filter((member) => group.includes(member)).length < maxTogether(group));
    const batch = batches.find(hasRoom);
    if (batch === undefined) batches.push([host]);
    else batch.push(host);
  }
  return [...batches.map((batch) => sorted(batch, ['canary', 'standalone', 'member'])), ...last.map((host) => [host])];
}

/** How many hosts of a group may be in one batch. */
function maxTogether(group: readonly Host[]): number {
  return Math.max(1, Math.floor(group.length / GROUP_SHARE));
}
