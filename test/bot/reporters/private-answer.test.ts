import { describe, expect, it } from '@jest/globals';
import { readable } from '../../helpers/slack/messages.ts';
import { openBench } from '../report-bench.ts';
import * as runs from '../runs.ts';

const { RUN } = runs;

/** A `status` run that has ended. Only the operator, who typed it in #ops, may see its answer. */
async function openAnswered() {
  const bench = await openBench();
  const origin = { via: 'slack', channel: 'C0OPS', isPrivate: true } as const;
  const person = { ...runs.OLGA, slack: 'U0OPERATOR' };
  const events = runs.STATUS.map((body) => (body.type === 'run.requested' ? { ...body, origin, person } : body));
  bench.engine.append(RUN, ...events);
  return bench;
}

describe('the answer to a read', () => {
  it('is shown once, and only to the person who asked', async () => {
    const { slack, report } = await openAnswered();
    await report(RUN);
    await report(RUN);
    expect(slack.ephemerals('operator').map(readable)).toEqual([expect.stringContaining('Redis is healthy')]);
    expect(slack.calls('chat.postMessage')).toEqual([]);
  });

  it('arrives as text if Slack rejects its blocks', async () => {
    const { slack, report } = await openAnswered();
    for (const method of ['chat.postEphemeral', 'chat.postMessage']) {
      slack.fault({ method, kind: 'error', error: 'invalid_blocks' });
    }
    await report(RUN);
    const [answer] = slack.ephemerals('operator');
    expect(answer?.text).toContain('Redis is healthy');
    expect(answer?.blocks).toMatchObject([{ type: 'section', text: { text: answer?.text } }]);
  });

  it('is a direct message where the bot is not in the channel, as text if Slack rejects its blocks', async () => {
    const { slack, report } = await openAnswered();
    slack.fault({ method: 'chat.postEphemeral', kind: 'error', error: 'not_in_channel' });
    slack.fault({ method: 'chat.postMessage', kind: 'error', error: 'invalid_blocks' });
    await report(RUN);
    const direct = slack.channels().flatMap(({ id, is_im }) => (is_im ? slack.messages(id) : []));
    expect(direct.map(readable)).toEqual([expect.stringContaining('Redis is healthy')]);
    expect(slack.messages('#ops')).toEqual([]);
  });

  it('counts as refused if Slack refuses it in the channel and as a direct message', async () => {
    const { slack, report } = await openAnswered();
    slack.fault({ method: 'chat.postEphemeral', kind: 'error', error: 'not_in_channel' });
    slack.fault({ method: 'chat.postMessage', kind: 'error', error: 'messages_tab_disabled' });
    await expect(report(RUN)).rejects.toMatchObject({ name: 'RefusedError', code: 'KEYBUZZ_REPORT_REFUSED' });
  });
});
