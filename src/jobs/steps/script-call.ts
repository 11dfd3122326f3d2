import { ConfigError } from '../../core/errors.ts';
import { sha256 } from '../../core/hash.ts';
import { createRedact, deriveSecret, Secret, type Redact } from '../../core/secret.ts';
import type { Module } from '../../modules/contract/module.ts';
import type { ScriptStep } from '../../modules/contract/plan.ts';
import { listSecrets } from '../../modules/contract/secrets.ts';
import type { AssembledScript, Inputs } from '../../ssh/index.ts';
import type { LogStore } from '../store/run-log.ts';
import type { Fallback } from './credentials.ts';
import { getModule, type WorkerContext } from './worker-context.ts';

/** All that it takes to run a script on a host. `redact` hides all secrets of the module in the script's output. */
export interface ScriptCall {
  script: AssembledScript;
  inputs: Inputs;
  secrets: Secret[];
  redact: Redact;
}

/** How long Redis keeps a script. No run waits this long for people, so a run can be finished after its script has changed. */
const SCRIPT_MEMORY_SECONDS = 90 * 24 * 3600;

/** A script is stored again after this time, long before it expires. */
const STORE_AGAIN_MS = 24 * 3_600_000;

/** When this process last stored each script, by store and hash. Without it, a script would be stored for every host and step. */
const storedMs = new WeakMap<LogStore, Map<string, number>>();

async function storeScript(store: LogStore, script: AssembledScript): Promise<void> {
  const known = storedMs.get(store) ?? new Map<string, number>();
  storedMs.set(store, known);
  const now = store.clock.nowMs();
  if (now - (known.get(script.hash) ?? -Infinity) < STORE_AGAIN_MS) return;
  await store.redis.set(store.keys.script(script.hash), script.text, 'EX', SCRIPT_MEMORY_SECONDS);
  known.set(script.hash, now);
}

/**
 * Returns exactly the script that was planned. If this worker has that script, it also stores it for the workers that may take
 * over the run. Otherwise it reads the script that another worker has stored. Throws ConfigError if there is none.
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
  const kept = await store.redis.get(store.keys.script(step.scriptHash));
  if (kept !== null && sha256(kept) === step.scriptHash) return { text: kept, hash: step.scriptHash };
  throw new ConfigError(`The script ${step.script} has changed since the plan.`, {
    code: 'KEYBUZZ_PLAN_OUTDATED',
    fix: 'Start the run again to get a new plan.',
  });
}

/** Returns the error for a missing credential. If its file has no credential at all, the file's module is not deployed yet. */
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

/**
 * A worker's secret below this length is only redacted in logs, because it may equal a word that scripts report, such as
 * `redis-01`.
 */
const UNIQUE_LENGTH_MIN = 16;

/**
 * Loads what a script needs on one host. The script gets only the credentials that its header names. A credential with `?` is
 * empty if the module's file lacks it. Throws ConfigError if the script has changed since the plan, or if a credential is in
 * neither the module's file nor `fallback`.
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
  // The function `redact` in lib.sh reads SECRET_NAMES.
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
