import type { Host } from '../../inventory/index.ts';
import type { HetznerStep } from '../../jobs/kinds/hetzner.ts';
import { placeWork, isLifeCycle } from '../contract/cloud.ts';
import type { ChecksStep, Inputs, ScriptStep, Step } from '../contract/plan.ts';

/** Reports a host's boot, to whatever reboots it or powers it off. */
export const BOOT_SCRIPT = { script: 'base/boot-id.sh', scriptHash: '' };

/** A script on some hosts. */
export interface HostScript {
  /** `deploy-server.sh` is the module's own, or else the one in shared/scripts. `base/boot-id.sh` is another module's. */
  script: string;
  on: readonly Host[];
  /** Besides HOST, ADDRESS and the inputs of the module, which they override. */
  inputs?: Inputs | ((host: Host) => Inputs);
  timeoutSeconds: number;
  redactsAll?: ScriptStep['redactsAll'];
}

/** A script step as a module writes it. By default it is a disruptive change on all of its hosts at once. */
export type ScriptTask = HostScript &
  Pick<ScriptStep, 'id' | 'title'> &
  Partial<Omit<ScriptStep, 'kind' | 'work' | 'scriptHash'>>;

export type Task = ScriptTask | Step;

/** One host at a time, and the next only once the checks that passed before pass again. */
export const ROLLING = { order: 'one-by-one', gateSeconds: 60 } as const;

/** A test that leaves nothing behind, so it needs neither a plan nor locks. */
export const TEST = { mode: 'read', risk: 'safe' } as const;

/** What a module adds to each of its scripts. */
export interface Owner {
  name: string;
  inputs: Inputs;
}

/** The full name of a script, and its work on each host. */
export function expandScript(
  { script, on, inputs = {} }: HostScript,
  owner: Owner,
): Pick<ScriptStep, 'script' | 'work'> {
  return {
    script: script.includes('/') ? script : `${owner.name}/${script}`,
    work: on.map((host) => ({
      host: host.name,
      inputs: {
        HOST: host.name,
        ADDRESS: host.privateIp,
        ...owner.inputs,
        ...(typeof inputs === 'function' ? inputs(host) : inputs),
      },
    })),
  };
}

/** The step of a task. Its script has no hash yet: see `withScriptHashes`. */
export function expandTask(task: ScriptTask, owner: Owner): ScriptStep;
export function expandTask(task: Task, owner: Owner): Step;
export function expandTask(task: Task, owner: Owner): Step {
  if ('kind' in task) return task;
  const { on, inputs = {}, ...step } = task;
  return {
    kind: 'script',
    mode: 'change',
    risk: 'disruptive',
    order: 'together',
    gateSeconds: 0,
    scriptHash: '',
    ...step,
    ...expandScript({ ...step, on, inputs }, owner),
  };
}

/** Runs the checks until those in `must` pass or the deadline is over (0: runs them once). */
export function checksStep(id: string, title: string, must: readonly string[], deadlineSeconds: number): ChecksStep {
  return { kind: 'checks', id, title, risk: 'none', must: [...must], deadlineSeconds };
}

/** Returns the last step of a repair or a restore, which waits for all of the module's checks. */
export function healthyStep(deadlineSeconds: number): ChecksStep {
  return { ...checksStep('checks', 'Wait until the cluster is healthy', [], deadlineSeconds), awaitsAll: true };
}

/** Returns a step that works through Hetzner's API. Its places follow from its work. */
export function hetznerStep(step: Omit<HetznerStep, 'kind' | 'places' | 'targets' | 'onlyChanged'>): HetznerStep {
  // Work without a change may still have to wait, for example until a server that is turned off has closed its ports.
  return { kind: 'hetzner', onlyChanged: step.work.some(isLifeCycle), ...step, ...placeWork(step.work) };
}

/** Turns off the host of a lost primary. It is done once these ports are closed. The planner adds what else the host is part of. */
export function powerOffStep(module: string, { name, privateIp }: Host, ports: number[]): HetznerStep {
  return hetznerStep({
    id: 'fence',
    title: 'Power off the lost primary',
    risk: 'destructive',
    work: [
      {
        do: 'fence',
        host: name,
        address: privateIp,
        ports,
        partOf: [],
        bootScript: BOOT_SCRIPT,
        instead: `Fail over without --emergency: failover ${module}`,
      },
    ],
    timeoutSeconds: 300,
  });
}

/** Returns the task of a restore in which each host of a source fetches the checked copy from the backup host. */
export function fetchTask(source: string, unreachableFix: string) {
  return {
    id: 'fetch',
    title: 'Fetch the copy',
    risk: 'safe',
    script: 'restore-fetch.sh',
    of: 'backup',
    secretScope: source,
    unreachableFix,
  } as const;
}

/** What a deploy has put on a host. shared/scripts/remove.sh takes it off. */
export interface Installation {
  /** The program's name for people. */
  program: string;
  /** A file that shows whether KeyBuzz installed it, by a line that starts with `mark`. */
  config: string;
  /** A regular expression for the start of a line that only our file has. Defaults to "Written by keybuzz". */
  mark?: string;
  /** The Debian package whose unchanged `config` is no sign of somebody else's installation. */
  package?: string;
  /** Refuse the host if the program is somebody else's: it listens here, or has another `config`. */
  port?: number;
  units: readonly string[];
  /** Directories that are renamed, never deleted. */
  data?: readonly string[];
  /** Deleted besides `config`. They may be patterns of the shell. */
  files?: readonly string[];
}

type Removal = Pick<ScriptTask, 'id' | 'title' | 'on' | 'timeoutSeconds' | 'effect' | 'order'> & {
  installation?: Installation;
  /** The module's file in HAProxy's conf.d. */
  fragment?: string;
};

/** The task that uninstalls a program, or takes a module out of HAProxy, or both. */
export function removalTask({ installation, fragment = '', ...task }: Removal): ScriptTask {
  const inputs = {
    PROGRAM: installation?.program ?? '',
    CONFIG: installation?.config ?? '',
    MARK: installation?.mark ?? '[#;] Written by keybuzz',
    PACKAGE: installation?.package ?? '',
    PORT: String(installation?.port ?? ''),
    UNITS: installation?.units ?? [],
    DATA: installation?.data ?? [],
    FILES: installation?.files ?? [],
    FRAGMENT: fragment,
  };
  return { ...task, risk: 'destructive', script: 'remove.sh', inputs };
}
