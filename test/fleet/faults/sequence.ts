import { createRandom, type Random } from '../../chaos/random.ts';

export const FAULT_NAMES = [
  'kill',
  'freeze',
  'cut cable',
  'split',
  'power failure',
  'power failure of all',
  'missing volume',
  'empty disk',
  'full disk',
  'read-only disk',
  'no free connection',
  'shutdown',
] as const;
export type FaultName = (typeof FAULT_NAMES)[number];

/** Counted from the primary; without one, from the first node. */
type NodeIndex = 0 | 1 | 2;

/** From a healthy cluster through a fault back to a healthy one. */
export interface Incident {
  fault: FaultName;
  node: NodeIndex;
  /** The next node is killed while the fault lasts. */
  killsAnother?: boolean;
  /** What a person in a hurry types, during the fault or as soon as it is lifted. */
  hurried?: { verb: 'restart' | 'reboot' | 'failover' | 'deploy'; node: NodeIndex; when: 'during' | 'after' };
}

/** An adopted RabbitMQ node with an empty disk needs SSH: see the module's README. */
export function needsSshIfAdopted(service: string, { fault }: Incident): boolean {
  return service === 'rabbitmq' && fault === 'empty disk';
}

const INCIDENTS_PER_SEED = 4;

function shuffle<T>(items: readonly T[], random: Random): T[] {
  const left = [...items];
  return items.flatMap(() => left.splice(random.integer(0, left.length - 1), 1));
}

/** The number of the shuffled deck of faults that a seed draws from: 0 for seeds 1 to 3, 1 for seeds 4 to 6. */
export function findDeck(seed: number): number {
  return Math.floor(((seed - 1) * INCIDENTS_PER_SEED) / FAULT_NAMES.length);
}

function drawHurried(random: Random): NonNullable<Incident['hurried']> {
  return {
    verb: random.pick(['restart', 'reboot', 'failover', 'deploy']),
    node: random.pick([0, 1, 2]),
    when: random.pick(['during', 'during', 'after']),
  };
}

/**
 * The incidents of a seed, from 1. Faults are dealt like cards, so seeds 1 to 3 have them all, and so do 4 to 6. Every
 * second incident has a command that is typed in a hurry.
 */
export function drawIncidents(seed: number): Incident[] {
  const dealt = (seed - 1) * INCIDENTS_PER_SEED;
  const deck = shuffle(FAULT_NAMES, createRandom(findDeck(seed)));
  const random = createRandom(seed);
  return deck.splice(dealt % deck.length, INCIDENTS_PER_SEED).map((fault, position) => {
    const node = random.pick<NodeIndex>([0, 0, 0, 1, 2]);
    const killsAnother = random.oneIn(6) && fault !== 'power failure of all';
    const hurried = drawHurried(random);
    return { fault, node, killsAnother, ...((seed + position) % 2 === 0 && { hurried }) };
  });
}
