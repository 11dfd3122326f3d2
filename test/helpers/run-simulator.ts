import { decide, listDueLocks, type NextAction } from '../../src/jobs/run/decide.ts';
import type { EventBody, Problem, RunEvent } from '../../src/jobs/run/events.ts';
import { currentStage } from '../../src/jobs/run/preconditions.ts';
import { hashPreview } from '../../src/jobs/run/preview.ts';
import { applyEvent, reduce } from '../../src/jobs/run/reduce.ts';
import type { RunState } from '../../src/jobs/run/state.ts';
import { nextEvent } from '../../src/jobs/store/run-log.ts';
import { ANDRE, changeStep, buildLog, buildPlan, requested } from './runs.ts';

export const START_MS = Date.UTC(2026, 0, 1);
export const HOSTS = ['redis-01', 'redis-02', 'redis-03'];
export const CHANGE = { host: 'redis-01', step: 'servers', kind: 'file', target: '/etc/x', detail: 'sha256:1' };

/** More events in a row than any plan in the tests needs. */
const ROUNDS_MAX = 100;

/** Drives a run with made-up results, as a worker would. */
export class RunSimulator {
  events: RunEvent[];
  state: RunState;
  nowMs = START_MS;

  constructor(first: EventBody) {
    this.events = buildLog([first], START_MS);
    const state = reduce('lusab-babad', this.events);
    if (state === undefined) throw new Error('no state');
    this.state = state;
  }

  append(body: EventBody): void {
    const event = nextEvent(this.state, body, this.nowMs);
    this.events.push(event);
    this.state = applyEvent('lusab-babad', this.state, event);
  }

  next(): NextAction {
    return decide(this.state, this.nowMs);
  }

  preview(changes = [CHANGE], problems: Problem[] = []): void {
    const { attempt } = this.state;
    const next = this.next();
    const locked = next.do === 'preview' && next.locked;
    const stage = currentStage(this.state)?.id;
    const hash = hashPreview(changes);
    this.append({ type: 'preview.taken', attempt, locked, stage, hash, changes, diffs: [], problems });
  }

  /** Appends events as long as they only depend on the state, then returns the next action that needs a worker. */
  settle(): NextAction {
    for (let round = 0; round < ROUNDS_MAX; round += 1) {
      const next = this.next();
      if (next.do !== 'append') return next;
      this.append(next.body);
    }
    throw new Error(`The run has not settled after ${ROUNDS_MAX} events.`);
  }

  approve(person = ANDRE): void {
    const approval = this.state.approval?.id ?? '';
    this.append({ type: 'approval.given', approval, person, via: 'slack', interaction: `i-${person.id}` });
  }

  lock(): void {
    const locks = listDueLocks(this.state);
    this.append({ type: 'locks.taken', fences: locks.map((lock) => ({ lock, number: 7 })) });
  }

  start(step: string, host: string): void {
    const { attempt } = this.state;
    this.append({ type: 'host.started', step, host, attempt, work: attempt });
  }

  finish(step: string, host: string, outcome: 'ok' | 'failed' | 'unknown'): void {
    const state = this.state.steps.find((one) => one.id === step)?.hosts.find((one) => one.host === host);
    this.append({
      type: 'host.finished',
      step,
      host,
      attempt: state?.attempt ?? 0,
      outcome,
      exitCode: outcome === 'ok' ? 0 : null,
      changes: [],
      tail: [],
      outputBytes: 0,
      outputHash: '',
      reason: outcome === 'ok' ? '' : `${host} ${outcome} on purpose.`,
      fix: outcome === 'ok' ? '' : 'mend it',
    });
  }

  answerChecks(answer: 'pass' | 'fail'): void {
    const next = this.next();
    if (next.do !== 'run-checks') throw new Error(`expected run-checks, not ${next.do}`);
    const results = [{ check: 'one-primary', answer, value: '', text: '' }];
    this.append({ type: 'checks.answered', step: next.step, results, hosts: [] });
    this.append({
      type: 'step.finished',
      step: next.step,
      outcome: answer === 'pass' ? 'ok' : 'failed',
      reason: answer === 'pass' ? '' : 'Redis has two primaries.',
      fix: '',
    });
  }

  /** Advances the run, with approval and locks, to its first work on a host. */
  advanceToWork(): NextAction {
    this.preview();
    this.settle();
    this.approve();
    this.settle();
    this.lock();
    this.settle();
    this.preview();
    return this.settle();
  }
}

/** A new deploy on three hosts. */
export const deploy = (order: 'together' | 'one-by-one' | 'first-then-rest' = 'one-by-one') =>
  new RunSimulator(requested(buildPlan([changeStep('servers', HOSTS, { order })])));
