import type * as z from 'zod';
import { ConfigError, DefectError } from '../../core/errors.ts';
import type { Secret } from '../../core/secret.ts';
import type { Repository } from '../../git/repository.ts';
import type { Hetzner } from '../../hetzner/index.ts';
import { hostNamed, type Inventory } from '../../inventory/index.ts';
import type { Choices } from '../../modules/contract/facts.ts';
import type { Module, Inspector } from '../../modules/contract/module.ts';
import type { Step, StepsByKind } from '../../modules/contract/plan.ts';
import type { AssembledScript, SshPool, SshTarget } from '../../ssh/index.ts';
import type { ChangeFreeze } from '../approvals/change-freeze.ts';
import type { Locks } from '../locks/locks.ts';
import type { Body, Change } from '../run/events.ts';
import type { LostRights } from '../run/lost-rights.ts';
import type { Preview } from '../run/preview.ts';
import type { RunState } from '../run/state.ts';
import type { Queues } from '../store/queues.ts';
import type { LogStore, RunLog } from '../store/run-log.ts';
import type { Credentials } from './credentials.ts';

/** The connections and settings of a worker process. */
export interface WorkerContext {
  store: LogStore;
  queues: Queues;
  locks: Locks;
  pool: SshPool;
  inventory: Inventory;
  modules: readonly Module[];
  stepKinds: StepKinds;
  assemble: (script: string) => AssembledScript;
  credentials: Credentials;
  /** The worker's own secrets. They are redacted in whatever hosts print. */
  secrets?: readonly Secret[] | undefined;
  /** It is undefined if the worker has no token for Hetzner. */
  hetzner?: Hetzner | undefined;
  /** It is undefined if platform.yaml has no `apps.git`. */
  git?: Repository | undefined;
  knownHostsFile: string;
  /** The ~/.ssh/known_hosts of the worker's user. `enroll` compares keys with this file, but nothing trusts it. */
  userKnownHostsFile?: string | undefined;
  sshPort: number;
  /** The name of this process, as leases show it. */
  worker: string;
  leaseMs: number;
  /** If a host is unreachable for this many ms, the outcome of its work is `unknown`. */
  unreachableMs: number;
  /** Checks the people behind a run against the current policy. The function is undefined if the worker has no policy. */
  findLostRights?: ((state: RunState) => LostRights) | undefined;
  /** Returns the active change freeze, or undefined if changes are allowed. */
  changeFreeze: () => Promise<ChangeFreeze | undefined>;
  warn: (what: string, error: unknown) => void;
  /** Writes to the process's log, which nobody can change through Redis. */
  trace?: ((what: string, fields: object) => void) | undefined;
}

/** What the worker knows while it previews or checks something for a run. */
export interface ReadJob {
  context: WorkerContext;
  state: RunState;
  /** It runs the checks of each module only once for the whole job. */
  inspector: Inspector;
  /** The names of the modules that the run installs. Their missing credentials are generated. */
  installs: readonly string[];
  /** The choices for the steps of the preview that is being taken. The run log doesn't have them yet. */
  chosen?: Choices['chosen'];
  /** Aborts when the worker must stop. */
  signal: AbortSignal;
}

/** What the worker has while it advances a run. */
export interface RunJob {
  context: WorkerContext;
  log: RunLog;
  /** Aborts when the worker must stop. */
  signal: AbortSignal;
}

/** What a kind of step has found in a preview. The engine adds an empty value for every field that is missing. */
export type Found = Partial<Omit<Preview, 'step' | 'host' | 'facts'>> & { facts?: Record<string, string> };

/** What all kinds of steps have that work host by host. The engine decides when and where, and takes the locks and the approval. */
interface Previewed<S extends Step> {
  schema: z.ZodType<S>;
  /** Finds out what the step would change on the host, and changes nothing. An error becomes a problem of the preview. */
  preview(job: ReadJob, step: S, host: string): Promise<Found>;
  /** Previews a clean-up step for a host that an earlier run has left without its clean-up. Only a rolling run calls it. */
  previewLeftOver?(job: ReadJob, step: S, host: string): Promise<Found>;
}

/** A kind of step that the worker carries out itself. The engine logs its start, and its changes or its error. */
export interface LocalKind<S extends Step = Step> extends Previewed<S> {
  /** Makes the changes and returns them. It must be safe to repeat, because a worker that takes over the run calls it again. */
  apply(job: RunJob & { state: RunState }, step: S, host: string): Promise<Change[]>;
}

/** A kind of step whose work goes on without the worker, so the kind itself must keep track of that work in the run log. */
export interface ScriptKind<S extends Step = Step> extends Previewed<S> {
  /** Starts or continues the work on the host, until its result is in the run log. */
  follow(job: RunJob, step: S, host: string): Promise<void>;
}

/** What a step that only checks has found. */
export interface Checked {
  report?: Omit<Body<'checks.answered'>, 'type' | 'step'>;
  /** Why the step did not pass, or undefined if it passed. */
  failure: { outcome: 'failed' | 'unknown'; reason: string; fix: string } | undefined;
}

/** A kind of step that only checks something. It needs neither a preview nor an approval. */
export interface CheckKind<S extends Step = Step> {
  schema: z.ZodType<S>;
  check(job: ReadJob, step: S): Promise<Checked>;
}

type KindOf<S extends Step> = S extends { script: unknown }
  ? ScriptKind<S>
  : S extends { places: unknown }
    ? LocalKind<S>
    : CheckKind<S>;

/** The table of all kinds of steps. */
export type StepKinds = { [K in keyof StepsByKind]: KindOf<StepsByKind[K]> };

/** Returns the worker's Hetzner project. Throws ConfigError if the worker has no token. */
export function requireProject({ hetzner }: Pick<WorkerContext, 'hetzner'>): Hetzner {
  if (hetzner !== undefined) return hetzner;
  throw new ConfigError("Can't use Hetzner Cloud: HCLOUD_TOKEN is not set.", {
    code: 'KEYBUZZ_HETZNER_TOKEN_MISSING',
    fix: 'Create a read and write token in the Hetzner Console (Security, API tokens). Restart the worker with it.',
  });
}

/** The most hosts of one run that are worked on at the same time. */
export const HOSTS_AT_ONCE = 52;

/** Returns where to reach a host. Throws ConfigError if the host is not in the inventory. */
export function getSshTarget(context: Pick<WorkerContext, 'inventory' | 'sshPort'>, name: string): SshTarget {
  const host = hostNamed(context.inventory, name);
  if (host === undefined) {
    throw new ConfigError(`${name} is not in ${context.inventory.file}.`, {
      code: 'KEYBUZZ_HOST_UNKNOWN',
      fix: 'The inventory has changed since the plan. Start the run again.',
    });
  }
  const aliases = [host.fqdn, host.publicIp].filter(Boolean);
  return { host: name, address: host.privateIp, aliases, port: context.sshPort, user: host.user };
}

/** Returns the module that a plan names. Throws DefectError for an unknown name, because the planner has checked it. */
export function getModule(context: WorkerContext, name: string): Module {
  const module = context.modules.find((candidate) => candidate.name === name);
  if (module !== undefined) return module;
  throw new DefectError(`The worker doesn't know the module ${name}.`, {
    code: 'KEYBUZZ_MODULE_UNKNOWN',
    fix: 'Update the bot and the worker to the same version.',
  });
}
