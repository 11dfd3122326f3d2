import * as z from 'zod';
import { Release } from './apps.ts';
import { NamedRepair } from './checks.ts';
import { Choice } from './plan.ts';
import { portsIn } from './services.ts';

// A script reports facts as `::fact <key> <value>`. Most facts only mean something to the checks of the script's own module.
// This file lists all facts that the engine and the guards react to.

const Ports = z.string().transform(portsIn);
const Flag = z.string().transform(() => true);

/** What a script may say about its change when it runs in check mode. */
export const PreviewFacts = z
  .object({
    /** The change stops what listens on these ports. A cluster that can't spare this node refuses the change. */
    interrupts: Ports,
    /** The change starts a node that will listen on these ports. A cluster refuses this if the node would harm its data. */
    starts: Ports,
    /** The change takes a serving node out of its cluster, so the run measures the outage. */
    leaves: Flag,
    /** The change reboots the host. */
    reboots: Flag,
    /** A deploy has found its node out of service, so the module's checks must say whether a deploy can help. */
    'out-of-service': Flag,
    /** The script's refusal ends the run instead of pausing it. */
    final: Flag,
  })
  .partial();
export type PreviewFacts = z.infer<typeof PreviewFacts>;

/** The keys of the facts in a status script's report that the engine reads. */
export const STATUS_FACTS = {
  /** It is `no` if the host has no trace of the module's service. */
  installed: 'installed',
  /** It is there if a volume with the module's data is not mounted. */
  unmounted: 'disk.unmounted',
} as const;

/** A status script gives any fact this value when a service rejects our password. */
export const WRONG_PASSWORD = 'wrong-password';

/** True if a step has failed because someone else changed its target meanwhile. A rollback would undo their change. */
export const isSuperseded = (facts: Readonly<Record<string, string>>): boolean => facts.outcome === 'replaced';

/** True if the fact with this key is a line of a service's log. Such facts are kept for a day, and never in the run log. */
export const isExcerpt = (key: string): boolean => /^log\.\d/.test(key);

/** What a preview has chosen for its run. The approval covers these choices, and later steps get them from the run log. */
export const Choices = z
  .object({
    repair: NamedRepair,
    release: Release,
    /** The choice for each step that needs one, by the step's ID. */
    chosen: z.record(z.string(), Choice),
  })
  .partial();
export type Choices = z.infer<typeof Choices>;
