import type { FleetHost } from '../fleet/host/inventory.ts';
import type { Figure } from './stats.ts';

/** What a bench is given. */
export interface BenchContext {
  /** Counted rounds, and so the samples of a median. At least 5 in a full run. */
  rounds: number;
  /** The booted hosts that the bench asked for. */
  hosts: readonly FleetHost[];
  /** False for a smoke run (few hosts, few rounds, short loads), whose figures are printed but not saved. */
  isFull: boolean;
  /** An empty directory for this bench, removed afterwards. */
  directory: string;
  /** Prints one short line of progress. */
  progress: (text: string) => void;
}

/**
 * One bench: the module `test/bench/<name>.ts` exports it as `bench`, and list.ts lists it. It closes all it opened. With
 * hosts it runs inside the fleet's network, in which only these and 127.0.0.1 exist; without, on the machine. Either way in
 * a process of its own, so that no bench inherits another's heap.
 */
export interface Bench {
  /** What `npm run bench -- <name>` takes, and the name of its table in docs/bench.md; `drills` also takes `drills-redis`. */
  name: string;
  /** The names of the hosts to boot for it. */
  hosts: 'none' | 'all' | readonly string[];
  run(context: BenchContext): Promise<Figure[]>;
}
