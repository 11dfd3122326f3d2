import * as z from 'zod';
import { ConfigError } from '../../core/errors.ts';
import { listNames } from '../../core/text.ts';
import { importsCredentials } from '../../modules/contract/adopted.ts';
import { findOutages } from '../../modules/contract/checks.ts';
import { WRONG_PASSWORD } from '../../modules/contract/facts.ts';
import { sentenceOfChecks } from '../../modules/contract/findings.ts';
import type { Module } from '../../modules/contract/module.ts';
import { BOT_ITSELF, LocalStepBase } from '../../modules/contract/plan.ts';
import type { Change } from '../run/events.ts';
import { readAdopted, setAdopted } from '../store/adopted.ts';
import { runChecks } from '../steps/checks.ts';
import { getModule, type WorkerContext, type LocalKind } from '../steps/worker-context.ts';

const AdoptStep = LocalStepBase.extend({ kind: z.literal('adopt'), module: z.string(), isUndo: z.boolean() });
type AdoptStep = z.infer<typeof AdoptStep>;

declare module '../../modules/contract/plan.ts' {
  interface StepsByKind {
    adopt: AdoptStep;
  }
}

/** Returns what is left to do, and shows credentials only by name. Throws ConfigError if a required credential can't be found. */
async function findChanges(context: WorkerContext, step: AdoptStep): Promise<Change[]> {
  const { name, credentials } = getModule(context, step.module);
  const at = { host: BOT_ITSELF, step: step.id };
  const isAdopted = (await readAdopted(context.store)).includes(name);
  const adoption = { ...at, kind: 'module', target: name, detail: step.isUndo ? 'released' : 'adopted' };
  if (step.isUndo) return isAdopted ? [adoption] : [];
  const imports = importsCredentials({ credentials }) ? await context.credentials.listImports(name, credentials) : [];
  return [
    ...imports.map(({ name: target, from }) => ({ ...at, kind: 'credential', target, detail: `copy from ${from}` })),
    ...(isAdopted ? [] : [adoption]),
  ];
}

/** Throws ConfigError when the service is stopped or unreachable everywhere. An unhealthy service can be adopted. */
async function requireRunning(context: WorkerContext, module: Module, signal: AbortSignal): Promise<void> {
  const { results } = await runChecks(context, { module }, signal);
  const outage = findOutages(module.checks, results).find(
    ({ answer, stopped = [] }) => answer === 'unknown' || stopped.length > 0,
  );
  if (outage === undefined) return;
  const fix = `Type \`status ${module.name}\` to see what is wrong.`;
  throw new ConfigError(sentenceOfChecks([outage]), { code: 'KEYBUZZ_NOT_RUNNING', fix });
}

/** Throws ConfigError when a service rejects the credentials, or can't be checked with them. */
async function tryCredentials(context: WorkerContext, module: Module, signal: AbortSignal): Promise<void> {
  const { results, reports } = await runChecks(context, { module }, signal);
  const wrongPassword = reports.flatMap(({ host, facts }) =>
    Object.entries(facts).flatMap(([fact, value]) => (value === WRONG_PASSWORD ? { host, fact } : [])),
  );
  const code = 'KEYBUZZ_CREDENTIALS_INVALID';
  if (wrongPassword.length === 0) {
    const unknown = findOutages(module.checks, results).filter(({ answer }) => answer === 'unknown');
    if (unknown.length === 0) return;
    const fix = `Type \`status ${module.name}\` to see what is wrong.`;
    throw new ConfigError(`Can't try the credentials: ${sentenceOfChecks(unknown)}`, { code, fix });
  }
  const hosts = listNames([...new Set(wrongPassword.map(({ host }) => host))]);
  const second = module.credentials.find(({ service }) => wrongPassword.every(({ fact }) => fact === service?.fact));
  if (second?.service !== undefined) {
    // Nothing is imported once the module has a file.
    const imported = module.credentials.flatMap(({ name, importedFrom }) => (importedFrom === undefined ? [] : name));
    throw new ConfigError(`${second.service.title} needs another password on ${hosts}.`, {
      code,
      fix: `Write it as ${second.name}, along with ${listNames(imported)}, into KeyBuzz's ${module.name}.env (mode 0600), then try again.`,
    });
  }
  const [first] = await context.credentials.listImports(module.name, module.credentials);
  throw new ConfigError(`${module.title} rejects the password on ${hosts}.`, {
    code,
    fix: `Correct it in ${first?.from ?? `KeyBuzz's ${module.name}.env`}, then try again.`,
  });
}

/** Imports a module's credentials and marks the module as adopted. With `isUndo`, it removes that mark. */
export const adopt: LocalKind<AdoptStep> = {
  schema: AdoptStep,

  async preview({ context, signal }, step) {
    const changes = await findChanges(context, step);
    const module = getModule(context, step.module);
    const preflight = importsCredentials(module) ? tryCredentials : requireRunning;
    if (!step.isUndo) await preflight(context, module, signal);
    return { changes };
  },

  async apply({ context }, step) {
    const changes = await findChanges(context, step);
    const { name, credentials } = getModule(context, step.module);
    if (!step.isUndo && importsCredentials({ credentials }))
      await context.credentials.save(name, credentials, 'imported');
    await setAdopted(context.store, name, !step.isUndo);
    return changes;
  },
};
