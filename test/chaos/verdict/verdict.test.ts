import { describe, expect, it } from '@jest/globals';
import type { EventBody } from '../../../src/jobs/run/events.ts';
import { ADA, ANDRE, buildLog, requested } from '../../helpers/runs.ts';
import { parseLedger, type LedgerLine } from '../hosts/ledger.ts';
import { planOfChaos, ROLL_HOSTS, SPREAD_HOSTS } from '../hosts/module.ts';
import type { Evidence } from './evidence.ts';
import { checkRun } from './verdict.ts';

const RUN = 'lusab-babad';
const START_MS = Date.UTC(2026, 0, 1);
const WORK = [
  ...SPREAD_HOSTS.map((host) => ({ step: 'spread', host })),
  ...ROLL_HOSTS.map((host) => ({ step: 'roll', host })),
];

const started = ({ step, host }: { step: string; host: string }): EventBody => ({
  type: 'host.started',
  step,
  host,
  attempt: 1,
  work: 1,
});
const given = (person = ANDRE): EventBody => ({
  type: 'approval.given',
  approval: 'a',
  person,
  via: 'slack',
  interaction: person.id,
});
const ended = (ending: 'ok' | 'failed' = 'ok'): EventBody => ({ type: 'run.ended', ending, reason: '', fix: '' });
const asked: EventBody = { type: 'approval.requested', approval: 'a', previewHash: 'h', expiresAt: '' };
const GOOD = [
  requested(planOfChaos('t', 'chaos', { shape: 'rolling', pieces: { spread: 1, roll: 1, stop: 1 } })),
  asked,
  given(),
  ...WORK.map(started),
  ended(),
];

/** Work on one host after another, a second each, all of it after the approval. */
const LEDGER: LedgerLine[] = WORK.flatMap(({ step, host }, index) =>
  (['begin', 'end'] as const).map((kind) => ({
    host,
    kind,
    unit: `${RUN}.${step}.1`,
    atMs: START_MS + 10_000 + index * 1_000 + (kind === 'end' ? 500 : 0),
    boot: 'b',
  })),
);

function evidence(change: Partial<Evidence> = {}, bodies: EventBody[] = GOOD): Evidence {
  const events = buildLog(bodies, START_MS);
  const wantedNotes = ['plan', 'result'];
  const slack = { roots: ['deployed'], wantedRoot: 'deployed', notes: wantedNotes, wantedNotes };
  const state = { boots: new Map(SPREAD_HOSTS.map((host) => [host, 'b'])), disturbedHosts: [], stopped: [], locks: [] };
  const found = { firstBrokenEvent: undefined, ledger: LEDGER, approvers: ['UAPPROVER'], ...state, slack };
  return { runId: RUN, events, ...found, ...change };
}

const again = (unit: string): LedgerLine[] =>
  LEDGER.slice(0, 2).map((line) => ({ ...line, unit, atMs: line.atMs + 700 }));

describe('the verdict on a disturbed run', () => {
  it('is clean when everything happened once', () => {
    expect(checkRun(evidence())).toEqual([]);
  });

  it('detects work that ran twice, under its own key or another attempt', () => {
    const twice = checkRun(evidence({ ledger: [...LEDGER, ...again(`${RUN}.spread.1`)] }));
    expect(twice.join()).toContain('spread began 2 times on redis-01');
    const unknown = checkRun(evidence({ ledger: [...LEDGER, ...again(`${RUN}.spread.2`)] }));
    expect(unknown.join()).toContain('the log does not know it');
  });

  it('detects missing work, and work that never ended', () => {
    expect(checkRun(evidence({ ledger: LEDGER.slice(2) })).join()).toContain('spread began 0 times on redis-01');
    expect(checkRun(evidence({ ledger: LEDGER.slice(0, -1) })).join()).toContain('roll ended 0 times on redis-03');
  });

  it('detects two hosts of the rolling step at the same time, and work before the approval', () => {
    const late = LEDGER.map((line) =>
      line.unit.includes('.roll.') && line.kind === 'end' ? { ...line, atMs: line.atMs + 1_000 } : line,
    );
    expect(checkRun(evidence({ ledger: late })).join()).toContain('roll began on redis-02 while it ran on redis-01');
    const early = LEDGER.map((line) => ({ ...line, atMs: line.atMs - 9_000 }));
    expect(checkRun(evidence({ ledger: early })).join()).toContain('older than the approval');
  });

  it('detects a run that is stuck or did not end well, and a log with a gap or with an event twice', () => {
    expect(checkRun(evidence({}, GOOD.slice(0, -1))).join()).toContain('is stuck');
    expect(checkRun(evidence({}, [...GOOD.slice(0, -1), ended('failed')])).join()).toContain('ended failed');
    expect(checkRun(evidence({ firstBrokenEvent: 3 })).join()).toContain('breaks at event 3');
    const [first] = WORK;
    const twice = [...GOOD.slice(0, -1), ...(first === undefined ? [] : [started(first)]), ended()];
    expect(checkRun(evidence({}, twice)).join()).toContain('attempt 1 twice');
  });

  it('detects an approval that was lost, counted twice, or not clicked', () => {
    const without = GOOD.filter(({ type }) => type !== 'approval.given');
    expect(checkRun(evidence({}, without)).join()).toContain('approval was given 0 times');
    const both = GOOD.flatMap((body) => (body.type === 'approval.given' ? [body, given(ADA)] : [body]));
    expect(checkRun(evidence({}, both)).join()).toContain('approval was given 2 times: UAPPROVER, UAPPROVER2');
    expect(checkRun(evidence({ approvers: [] })).join()).toContain('UAPPROVER approved without a click');
  });

  it('detects a lock that is still held, a second message, an outdated state, and missing or duplicate notes', () => {
    expect(checkRun(evidence({ locks: ['lock chaos is held'] }))).toEqual(['after the end lock chaos is held']);
    const { slack } = evidence();
    const checkSlack = (change: Partial<Evidence['slack']>) =>
      checkRun(evidence({ slack: { ...slack, ...change } })).join();
    expect(checkSlack({ roots: [...slack.roots, ...slack.roots] })).toContain('2 messages');
    expect(checkSlack({ roots: ['running'] })).toContain('does not show the last state');
    expect(checkSlack({ notes: ['plan'] })).toContain('lacks notes: result');
    expect(checkSlack({ notes: ['plan', 'result', 'result'] })).toContain('the note result twice');
    expect(checkSlack({ notes: ['plan', 'result', 'odd'] })).toContain('no event: odd');
  });

  it('refuses a ledger with two lines mixed up', () => {
    const line = `begin ${RUN}.spread.1 1795559072.698589 5b0c2b3e-9c1a-4f0e-8f6e-0123456789ab`;
    expect(parseLedger('redis-01', `${line}\n`)).toMatchObject([{ kind: 'begin', unit: `${RUN}.spread.1` }]);
    expect(() => parseLedger('redis-01', `begin ${line}\n`)).toThrow('The ledger of redis-01');
  });

  it('detects a service that is still stopped, and a pause although all hosts were reachable', () => {
    expect(checkRun(evidence({ stopped: ['redis-01'] })).join()).toContain('on redis-01 does not run again');
    const pause: EventBody = { type: 'run.paused', reason: 'nobody knows', fix: '' };
    const paused = [...GOOD.slice(0, -1), pause, ended()];
    expect(checkRun(evidence({}, paused)).join()).toContain('paused though every host answered: nobody knows');
    expect(checkRun(evidence({ disturbedHosts: ['redis-01'] }, paused))).toEqual([]);
  });

  it('accepts repeated work after a reboot and a resume, but not before the resume', () => {
    const [first, ...others] = WORK;
    if (first === undefined) throw new Error('no work');
    const lost: EventBody = {
      type: 'host.finished',
      step: first.step,
      host: first.host,
      attempt: 1,
      outcome: 'unknown',
      exitCode: null,
      changes: [],
      checks: [],
      facts: {},
      tail: [],
      outputBytes: 0,
      outputHash: '',
      reason: '',
      fix: '',
    };
    const resumed: EventBody = { type: 'resume.requested', person: ANDRE, interaction: 'r' };
    const again: EventBody = { type: 'host.started', ...first, attempt: 2, work: 2 };
    const before = [...GOOD.slice(0, 3), started(first), lost];
    const after = [...others.map(started), ended()];
    // The host rebooted during the first attempt, so the second one is recorded with another boot ID.
    const [begun, , ...rest] = LEDGER;
    if (begun === undefined) throw new Error('no ledger');
    const second = (['begin', 'end'] as const).map((kind, index) => {
      return { ...begun, kind, unit: `${RUN}.${first.step}.2`, boot: 'c', atMs: begun.atMs + 100 + index };
    });
    const boots = new Map([...SPREAD_HOSTS.map((host) => [host, 'b'] as const), [first.host, 'c'] as const]);
    const found = { ledger: [begun, ...second, ...rest], boots, disturbedHosts: [first.host] };
    expect(checkRun(evidence(found, [...before, resumed, again, ...after]))).toEqual([]);
    // If the work had ended before the reboot, the second attempt only learns the result. That also counts as one.
    const learned: EventBody[] = [
      { ...again, work: 1 },
      { ...lost, attempt: 2, outcome: 'ok' },
    ];
    const late = { ...found, ledger: LEDGER };
    expect(checkRun(evidence(late, [...before, resumed, ...learned, ...after]))).toEqual([]);
    const early = checkRun(evidence(found, [...before, again, ...after]));
    expect(early.join()).toContain('began attempt 2 after 0 resumes');
    const sameBoot = new Map(SPREAD_HOSTS.map((host) => [host, 'b']));
    const twice = checkRun(evidence({ ...found, boots: sameBoot }, [...before, resumed, again, ...after]));
    expect(twice.join()).toContain('spread began 2 times on redis-01');
  });
});
