import { describe, expect, it } from '@jest/globals';
import { viewRun } from '../../../src/commands/index.ts';
import { buildThread } from '../../../src/bot/reporters/run-thread.ts';
import { confirmModal } from '../../../src/bot/views/modals.ts';
import { slackMessage } from '../../../src/bot/views/slack-message.ts';
import { loadInventory } from '../../../src/inventory/index.ts';
import type { EventBody } from '../../../src/jobs/run/events.ts';
import type { RunState } from '../../../src/jobs/run/state.ts';
import { findModule, MODULES } from '../../../src/modules/index.ts';
import { approvalMessage, planMessage, type Approvers } from '../../../src/presenters/run/plan.ts';
import { pausedMessage, resultMessage, runMessage } from '../../../src/presenters/run/messages.ts';
import { describeCancel } from '../../../src/presenters/run/progress.ts';
import { planRequest } from '../../commands/plans.ts';
import {
  ASKED,
  buildEvents,
  buildRequest,
  DONE,
  finished,
  MARC,
  preview,
  RUN,
  started,
  stateAfter,
  WORKING,
} from '../deploy-redis.ts';
import { LAYOUTS, toLayout } from '../layouts.ts';

const approvers: Approvers = {
  mention: [{ kind: 'group', id: 'S0614TZR7' }],
  isSelfAllowed: false,
  isAlone: false,
  needsCode: false,
};

const inventory = loadInventory('inventory/servers.tsv');
const planned = (verb: 'remove' | 'failover') =>
  planRequest({ verb, module: 'redis' }, { inventory, modules: MODULES }).plan;

/** `remove redis` waits for its last approval. */
const REMOVING = stateAfter([
  buildRequest({ plan: planned('remove'), gate: { approvals: 1, risk: 'destructive', expiresAfterSeconds: 3600 } }),
  ...ASKED.slice(-2),
]);

/** `failover redis` has moved the primary from redis-01 to redis-02. Only the check `failing` fails. */
function failedOver(failing = ''): RunState {
  const checks = findModule('redis')?.checks ?? [];
  const measured = (check: string, value: string, text = '') =>
    ({ check, answer: check === failing ? 'fail' : 'pass', value, text }) as const;
  return stateAfter([
    buildRequest({ plan: planned('failover') }),
    started('switch', 'redis-01'),
    finished('switch', 'redis-01'),
    {
      type: 'checks.answered',
      step: 'after',
      hosts: [],
      results: checks.map(({ id }) => measured(id, id === 'one-primary' ? 'redis-02' : '')),
    },
    started('verdict', 'install-01'),
    finished('verdict', 'install-01', {
      checks: [
        measured('outage', '1.08s', 'longest time without an acknowledged write: haproxy-01 1.08 s; target 2 s'),
        measured('lost-writes', '0'),
        measured('two-primaries', '0.00s'),
      ],
      facts: { 'outage-seconds': '1.08', 'outage-haproxy-01': '1.08', 'outage-haproxy-02': '0.98' },
    }),
    { type: 'run.ended', ending: 'ok', reason: '', fix: '' },
  ]);
}

describe('the messages of a run', () => {
  it.each([
    ['Plan', () => planMessage(viewRun(stateAfter(ASKED)))],
    ['Approval request', () => approvalMessage(viewRun(stateAfter(ASKED)), approvers)],
    ['Progress', () => runMessage(viewRun(stateAfter(WORKING)))],
    ['Failover and drill result', () => resultMessage(viewRun(failedOver()))],
    [
      'Paused run',
      () => {
        const lost = finished('servers', 'redis-02', { outcome: 'unknown', reason: 'Lost contact with redis-02.' });
        const paused: EventBody = { type: 'run.paused', reason: 'Lost contact with redis-02.', fix: '' };
        return pausedMessage(viewRun(stateAfter([...WORKING.slice(0, -3), lost, paused])));
      },
    ],
  ])('%s looks as agreed', (name, message) => {
    expect(toLayout(slackMessage(message()))).toEqual(LAYOUTS[name]);
  });

  it('include the agreed form for a destructive run', () => {
    const form = confirmModal(`${RUN} 1`, REMOVING, { isUnreviewed: false, needsCode: false });
    expect(toLayout(form)).toEqual(LAYOUTS['Approval request 2']);
  });

  it('are four for a deploy, of which one asks in the channel', () => {
    const thread = buildThread(RUN, buildEvents(DONE), () => approvers);
    expect(thread.map(({ key, file }) => `${key} ${file?.name ?? ''}`.trim())).toEqual([
      `plan-6 deploy-redis-${RUN}.diff`,
      'approval-1',
      `result deploy-redis-${RUN}.log`,
    ]);
    const asking = buildThread(RUN, buildEvents(ASKED), () => approvers);
    expect(asking.map(({ key }) => key)).toEqual(['plan-6', 'approval-1']);
    expect(asking.filter(({ isBroadcast }) => isBroadcast).map(({ key }) => key)).toEqual(['approval-1']);
  });

  it('contain no reminder of a request that was answered before a bot could post it', () => {
    const reminded = [...ASKED, { type: 'approval.reminded', approval: '1' }] as const;
    const keys = (events: readonly EventBody[]) =>
      buildThread(RUN, buildEvents(events), () => approvers).map(({ key }) => key);
    expect(keys(reminded)).toEqual(['plan-6', 'approval-1', 'reminder-1']);
    expect(keys([...reminded, ...WORKING.slice(ASKED.length)])).toEqual(['plan-6', 'approval-1']);
  });

  it('hold back the result of a run that ended after its state was read, as that state has no logs', () => {
    const lastKey = (state: RunState) => buildThread(RUN, buildEvents(DONE), () => approvers, state).at(-1)?.key;
    expect(lastKey(stateAfter(DONE.slice(0, -1)))).toBe('approval-1');
    expect(lastKey(stateAfter(DONE))).toBe('result');
  });

  it('have a separate file for each plan', () => {
    const voided: EventBody = { type: 'approval.voided', approval: '1', reason: 'The plan has changed' };
    const again = { ...ASKED.at(-1), approval: '2' } as EventBody;
    const thread = buildThread(RUN, buildEvents([...ASKED, voided, preview, again]), () => approvers);
    expect(thread.flatMap(({ file }) => file?.name ?? [])).toEqual([
      `deploy-redis-${RUN}.diff`,
      `deploy-redis-${RUN}-9.diff`,
    ]);
  });

  it('are a single one when there is nothing to change', () => {
    const events: EventBody[] = [
      buildRequest(),
      { ...preview, changes: [], diffs: [] } as EventBody,
      { type: 'run.ended', ending: 'ok', reason: 'Nothing to change.', fix: '' },
    ];
    expect(buildThread(RUN, buildEvents(events), () => approvers)).toEqual([]);
    expect(slackMessage(runMessage(viewRun(stateAfter(events)))).text).toBe('redis is up to date');
  });

  it.each(['one-primary', 'two-primaries'])('show no failover as healthy if %s fails', (check) => {
    const state = failedOver(check);
    expect(resultMessage(viewRun(state))).toMatchObject({ mark: 'degraded', title: runMessage(viewRun(state)).title });
  });

  it('say what to do if the module is unhealthy afterwards', () => {
    const results = [
      { check: 'disk', answer: 'fail', value: '', text: 'The disk is full', fix: 'Enlarge it.' } as const,
    ];
    const state = stateAfter(DONE.map((event) => (event.type === 'checks.answered' ? { ...event, results } : event)));
    expect(JSON.stringify(slackMessage(runMessage(viewRun(state))).blocks)).toMatch(/but it is unhealthy.*Enlarge it/);
  });

  it('keep the time of the approval after a cancel', () => {
    const cancel: EventBody = { type: 'cancel.requested', person: MARC, interaction: 't3' };
    const findAnswer = (events: readonly EventBody[]) => buildThread(RUN, buildEvents(events), () => approvers).at(-1);
    expect(findAnswer([...WORKING, cancel])).toEqual(findAnswer(WORKING));
  });

  it('say that a cancel between two hosts undoes nothing', () => {
    expect(describeCancel(stateAfter(WORKING.slice(0, -2)))).toBe('The changes so far stay. Nothing new starts.');
  });
});
