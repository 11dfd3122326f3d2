import { DAY_MS } from '../../core/clock.ts';
import { isChange } from '../../modules/contract/plan.ts';
import type { RunState } from './state.ts';

/** How long read-only runs and resolved alerts are kept. */
export const KEPT_DAYS = 30;

/** When (epoch ms) a run that has ended at `endedMs` is deleted; undefined: never, since it was meant to change something. */
export function findExpiry(
  { plan, previewOnly, breakGlass }: Pick<RunState, 'plan' | 'previewOnly'> & { breakGlass?: unknown },
  endedMs: number,
): number | undefined {
  const isReadOnly = previewOnly || !plan.steps.some(isChange);
  return isReadOnly && breakGlass === undefined ? endedMs + KEPT_DAYS * DAY_MS : undefined;
}
