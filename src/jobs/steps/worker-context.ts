import { ConfigError, DefectError } from '../../core/errors.ts';
import { sha256 } from '../../core/hash.ts';
import { createRedact, deriveSecret, Secret, type Redact } from '../../core/secret.ts';
import type { Repository } from '../../git/repository.ts';
import type { Hetzner } from '../../hetzner/index.ts';
import { hostNamed, type Inventory } from '../../inventory/index.ts';
import type { Module } from '../../modules/contract/module.ts';
import type { ScriptStep } from '../../modules/contract/plan.ts';
import { listSecrets } from '../../modules/contract/secrets.ts';
import type { AssembledScript, Inputs, SshPool, SshTarget } from '../../ssh/index.ts';
import type { ChangeFreeze } from '../approvals/change-freeze.ts';
import type { Locks } from '../locks/locks.ts';
import type { LostRights } from '../run/lost-rights.ts';
import type { RunState } from '../run/state.ts';
import { createKeys } from '../store/keys.ts';
import type { Queues } from '../store/queues.ts';
import { withRedisErrors } from '../store/redis.ts';
import type { LogStore } from '../store/run-log.ts';
import type { Credentials, Fallback } from './credentials.ts';

export interface WorkerContext {
  store: LogStore;
  queues: Queues;
  locks: Locks;
  pool: SshPool;
  inventory: Inventory;
  modules: readonly Module[];
  assemble: (script: string) => AssembledScript;
  credentials: Credentials;
  /** The worker's own, to redact them. */
  secrets?: readonly Secret[] | undefined;
  /** Undefined: the worker has no token. */
  hetzner?: Hetzner | undefined;
  /** Undefined: platform.yaml has no apps.git. */
  git?: Repository | undefined;
  knownHostsFile: string;
  /** The ~/.ssh/known_hosts of the worker's user: `enroll` compares keys with it, nothing trusts it. */
  userKnownHostsFile?: string | undefined;
  sshPort: number;
  /** This process, in leases. */
  worker: string;
  leaseMs: number;
  /** A host that is unreachable for this long makes its work `unknown`, ms. */
  unreachableMs: number;
  /** Checks the people behind a run against today's policy. Left out: there is no policy. */
  findLostRights?: ((state: RunState) => LostRights) | undefined;
  /** The active change freeze; undefined: changes are allowed. */
  changeFreeze: () => Promise<ChangeFreeze | undefined>;
  warn: (what: string, error: unknown) => void;
  /** Writes to the process's log, which nobody can change through Redis. */
  trace?: ((what: string, fields: object) => void) | undefined;
}

/** The Hetzner project of the worker. Throws ConfigError when it has no token. */
export function requireProject({ hetzner }: Pick<WorkerContext, 'hetzner'>): Hetzner {
  if (hetzner !== undefined) return hetzner;
  throw new ConfigError("Can't use Hetzner Cloud: HCLOUD_TOKEN is not set.", {
    code: 'KEYBUZZ_HETZNER_TOKEN_MISSING',
    fix: 'Create a read and write token in the Hetzner Console (Security, API tokens). Restart the worker with it.',
  });
}

/** Hosts of one run that are worked on at the same time. */
export const HOSTS_AT_ONCE = 52;

/** Where to reach a host of the inventory. */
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

/** The module of a plan; its name was checked when the plan was made. */
export function getModule(context: WorkerContext, name: string): Module {
  const module = context.modules.find((candidate) => candidate.name === name);
  if (module !== undefined) return module;
  throw new DefectError(`The worker doesn't know the module ${name}.`, {
    code: 'KEYBUZZ_MODULE_UNKNOWN',
    fix: 'Update the bot and the worker to the same version.',
  });
}

/** What it takes to run a script on a host: its text, inputs and secrets, and a redactor for all secrets of the module. */
export interface ScriptCall {
  script: AssembledScript;
  inputs: Inputs;
  secrets: Secret[];
  redact: Redact;
}

/** Longer than any run waits for people: a run that was previewed by one version can be finished by the next. */
const SCRIPT_MEMORY_SECONDS = 90 * 24 * 3600;

/** A script is stored again after this time, long before it expires. */
const STORE_AGAIN_MS = 24 * 3_600_000;

/** When this process last stored a script, by store and hash: once a day is enough, not once per host and step. */
const storedMs = new WeakMap<LogStore, Map<string, number>>();

async function storeScript(store: LogStore, script: AssembledScript): Promise<void> {
  const known = storedMs.get(store) ?? new Map<string, number>();
  storedMs.set(store, known);
  const now = store.clock.nowMs();
  if (now - (known.get(script.hash) ?? -Infinity) < STORE_AGAIN_MS) return;
  await withRedisErrors(
    store.redis.set(createKeys(store.prefix).script(script.hash), script.text, 'EX', SCRIPT_MEMORY_SECONDS),
  );
  known.set(script.hash, now);
}

/**
 * The exact script that was planned: ours, which is also stored for workers that take over the run, or the one stored
 * by a worker of another version. Throws ConfigError when there is none.
 */
export async function plannedScript(
  { assemble, store }: WorkerContext,
  step: Pick<ScriptStep, 'script' | 'scriptHash'>,
): Promise<AssembledScript> {
  const ours = assemble(step.script);
  if (ours.hash === step.scriptHash) {
    await storeScript(store, ours);
    return ours;
  }
  const kept = await withRedisErrors(store.redis.get(createKeys(store.prefix).script(step.scriptHash)));
  if (kept !== null && sha256(kept) === step.scriptHash) return { text: kept, hash: step.scriptHash };
  throw new ConfigError(`The script ${step.script} has changed since the plan.`, {
    code: 'KEYBUZZ_PLAN_OUTDATED',
    fix: 'Start the run again to get a new plan.',
  });
}

/** The error for a missing credential. Without any in its file, the module it belongs to is not deployed yet. */
function missingCredential(
  { name, credentials, adoption }: Module,
  missing: string,
  known: ReadonlyMap<string, Secret>,
) {
  const findOwner = (credential: string) => credentials.find((spec) => spec.name === credential)?.of ?? name;
  const owner = findOwner(missing);
  const isDeployed = [...known.keys()].some((credential) => findOwner(credential) === owner);
  const done = adoption === undefined ? 'deployed' : 'deployed or adopted';
  return new ConfigError(isDeployed ? `${missing} is missing in ${owner}.env.` : `${owner} is not ${done} yet.`, {
    code: 'KEYBUZZ_CREDENTIAL_MISSING',
    fix: isDeployed
      ? `Deploy ${owner} again to create it, or add it to the file.`
      : `${adoption === undefined ? 'Deploy' : 'Deploy or adopt'} it, or add its credentials to ${owner}.env (mode 0600).`,
  });
}

/** A shorter secret of the worker may be a word that scripts report, such as `redis-01`. It is only redacted in logs. */
const UNIQUE_LENGTH_MIN = 16;

/**
 * Loads what a script needs on one host. It gets only the credentials that it names; one with `?` is empty if the module's
 * file lacks it. Throws ConfigError when the script has changed since the plan, or a credential is missing, also in `fallback`.
 */
export async function loadScriptCall(
  context: WorkerContext,
  moduleName: string,
  step: Pick<ScriptStep, 'script' | 'scriptHash' | 'of' | 'secretScope' | 'redactsAll'> & { inputs: Inputs },
  fallback?: Fallback,
): Promise<ScriptCall> {
  const module = getModule(context, step.of ?? moduleName);
  const script = await plannedScript(context, step);
  const known = await context.credentials.load(
    module.name,
    module.credentials,
    step.of === undefined ? fallback : 'imported',
  );
  const secrets = listSecrets(script.text).map(({ name, isOptional }) => {
    const secret = known.get(name);
    if (secret !== undefined) return step.secretScope === undefined ? secret : deriveSecret(secret, step.secretScope);
    if (step.of !== undefined || (isOptional && known.size > 0)) return new Secret(name, '');
    throw missingCredential(module, name, known);
  });
  const isHidden = ({ name }: Secret) => !module.credentials.some((spec) => spec.name === name && spec.isName);
  // For `redact` in lib.sh.
  const inputs = { ...step.inputs, SECRET_NAMES: secrets.filter(isHidden).map(({ name }) => name) };
  const own = context.secrets ?? [];
  if (step.redactsAll === true) {
    const all = await context.credentials.loadAll(context.modules.flatMap((one) => one.credentials));
    return { script, inputs, secrets, redact: createRedact([...all, ...own]) };
  }
  const derived = step.secretScope === undefined ? [] : secrets;
  const unique = own.filter((secret) => secret.reveal().length >= UNIQUE_LENGTH_MIN);
  return { script, inputs, secrets, redact: createRedact([...known.values(), ...derived, ...unique].filter(isHidden)) };
}
