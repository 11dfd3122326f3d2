import { end, hasTouched, WAIT, type NextAction } from './next-action.ts';
import type { RunState } from './state.ts';

/**
 * The format of the runs that this version of KeyBuzz starts. Raise it when a plan or an event changes its meaning.
 * The runs of version 1.0.0 have no format number.
 */
export const RUN_FORMAT = 3;

const REASON = 'Another version of KeyBuzz planned this run, and this version may misread its steps.';

/**
 * Stops a run that has another format, because the worker might do something that nobody has approved. A run that has
 * changed nothing is refused. A half-done run is paused with its locks, until a person abandons it.
 * Returns undefined if the run has this version's format, or has ended.
 */
export function decideFormat(state: RunState): NextAction | undefined {
  const { format, status, abandon, runId, command } = state;
  if (format === RUN_FORMAT || status === 'ended') return undefined;
  if (abandon !== undefined) return end(state, 'abandoned', `Abandoned by ${abandon.person.name}.`);
  if (!hasTouched(state))
    return end(state, 'refused', REASON, `If it is still needed, start it again: \`${command}\`.`);
  if (status === 'paused') return WAIT;
  const fix = `The run is half done. Check its hosts, type \`abandon ${runId}\`, and start it again: \`${command}\`.`;
  return { do: 'append', body: { type: 'run.paused', reason: REASON, fix } };
}
