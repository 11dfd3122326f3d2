import { describe, expect, it } from '@jest/globals';
import { openBot } from '../bench.ts';
import * as runs from '../runs.ts';

const { RUN } = runs;

describe('a bot connected to Slack', () => {
  it('records, acks, executes and answers a command', async () => {
    const { executed, waitForReply, operator } = await openBot();
    const delivery = await operator.command('#ops', '/keybuzz', 'deploy redis');
    await waitForReply('operator', 'What you can ask');
    expect(executed.map(({ text, interaction }) => [text, interaction])).toEqual([
      ['deploy redis', delivery.triggerId],
    ]);
  });

  it('executes a command, click, mention or form once when its envelope comes twice', async () => {
    const { slack, engine, executed, messageWith, operator } = await openBot();
    engine.append(RUN, ...runs.WAITING);
    const root = await messageWith('keybuzz_approve');
    const approver = slack.person('approver');
    const duplicate = true;
    await operator.command('#ops', '/keybuzz', 'deploy redis', { duplicate });
    await approver.click(root, 'keybuzz_approve', { duplicate });
    await operator.mention('#ops', 'runs', undefined, { duplicate });
    const other = slack.person('approver2');
    const { view } = await other.openModal(root, 'keybuzz_reject', { duplicate });
    await other.submitView(view, { reason: 'not now' }, { duplicate });
    await slack.waitFor(() => slack.modals('approver2').length === 0);
    await engine.idle();
    const texts = executed.map(({ text }) => text).sort();
    expect(texts).toEqual([`approve ${RUN} ${RUN}-2`, 'deploy redis', `reject ${RUN} not now`, 'runs']);
    // The second copy finds its form already open and reports nothing.
    expect(JSON.stringify(slack.ephemerals('approver2'))).not.toContain("didn't open");
  });

  it('asks for the reason of a rejection, refuses a blank one, and records it', async () => {
    const { engine, slack, executed, messageWith } = await openBot();
    engine.append(RUN, ...runs.WAITING);
    const approver = slack.person('approver');
    const { view } = await approver.openModal(await messageWith('keybuzz_reject'), 'keybuzz_reject');
    expect((await approver.submitView(view, { reason: ' ' })).errors).toHaveProperty('reason');
    await approver.submitView(view, { reason: 'not now' });
    await engine.idle();
    expect(executed.map(({ text }) => text)).toEqual([`reject ${RUN} not now`]);
  });
});
