import { createHash } from 'node:crypto';
import type { Inputs } from '../../src/ssh/protocol/target.ts';

/** A container on a simulated host. One on the port of a deployed module also stops with `isKilled`. */
export interface Container {
  name: string;
  image: string;
  ports: number[];
  /** Default: running. */
  state?: 'running' | 'restarting' | 'stopped' | 'exited';
  restarts?: number;
  stoppedSeconds?: number;
  log?: string[];
}

/** The state of a simulated host. */
export interface SimulatedHost {
  name: string;
  address: string;
  /** Deploy scripts that ran on it: `redis/deploy-server.sh`. */
  deployed: Set<string>;
  /** Its services were killed and haven't been started again. */
  isKilled: boolean;
  /** Its Redis can't start until it is rebuilt, while its Sentinel runs. */
  redisFiles?: 'torn' | 'set-aside';
  /** Its PostgreSQL needs WAL that the primary no longer has. */
  lacksWal?: boolean;
  /** The name of a replication slot that only its PostgreSQL has. */
  ownSlot?: string;
  /** The number of the last write of its stopped MariaDB, if that is not the usual number. */
  lastWrite?: number;
  containers?: Container[];
  /** It belongs to a running fleet: what is `deployed` was started by someone else, with their settings. */
  inherited?: { adoptedPorts: Set<number>; isRepaired: boolean };
  isDiskFull: boolean;
  /** New connections fail after a change to sshd or the firewall, so the host reverts the change. */
  isLockedOut: boolean;
  /** Root's .bashrc exits, so no script starts. */
  isShellBroken?: boolean;
  /** Multiplies the pauses of its scripts. */
  pace: number;
  /** Scripts that change the host wait at their next pause until this is aborted. */
  held?: AbortSignal;
  /** Changes with every boot. */
  bootId: string;
  /** Epoch ms. */
  bootedMs: number;
  /** Reboots it in a moment, as its own `systemctl reboot` would. */
  reboot?: () => void;
  isRebooting?: boolean;
  /** An update has stopped its services, and has not seen them run again. */
  isOut?: boolean;
  /** Security updates are on offer, or installed and waiting for a reboot. Left out: it is up to date. */
  updates?: 'offered' | 'installed';
  /** It doesn't come up again after a reboot or reset. */
  isStuck: boolean;
}

/** All hosts by name. A script can look at other hosts, too. */
export type World = Map<string, SimulatedHost>;

/** A script to simulate on a host. */
export interface Call {
  world: World;
  host: SimulatedHost;
  /** Path below src/modules. */
  script: string;
  mode: string;
  inputs: Inputs;
}

/** An input that is a list; empty if the script didn't get it. */
export function listInput({ inputs }: Pick<Call, 'inputs'>, name: string): readonly string[] {
  const value = inputs[name] ?? [];
  return typeof value === 'string' ? [value] : value;
}

/** An input that is a text; empty if the script didn't get it. */
export function textInput(call: Pick<Call, 'inputs'>, name: string): string {
  return listInput(call, name)[0] ?? '';
}

/** The lines that a script prints, with pauses (ms) in between, and its exit code. */
export interface ScriptResult {
  lines: readonly (string | number)[];
  exitCode: number;
  /** Changes the host's state once the script has ended. */
  onEnd?: () => void;
}

/**
 * A change as scripts announce it; a file's diff follows its detail on further lines. `done`: the final detail, if it
 * isn't known before the change is made.
 */
export type ChangeLine = readonly [kind: string, target: string, detail: string, done?: string];

/** A stable fake hash for a file on a host. */
export function contentHash(host: SimulatedHost, target: string): string {
  return `sha256:${createHash('sha256').update(`${host.name} ${target}`).digest('hex')}`;
}

/** A group of changes that a script makes under one progress line. */
interface Part {
  text: string;
  changes: readonly ChangeLine[];
}

/** What a repeated deploy changes: it starts killed services. Base's services are never killed. */
function restartKilled({ host, script }: Call, parts: readonly Part[]): Part[] {
  if (!host.isKilled || script.startsWith('base/')) return [];
  const started = parts.flatMap(({ changes }) =>
    changes.flatMap(([kind, target, detail]) =>
      kind === 'service' && ['enabled', 'start'].includes(detail) ? [target] : [],
    ),
  );
  if (started.length === 0) return [];
  const changes = [...new Set(started)].map((target): ChangeLine => ['service', target, 'start']);
  return [{ text: 'what is stopped', changes }];
}

/** Simulates a script that makes these changes once. In check mode it only announces them. */
export function deployment(call: Call, all: readonly Part[]): ScriptResult {
  const { host, script, mode } = call;
  const label = `simulated fleet: ${host.name} (${host.address}), nothing real is changed`;
  if (host.inherited !== undefined && !script.startsWith('base/')) {
    const lines = [
      '::fact final true',
      '::fact reason Its port is in use by a container.',
      '::fact fix Adopt the module, instead of deploying it.',
    ];
    return { lines, exitCode: 69 };
  }
  const parts = host.deployed.has(script) ? restartKilled(call, all) : all;
  if (parts.length === 0) return { lines: [label, `::progress ${all.length}/${all.length} done`], exitCode: 0 };
  const isChecking = mode === 'check';
  const lines = parts.flatMap(({ text, changes }, at) => [
    `::progress ${at}/${parts.length} ${text}`,
    ...changes.flatMap(([kind, target, detail, done = detail]) => [
      ...(isChecking ? [] : [pauseMs(host, target)]),
      ...`::change ${kind} ${target} ${isChecking ? detail : done}`.split('\n'),
    ]),
  ]);
  const performance = { lines: [label, ...lines, `::progress ${parts.length}/${parts.length} done`], exitCode: 0 };
  const onEnd = () => {
    host.deployed.add(script);
    if (parts !== all) host.isKilled = false;
  };
  return isChecking ? performance : { ...performance, onEnd };
}

/** 100 to 355 ms, always the same for the same change: a host needs 1 to 3 s for all its changes. */
function pauseMs(host: SimulatedHost, target: string): number {
  return 100 + (createHash('sha256').update(`${host.name}${target}`).digest()[0] ?? 0);
}

/** A status script's answer, with an extra fact that marks it as simulated. */
export function facts(pairs: readonly (readonly [string, string | number])[]): ScriptResult {
  return {
    lines: [['simulated', 'yes'] as const, ...pairs].map(([key, value]) => `::fact ${key} ${value}`),
    exitCode: 0,
  };
}

/** Ends a script before it has changed anything. */
export function refuse(reason: string, fix: string, exitCode = 69): ScriptResult {
  return { lines: [`::fact reason ${reason}`, `::fact fix ${fix}`], exitCode };
}

/** Fails like preflight.sh when the disk is full. */
export function failDiskFull(host: SimulatedHost, path: string): ScriptResult {
  const reason = `Not enough disk space for ${path}: 12 MiB (0%) free, 1024 MiB and 5% needed (simulated fleet).`;
  const fix = `Free some space on the disk of ${host.name} or enlarge it, then try again.`;
  return refuse(reason, fix);
}
