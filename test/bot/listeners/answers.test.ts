import { describe, expect, it } from '@jest/globals';
import type { Execute } from '../../../src/commands/index.ts';
import { openBot } from '../bench.ts';
import { createFakeEngine } from '../fake-engine.ts';
import * as runs from '../runs.ts';

describe('an answer by another bot than the one that received the command', () => {
  it('is shown only to the person in the channel', async () => {
    const { slack, waitForReply, operator } = await openBot();
    slack.fault({ method: 'response_url', kind: 'reset' });
    await operator.command('#ops', '/keybuzz', 'help');
    await waitForReply('operator', 'What you can ask');
    expect(slack.calls('chat.postMessage')).toHaveLength(0);
  });

  it('is a direct message where the bot is not in the channel', async () => {
    const { slack, operator } = await openBot();
    slack.admin.removeBot('#ops');
    slack.fault({ method: 'response_url', kind: 'reset' });
    slack.fault({ method: 'chat.postEphemeral', kind: 'error', error: 'not_in_channel' });
    await operator.command('#ops', '/keybuzz', 'help');
    const direct = () => slack.channels().find(({ is_im: isDirect }) => isDirect);
    const answer = await slack.waitFor(() => {
      const channel = direct();
      return channel === undefined ? undefined : slack.messages(channel.id)[0];
    });
    expect(JSON.stringify(answer.blocks)).toContain('What you can ask');
    expect(direct()?.members).toContain('U0OPERATOR');
    expect(slack.messages('#ops')).toEqual([]);
  });
});

describe('a decision about a run', () => {
  /** `runs` shows the run, which is reported in #ops; everything else cancels it. */
  async function open() {
    const engine = createFakeEngine();
    engine.append(runs.RUN, runs.deployRequested());
    const execute: Execute = async (text) => {
      const state = await engine.run(runs.RUN);
      return text === 'runs' ? { kind: 'run', state, events: [] } : { kind: 'decided', decision: 'cancelled', state };
    };
    return openBot({ engine, execute });
  }

  it('is answered only where people do not see the run', async () => {
    const { slack, engine, waitForReply, operator } = await open();
    await operator.command('#ops', '/keybuzz', 'cancel');
    await engine.idle();
    expect(slack.ephemerals('operator')).toEqual([]);
    await operator.command('#ops-alerts', '/keybuzz', 'cancel');
    await waitForReply('operator', 'Cancelled deploy redis');
  });

  it('can be made with the button of a private answer in any channel', async () => {
    const { executed, waitForReply, operator } = await open();
    await operator.command('#ops-alerts', '/keybuzz', 'runs');
    await operator.click(await waitForReply('operator', 'keybuzz_cancel'), 'keybuzz_cancel');
    await waitForReply('operator', 'Cancelled deploy redis');
    expect(executed.at(-1)?.text).toBe(`cancel ${runs.RUN}`);
  });
});
