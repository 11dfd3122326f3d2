import { SandboxError } from '../slack/index.ts';
import type { SeenFault } from './protocol.ts';

/** A failure that can be simulated on the page. */
export interface FaultSpec extends Omit<SeenFault, 'isOn'> {
  /** Starts the failure; a switch returns the function that ends it. */
  make: () => Promise<(() => Promise<void> | void) | undefined> | (() => void) | undefined;
}

/** All failures, and which of them are active. */
export interface Faults {
  list: () => SeenFault[];
  set: (id: string, on: boolean) => Promise<void>;
  /** Adds a listener for changes; the returned function removes it. */
  onChange: (listener: () => void) => () => void;
  /** Ends all active failures. */
  close: () => Promise<void>;
}

export function createFaults(specs: readonly FaultSpec[]): Faults {
  const active = new Map<string, () => Promise<void> | void>();
  const listeners = new Set<() => void>();
  const notify = () => listeners.forEach((listener) => listener());
  const end = async (id: string) => {
    const undo = active.get(id);
    active.delete(id);
    await undo?.();
  };
  return {
    list: () =>
      specs.map(({ id, group, label, hint, kind }) => ({ id, group, label, hint, kind, isOn: active.has(id) })),
    async set(id, on) {
      const spec = specs.find((each) => each.id === id);
      if (spec === undefined) throw new SandboxError('no_fault', `Unknown failure ${id}.`);
      if (!on) await end(id);
      else if (!active.has(id)) {
        const undo = await spec.make();
        if (spec.kind === 'switch' && undo !== undefined) active.set(id, undo);
      }
      notify();
    },
    onChange(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    async close() {
      for (const id of Array.from(active.keys())) await end(id);
    },
  };
}
