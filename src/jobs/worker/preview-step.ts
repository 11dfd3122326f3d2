import { DefectError, KeybuzzError } from '../../core/errors.ts';
import { PreviewFacts } from '../../modules/contract/facts.ts';
import { listModules, type Step } from '../../modules/contract/plan.ts';
import type { Problem } from '../run/events.ts';
import { toProblem, type Preview } from '../run/preview.ts';
import type { RunState } from '../run/state.ts';
import { createInspector } from '../steps/checks.ts';
import type { CheckKind, Found, ReadJob, WorkerContext, LocalKind, ScriptKind } from '../steps/worker-context.ts';
import { readAdopted } from '../store/adopted.ts';
import { isRedisFailure } from '../store/redis.ts';

type AnyKind = ScriptKind | LocalKind | CheckKind;

/**
 * Returns the kind of a step, which must have this method. Throws DefectError if the kind is unknown, or if the step doesn't fit
 * the kind's schema.
 */
export function getKind<M extends 'preview' | 'check'>(
  { stepKinds }: WorkerContext,
  step: Step,
  method: M,
): Extract<AnyKind, Record<M, unknown>> {
  // A run log may name a kind that only another version has.
  const kinds: Partial<Record<string, AnyKind>> = stepKinds;
  const kind = kinds[step.kind];
  const hasMethod = (one: AnyKind): one is Extract<AnyKind, Record<M, unknown>> => method in one;
  if (kind !== undefined && hasMethod(kind) && kind.schema.safeParse(step).success) return kind;
  throw new DefectError(`The worker doesn't understand the step ${step.id}, of the kind ${step.kind}.`, {
    code: 'KEYBUZZ_STEP_UNKNOWN',
    fix: 'Update all workers to the same version.',
  });
}

/**
 * Turns the error of a step into a problem of its host, and logs the error if it is unexpected. Throws again if the worker must
 * stop or Redis doesn't answer, because that says nothing about the step.
 */
export function explainFailure(
  { context, signal }: Pick<ReadJob, 'context' | 'signal'>,
  step: Step,
  host: string,
  error: unknown,
): Problem {
  signal.throwIfAborted();
  if (isRedisFailure(error)) throw error;
  if (!(error instanceof KeybuzzError)) context.warn(`unexpected error in step ${step.id} on ${host}`, error);
  return toProblem(step.id, host, error);
}

/** Returns what the worker needs to preview or check something for a run. Throws ExternalError if Redis doesn't answer. */
export async function openReadJob(context: WorkerContext, state: RunState, signal: AbortSignal): Promise<ReadJob> {
  const adopted = state.plan.isInstallation === true ? await readAdopted(context.store) : undefined;
  const installs = adopted === undefined ? [] : listModules(state.plan).filter((name) => !adopted.includes(name));
  return { context, state, inspector: createInspector(context, signal), installs, signal };
}

/**
 * Previews a step on one host. An error of the step becomes a problem of the preview. Throws only when the worker must stop,
 * when Redis doesn't answer, or when the step is not understood.
 */
export async function previewStep(
  job: ReadJob,
  step: Step,
  host: string,
  method: 'preview' | 'previewLeftOver' = 'preview',
): Promise<Preview> {
  const kind = getKind(job.context, step, 'preview');
  const found = await kind[method]?.(job, step, host).catch((error: unknown): Found => ({
    problems: [explainFailure(job, step, host, error)],
    isConclusive: false,
  }));
  const nothing = { changes: [], diffs: [], problems: [], remarks: [], choices: {}, isUnreachable: false };
  return {
    ...nothing,
    isConclusive: true,
    ...found,
    step: step.id,
    host,
    facts: PreviewFacts.parse(found?.facts ?? {}),
  };
}
