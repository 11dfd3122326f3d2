import { joinReasons } from '../../core/text.ts';
import { decideStep } from './decide-step.ts';
import { end, holdsOrAwaitsLocks, WAIT, type NextAction } from './next-action.ts';
import { decideApproval } from './preconditions.ts';
import { isHandover, joinFixes } from './preview.ts';
import type { RunState } from './state.ts';
import { listPeers, listTurns, type Turn } from './turns.ts';

/** Most hosts to have their turn at the same time. As many more may prepare for theirs. */
export const TURNS_AT_ONCE = 10;

const isOver = ({ status }: Turn) => status !== 'waiting' && status !== 'running';

/** The turns of the current phase that are not over. */
function listDue(turns: readonly Turn[]): Turn[] {
  const open = turns.filter((turn) => !isOver(turn));
  const phase = Math.min(...open.map((turn) => turn.phase));
  return open.filter((turn) => turn.phase === phase);
}

/** The locks that a rolling run needs now, sorted. A cluster that is left out can be repaired meanwhile. */
export function listNeededLocks(turns: readonly Turn[]): string[] {
  return [...new Set(listDue(turns).flatMap(({ run }) => run.plan.locks))].sort();
}

function explain(turns: readonly Turn[]): { reason: string; fix: string } {
  const problems = turns.flatMap(({ host, problem }) => (problem === undefined ? [] : [{ ...problem, host }]));
  return { reason: joinReasons(problems), fix: joinFixes(problems) };
}

/** Why no further turn may start until people have looked; undefined: they may. */
function findObstacle(state: RunState, turns: readonly Turn[]): { reason: string; fix: string } | undefined {
  const failed = turns.filter(({ status, problem }) => status === 'failed' || (status === 'running' && problem));
  if (failed.length > 0) return explain(failed);
  for (const decision of Object.values(state.turns ?? {})) {
    if (decision.is === 'frozen' && decision.attempt === state.attempt) {
      return { reason: decision.reason, fix: decision.fix };
    }
  }
  return undefined;
}

/** The waiting turns that may start now. Primaries go last, so that each cluster fails over only once. */
function chooseTurns(state: RunState, turns: readonly Turn[]): Turn[] {
  const rank = ({ host, status, changes }: Turn) => {
    if (status === 'running') return 0;
    if (state.turns?.[host]?.is === 'deferred') return 3;
    return changes.some(isHandover) ? 2 : 1;
  };
  const queue = listDue(turns).sort((a, b) => rank(a) - rank(b));
  return queue
    .filter((turn, index) => listPeers(turn, queue.slice(0, index)).length === 0)
    .slice(0, TURNS_AT_ONCE)
    .filter(({ status, next }) => status === 'waiting' && next === undefined);
}

function listActions(state: RunState, turns: readonly Turn[], mayStart: boolean): NextAction[] {
  const running = turns.filter(({ status }) => status === 'running');
  const preparing = turns
    .filter(({ status, next }) => status === 'waiting' && next && (mayStart || next.progress.status === 'running'))
    .slice(0, TURNS_AT_ONCE);
  return [
    ...[...running, ...preparing].flatMap(({ run, next }) => (next ? [decideStep(run, next.step, next.progress)] : [])),
    ...(mayStart ? chooseTurns(state, turns) : []).map((turn): NextAction => ({
      do: 'decide-turn',
      host: turn.host,
      finishedPeers: listPeers(turn, turns).filter(isOver).length,
    })),
  ];
}

/** The locks of a whole fleet would block the repair that people are asked for. */
function pause(state: RunState, obstacle: { reason: string; fix: string }): NextAction {
  return holdsOrAwaitsLocks(state)
    ? { do: 'release-locks' }
    : { do: 'append', body: { type: 'run.paused', ...obstacle } };
}

/** A run that could do nothing of what was needed is refused. */
function finish(state: RunState, turns: readonly Turn[]): NextAction {
  const needed = turns.filter(({ status }) => status !== 'up-to-date');
  if (needed.length === 0) return end(state, 'ok', 'Nothing to change.');
  if (needed.some(({ status }) => status !== 'left-out')) return end(state, 'ok', '');
  const { reason, fix } = explain(needed);
  return end(state, 'refused', reason, fix);
}

/**
 * The next action of a run with a rolling plan: one preview and one approval for all hosts, then a turn for each. After a
 * failure, a cancel or a freeze no turn starts, but those that are running come to their end.
 */
export function decideRolling(state: RunState, nowMs: number): NextAction {
  const { cancel, preview } = state;
  if (state.status === 'paused' && cancel === undefined) return WAIT;
  if (preview === undefined && cancel === undefined) return { do: 'preview', locked: false };
  const turns = listTurns(state);
  const obstacle = findObstacle(state, turns);
  const mayStart = cancel === undefined && obstacle === undefined;
  const actions = state.previewOnly ? [] : listActions(state, turns, mayStart);
  if (actions.length === 0) {
    if (cancel !== undefined) return end(state, 'cancelled', `Cancelled by ${cancel.person.name}.`);
    return obstacle === undefined ? finish(state, turns) : pause(state, obstacle);
  }
  if (state.fences.length === 0 || state.approval?.decision === 'voided') {
    return decideApproval(state, nowMs) ?? { do: 'acquire-locks' };
  }
  const isHeld = (name: string) => state.fences.some(({ lock }) => lock === name);
  // A run takes all its locks at once.
  if (mayStart && !listNeededLocks(turns).every(isHeld)) return { do: 'release-locks' };
  return actions.find((action) => action.do === 'append') ?? { do: 'together', actions };
}
