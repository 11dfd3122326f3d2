import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { Runs } from './detached.ts';
import type { Line } from './ssh/line.ts';
import type { SimulatedHost } from './world.ts';

/** A simulated host with its network link and running units. */
export interface Machine {
  host: SimulatedHost;
  line: Line;
  runs: Runs;
}

/** Power control of all hosts. */
export interface Power {
  /**
   * Going down ends all units and connections. After a reboot or reset the host comes up with a new boot ID, unless it
   * is stuck.
   */
  touch: (host: string, what: 'reboot' | 'reset' | 'off' | 'on') => void;
  /** How often each host went down. */
  downs: ReadonlyMap<string, number>;
  /** Resolves when no host is going down or coming up. */
  settled(): Promise<void>;
}

/** How long a host is down, ms. Hosts report their uptime in whole seconds, so a quicker reboot could go unnoticed. */
const DOWN_MS = 1_500;

/** As in base/reboot-host.sh. */
const REBOOT_DELAY_MS = 2_000;

export function createPower(machines: ReadonlyMap<string, Machine>): Power {
  const downs = new Map<string, number>();
  const off = new Map<string, () => Promise<void>>();
  const busy = new Set<Promise<void>>();

  async function goDown({ host, line, runs }: Machine): Promise<void> {
    if (off.has(host.name)) return;
    downs.set(host.name, (downs.get(host.name) ?? 0) + 1);
    runs.reboot();
    off.set(host.name, await line.refuse());
  }

  async function comeUp({ host }: Machine): Promise<void> {
    const open = off.get(host.name);
    if (open === undefined) return;
    off.delete(host.name);
    host.bootId = randomUUID();
    host.bootedMs = Date.now();
    host.isRebooting = false;
    if (host.updates === 'installed') delete host.updates;
    await open();
  }

  function track(change: Promise<void>): void {
    busy.add(change);
    void change.finally(() => busy.delete(change));
  }

  async function change(machine: Machine, what: Parameters<Power['touch']>[1]): Promise<void> {
    if (what !== 'on') await goDown(machine);
    if (what === 'reboot' || what === 'reset') await delay(DOWN_MS);
    if (what !== 'off' && (what === 'on' || !machine.host.isStuck)) await comeUp(machine);
  }

  for (const machine of machines.values()) {
    machine.host.reboot = () => {
      machine.host.isRebooting = true;
      track(delay(REBOOT_DELAY_MS).then(() => change(machine, 'reboot')));
    };
  }

  return {
    downs,
    touch(name, what) {
      const machine = machines.get(name);
      if (machine !== undefined) track(change(machine, what));
    },
    async settled() {
      await Promise.all(busy);
    },
  };
}
