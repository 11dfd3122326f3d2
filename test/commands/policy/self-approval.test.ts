import { describe, expect, it } from '@jest/globals';
import { viewRun } from '../../../src/commands/index.ts';
import { confirmModal } from '../../../src/bot/views/modals.ts';
import { slackMessage } from '../../../src/bot/views/slack-message.ts';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { findApprovers, findRights } from '../../../src/commands/visibility.ts';
import { plainText } from '../../../src/presenters/message/rich-text.ts';
import { approvalMessage, approvedBy } from '../../../src/presenters/run/plan.ts';
import { ASKED, OLGA, stateAfter } from '../../presenters/deploy-redis.ts';
import { inventory, known, modules } from '../fakes.ts';
import { open } from '../slack-and-terminal.ts';

const PEOPLE = {
  alone: 'people: { olga: { name: Olga, slack: [U0OLGA0001] } }',
  pair: 'people: { olga: { name: Olga, slack: [U0OLGA0001] }, marc: { name: Marc, slack: [U0MARC0001] } }',
};

const buildPolicy = (people: keyof typeof PEOPLE, self = 'confirm') =>
  parsePolicy(
    `${PEOPLE[people]}
rules: [{ who: [everyone], verbs: ['*'] }]
approvals: { self: ${self}, disruptive: { by: [everyone] }, destructive: { by: [everyone] } }
breakGlass: { by: [everyone] }`,
    'policy.yaml',
    known,
  );

const olga = { userId: 'U0OLGA0001', teamId: 'T0', homeTeam: 'T0' };
const gate = { approvals: 1, risk: 'disruptive' as const, expiresAfterSeconds: 3600, isSelfAllowed: true };
const asked = ASKED.map((body) => (body.type === 'run.requested' ? { ...body, gate } : body));
const waiting = stateAfter(asked);
const toJson = (value: unknown) => JSON.stringify(value);

describe('if requesters may answer their own requests', () => {
  it('one approval is enough by default', () => {
    expect(buildPolicy('alone').approvals.destructive.approvals).toBe(1);
  });

  it('who works alone is asked to apply the run', () => {
    const policy = buildPolicy('alone');
    const message = approvalMessage(viewRun(waiting), findApprovers(policy, waiting));
    expect(toJson(slackMessage(message))).toContain('*Apply deploy of redis?* <@U0OLGA0001>');
    expect(message.actions?.map(({ label }) => label)).toEqual(['Apply', 'View plan', 'Cancel run']);
    expect(findRights(policy, olga, { modules, inventory }).mayDecide(waiting)).toBe(true);
  });

  it('the partner in a pair is asked, and requesters who approve learn that nobody else has reviewed it', () => {
    const policy = buildPolicy('pair');
    const approvers = findApprovers(policy, waiting);
    const message = toJson(slackMessage(approvalMessage(viewRun(waiting), approvers)));
    expect(message).toContain('*Approve deploy of redis?* <@U0MARC0001>');
    expect(message).toContain('keybuzz_confirm');
    expect(findRights(policy, olga, { modules, inventory }).mayDecide(waiting)).toBe(false);
    const form = confirmModal('gomaz-zihos 1', waiting, { isUnreviewed: true, needsCode: false });
    expect(toJson(form)).toContain('Nobody else has reviewed this. Deploy redis anyway?');
  });

  it('the log says when there was no second reviewer', () => {
    const approved = stateAfter([
      ...asked,
      { type: 'approval.given', approval: '1', person: OLGA, via: 'slack', interaction: 't2' },
    ]);
    expect(plainText(approvedBy(approved))).toBe('Confirmed by Olga, no second reviewer');
  });

  it.each([
    ['confirm', 'allowed'],
    ['never', 'refused'],
  ])('today’s policy decides about a run that waits already: with %s it is %s', async (self, decision) => {
    const policy = buildPolicy('pair', self);
    const { engine, slack } = open(undefined, policy);
    engine.run = () => Promise.resolve(waiting);
    engine.nowMs = () => Date.parse(waiting.updatedAt);
    const explained = await slack('U0OLGA0001', `access olga approve ${waiting.runId}`);
    expect(explained).toMatchObject({ explanation: { decision } });
    expect(findApprovers(policy, waiting).isSelfAllowed).toBe(self === 'confirm');
  });

  it.each([
    ['alone', true],
    ['pair', false],
  ] as const)('a break-glass run of somebody who works %s needs no review: %s', async (people, isAlone) => {
    const { engine, slack } = open(undefined, buildPolicy(people));
    await slack('U0OLGA0001', 'deploy redis --break-glass it is night');
    expect(engine.started[0]?.breakGlass).toEqual({ reason: 'it is night', isAlone });
  });
});
