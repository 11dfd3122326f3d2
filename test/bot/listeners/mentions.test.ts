import { describe, expect, it } from '@jest/globals';
import { startSlackSandbox } from '../../../sandbox/slack/index.ts';
import { RedisReplyError } from '../../../src/core/errors.ts';
import { openBot } from '../bench.ts';

describe('a mention', () => {
  it('is recorded by its event id, executed as its author, and answered only to them', async () => {
    const { slack, engine, executed, waitForReply, operator } = await openBot();
    const { message: asked } = await operator.mention('#ops', 'deploy redis');
    await waitForReply('operator', 'What you can ask');
    const [event] = slack.calls('events_api').map(({ params }) => params.payload as { event_id: string });
    expect(executed).toEqual([
      {
        text: 'deploy redis',
        userId: 'U0OPERATOR',
        teamId: 'T0KEYBUZZ',
        channel: 'C0OPS',
        thread: asked.ts,
        interaction: event?.event_id,
      },
    ]);
    expect(engine.recorded).toHaveLength(1);
  });

  it.each([undefined, 'thread_broadcast', 'file_share', 'me_message'])(
    'of subtype %s is answered in its thread',
    async (subtype) => {
      const { executed, waitForReply, operator } = await openBot();
      const talk = operator.say('#ops', 'Redis is slow again');
      await operator.mention('#ops', 'status redis', talk.ts, { change: { subtype } });
      const answer = await waitForReply('operator', 'What you can ask');
      expect(answer.thread_ts).toBe(talk.ts);
      expect(executed[0]).toMatchObject({ text: 'status redis', channel: 'C0OPS', thread: talk.ts });
    },
  );

  it('that Slack delivers again because the ack was late is executed once', async () => {
    const slack = await startSlackSandbox({ ackTimeoutMs: 300 });
    const { engine, executed, operator } = await openBot({ slack });
    const release = engine.holdRecording();
    const mentioned = operator.mention('#ops', 'deploy redis');
    await slack.waitFor(() => slack.calls('events_api').filter(({ kind }) => kind === 'envelope').length === 2);
    release();
    await mentioned;
    await engine.idle();
    expect(executed).toHaveLength(1);
  });

  it('that could not be recorded is not acked, and is executed when it comes again', async () => {
    const { slack, engine, executed, waitForReply, operator } = await openBot({
      slack: await startSlackSandbox({ ackTimeoutMs: 300 }),
    });
    engine.breakRecording('fails');
    const mentioned = operator.mention('#ops', 'deploy redis');
    await waitForReply('operator', "can't reach its database");
    engine.breakRecording('works');
    await mentioned;
    await engine.idle();
    expect(executed.map(({ text }) => text)).toEqual(['deploy redis']);
    expect(slack.calls('events_api').filter(({ kind }) => kind === 'ack')).toHaveLength(1);
  });

  it('that Slack delivers again five minutes after it was written is dropped', async () => {
    const slack = await startSlackSandbox({ ackTimeoutMs: 300, nowMs: () => Date.now() - 5 * 60_000 });
    const { engine, executed, waitForReply, directMessageWith, operator } = await openBot({ slack });
    engine.breakRecording('fails');
    const mentioned = operator.mention('#ops', 'deploy redis');
    await waitForReply('operator', "can't reach its database");
    engine.breakRecording('works');
    await mentioned;
    await directMessageWith('too old to run');
    expect(executed).toEqual([]);
  });

  it('may have formatting and invisible characters around our name', async () => {
    const { engine, executed, operator } = await openBot();
    for (const [text, command] of [
      ['*<@U0KEYBUZZ> status redis*', '*status redis*'],
      ['*<@U0KEYBUZZ>* status', 'status'],
      ['*_<@U0KEYBUZZ>:_ runs*', '*runs*'],
      ['```\n<@U0KEYBUZZ> status\n```', '```status\n```'],
      ['<@U0KEYBUZZ>`alerts`', '`alerts`'],
      ['\u200B<@U0KEYBUZZ>\u00A0status', 'status'],
    ]) {
      await operator.mention('#ops', '', undefined, { change: { text } });
      await engine.idle();
      expect(executed.pop()?.text).toBe(command);
    }
  });

  it('says why Redis refused to record it', async () => {
    const { engine, operator, waitForReply } = await openBot({ slack: await startSlackSandbox({ ackTimeoutMs: 300 }) });
    engine.breakRecording(
      new RedisReplyError("KeyBuzz's Redis is full.", { code: 'KEYBUZZ_REDIS_FULL', fix: 'Raise maxmemory.' }),
    );
    const mentioned = operator.mention('#ops', 'deploy redis');
    await waitForReply('operator', 'Redis is full. Raise maxmemory. Your message is delivered again');
    engine.breakRecording('works');
    await mentioned;
  });

  it('asks for help when nothing follows', async () => {
    const { engine, executed, operator } = await openBot();
    await operator.mention('#ops', '');
    await engine.idle();
    expect(executed.map(({ text }) => text)).toEqual(['help']);
  });

  it.each([
    ['in the middle of a sentence', { text: 'I asked <@U0KEYBUZZ> to deploy redis' }],
    ['in a quote', { text: '&gt; <@U0KEYBUZZ> deploy redis' }],
    ['that is struck out', { text: '~<@U0KEYBUZZ> deploy redis~' }],
    ['in a new topic', { subtype: 'channel_topic', text: 'set the channel topic: <@U0KEYBUZZ> deploy redis' }],
    ['after somebody else was addressed', { text: '<@U0VIEWER> <@U0KEYBUZZ> deploy redis' }],
  ])('%s is no command, and its author learns how to give one', async (_where, change) => {
    const { engine, waitForReply, operator } = await openBot();
    await operator.mention('#ops', 'deploy redis', undefined, { change });
    await waitForReply('operator', 'Start with my name');
    expect(engine.recorded).toEqual([]);
  });

  it.each([
    ['another bot', { bot_id: 'B0OTHER', user: undefined }],
    ['a bot with a user', { bot_id: 'B0OTHER' }],
    ['nobody', { user: undefined }],
    ['an edited message', { edited: { user: 'U0OPERATOR', ts: '1.000001' } }],
    ['a workflow', { subtype: 'bot_message' }],
    ['a changed message', { subtype: 'message_changed' }],
    ['an edited broadcast', { subtype: 'thread_broadcast', edited: { user: 'U0OPERATOR', ts: '1.000001' } }],
    ['a text that is none', { text: { deploy: 'redis' } }],
  ])('of %s does nothing', async (_who, change) => {
    const { slack, engine, operator } = await openBot();
    await operator.mention('#ops', 'deploy redis', undefined, { change });
    await engine.idle();
    expect(engine.recorded).toEqual([]);
    expect(slack.ephemerals('operator')).toEqual([]);
  });

  it("from another workspace in a shared channel is executed with that workspace's id", async () => {
    const { engine, executed, operator } = await openBot();
    await operator.mention('#ops', 'deploy redis', undefined, { change: { user_team: 'T0STRANGERS' } });
    await engine.idle();
    expect(executed[0]?.teamId).toBe('T0STRANGERS');
  });
});
