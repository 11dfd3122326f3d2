import {
  dropDisk,
  fillDisk,
  freeDisk,
  healSplits,
  killUnit,
  reviveUnit,
  setFrozen,
  setLink,
  splitBetween,
} from './faults.ts';
import { execInside, initPid, killHost, stopHost } from './host.ts';
import { chooseHosts, defaultHosts, type FleetHost } from './inventory.ts';
import { sshArgv } from './keys.ts';
import { areUp, bootHost, bringUp, removeHosts, resetHost, takeDown, type Progress } from './lifecycle.ts';
import { hasNamespace, inNamespace, requireIsolation } from './network.ts';
import { run, until, type Outcome } from './process.ts';
import { fleetSettings } from './settings.ts';

/** `hosts`: default the redis module's five. */
export interface OpenFleetOptions {
  readonly hosts?: readonly string[];
  /** Every host gets a fresh disk. */
  readonly isFresh?: boolean;
  /** With `isFresh`: the hosts that get a copy of a saved disk, with the directory of that disk. */
  readonly disks?: Readonly<Record<string, string>>;
  readonly progress?: Progress;
}

/** A running fleet. Hosts are identified by name. Promises resolve when the change has taken effect. */
export interface Fleet {
  /** Name of the network namespace. */
  readonly netns: string;
  /** Private key that every host's root accepts. */
  readonly sshKeyFile: string;
  /** OpenSSH known_hosts with every host's pinned key under its address. */
  readonly knownHostsFile: string;
  readonly hosts: readonly FleetHost[];
  /** Wraps argv so that it runs inside the namespace. Not needed by processes that are already inside. */
  enterNetns(argv: readonly string[]): string[];
  /** Runs bash on the host as root without network and sshd, so it also works while the link is down. */
  exec(host: string, command: string): Promise<Outcome>;
  /** Runs a command as root over SSH from inside the namespace, and verifies the host key. */
  ssh(host: string, command: string): Promise<Outcome>;
  /** Kills the host's PID 1. Sockets close at once: to simulate a power failure, cut the link first. The disk stays. */
  kill(host: string): Promise<void>;
  /** Orderly power-off. The disk stays. */
  stop(host: string): Promise<void>;
  /** Boots a host with its old disk, and waits until systemd reports `running`. */
  boot(host: string): Promise<void>;
  /** Runs `systemctl reboot` on the host, and waits until it is up with a new boot ID. */
  reboot(host: string): Promise<void>;
  /** Boots with a fresh disk; the SSH host key stays. */
  reset(host: string): Promise<void>;
  linkDown(host: string): Promise<void>;
  linkUp(host: string): Promise<void>;
  freeze(host: string): Promise<void>;
  thaw(host: string): Promise<void>;
  /** Mounts a full disk on `path`; see faults.ts. */
  fillDisk(host: string, path: string): Promise<void>;
  freeDisk(host: string, path: string): Promise<void>;
  dropDisk(host: string, path: string): Promise<void>;
  /** Kills a unit's processes; it stays down until {@link reviveUnit}. */
  killUnit(host: string, unit: string): Promise<void>;
  reviveUnit(host: string, unit: string): Promise<void>;
  /** Drops all packets between two hosts, until {@link heal}. */
  splitBetween(one: string, other: string): Promise<void>;
  heal(): Promise<void>;
  /** Undoes cut links, splits and freezes made through this handle, and stops the hosts that it started. */
  close(): Promise<void>;
}

/** Attaches to the running fleet, and starts the hosts that are missing. Needs root. */
export async function openFleet(options: OpenFleetOptions = {}): Promise<Fleet> {
  const { progress = () => undefined, isFresh = false } = options;
  const settings = fleetSettings();
  const hosts = chooseHosts({ hosts: options.hosts ?? defaultHosts });
  const wasThere = hasNamespace(settings.name);
  const missing = hosts.filter((host) => !areUp(settings, [host]));
  const starting = isFresh ? hosts : missing;
  if (isFresh) await removeHosts(settings, hosts);
  if (starting.length > 0) await bringUp(settings, starting, progress, options.disks);
  await requireIsolation(settings.name);

  const undo = new Map<string, () => Promise<void>>();
  const getHost = (name: string): FleetHost => {
    const host = hosts.find((each) => each.name === name);
    if (host === undefined) throw new Error(`${name} was not asked for when this fleet was opened; add it to hosts.`);
    return host;
  };
  const link = (state: 'up' | 'down') => async (host: string) => {
    await setLink(settings, getHost(host).name, state);
    undo.set(`link ${host}`, () => setLink(settings, host, 'up'));
  };
  const freeze = (frozen: boolean) => async (host: string) => {
    await setFrozen(settings, getHost(host).name, frozen);
    if (frozen) undo.set(`freeze ${host}`, () => setFrozen(settings, host, false));
    else undo.delete(`freeze ${host}`);
  };
  const bootId = async (host: string) => {
    const pid = initPid(settings, host);
    if (pid === undefined) return undefined;
    const answer = await execInside(settings, host, 'cat /proc/sys/kernel/random/boot_id').catch(() => undefined);
    return answer?.exitCode === 0 ? answer.stdout.trim() : undefined;
  };
  return {
    netns: settings.name,
    sshKeyFile: settings.sshKeyFile,
    knownHostsFile: settings.knownHostsFile,
    hosts,
    enterNetns: (argv) => inNamespace(settings.name, argv),
    exec: (host, command) => execInside(settings, getHost(host).name, command),
    ssh: (host, command) => run(inNamespace(settings.name, sshArgv(settings, getHost(host), command))),
    kill: (host) => {
      undo.delete(`freeze ${host}`);
      return killHost(settings, getHost(host).name);
    },
    stop: (host) => stopHost(settings, getHost(host).name),
    boot: (host) => bootHost(settings, getHost(host)),
    reboot: async (host) => {
      const before = await bootId(getHost(host).name);
      await execInside(settings, host, 'systemctl reboot');
      await until(`${host}: another boot`, 60_000, async () => {
        const now = await bootId(host);
        return (now !== undefined && now !== before) || undefined;
      });
      await bootHost(settings, getHost(host));
    },
    reset: (host) => resetHost(settings, getHost(host)),
    linkDown: link('down'),
    linkUp: link('up'),
    freeze: freeze(true),
    thaw: freeze(false),
    fillDisk: (host, path) => fillDisk(settings, getHost(host).name, path),
    freeDisk: (host, path) => freeDisk(settings, getHost(host).name, path),
    dropDisk: (host, path) => dropDisk(settings, getHost(host).name, path),
    killUnit: (host, unit) => killUnit(settings, getHost(host).name, unit),
    reviveUnit: (host, unit) => reviveUnit(settings, getHost(host).name, unit),
    splitBetween: async (one, other) => {
      await splitBetween(settings, getHost(one).name, getHost(other).name);
      undo.set('split', () => healSplits(settings));
    },
    heal: () => healSplits(settings),
    close: async () => {
      for (const step of undo.values()) await step();
      undo.clear();
      if (!wasThere) await takeDown(settings, () => undefined);
      else await removeHosts(settings, missing);
    },
  };
}
