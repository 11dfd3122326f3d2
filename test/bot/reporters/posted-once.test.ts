import { describe, expect, it } from '@jest/globals';
import { changeDelivery } from '../../helpers/slack/delivery.ts';
import { readable, findRootMessages } from '../../helpers/slack/messages.ts';
import { openBench } from '../report-bench.ts';
import * as runs from '../runs.ts';

const { RUN } = runs;

/** The state that a bot leaves behind if it is killed while it posts the run's message. */
const begunAt = (sinceMs: number) => ({
  posts: { root: { status: 'pending', sinceMs, isCallOver: false, attempts: 1 } as const },
});

describe('a bot, whatever happens while it posts,', () => {
  it('posts one run message when the answer to it was lost', async () => {
    const { slack, engine, settle } = await openBench();
    slack.fault({ method: 'chat.postMessage', kind: 'reset-after-store' });
    engine.append(RUN, ...runs.WAITING);
    expect(await settle()).toBeGreaterThan(0);
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
  });

  it("posts one run message when it is killed during the call and can't store the outcome", async () => {
    const { slack, engine, report, settle } = await openBench();
    engine.append(RUN, ...runs.WAITING);
    const { messageRefs } = engine;
    engine.messageRefs = {
      ...messageRefs,
      save: (runId, state) =>
        slack.calls('chat.postMessage').length > 0
          ? Promise.reject(new Error('killed'))
          : messageRefs.save(runId, state),
    };
    await expect(report(RUN)).rejects.toThrow('killed');
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
    engine.messageRefs = messageRefs;
    await settle();
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
  });

  it.each([
    ['the run message', 0],
    ['the replies', 1],
  ])('posts %s once when it was paused while another bot posted', async (_, posted) => {
    const { slack, engine, report, settle, thread } = await openBench();
    engine.append(RUN, ...runs.SUCCEEDED.slice(0, posted));
    if (posted > 0) await settle();
    const { messageRefs } = engine;
    const old = await messageRefs.load(RUN);
    engine.append(RUN, ...runs.SUCCEEDED.slice(posted));
    await settle();
    const replies = thread().length;
    engine.messageRefs = { ...messageRefs, load: () => Promise.resolve(old) };
    await expect(report(RUN)).rejects.toMatchObject({ code: 'KEYBUZZ_POST_TAKEN_OVER' });
    engine.messageRefs = messageRefs;
    await settle();
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
    expect(replies).toBeGreaterThan(0);
    expect(thread()).toHaveLength(replies);
  });

  it("waits for a post that a killed bot began: its call's timeout, and time for Slack to show it", async () => {
    const { slack, engine, settle, clock } = await openBench();
    engine.append(RUN, ...runs.WAITING);
    await changeDelivery(engine.messageRefs, RUN, begunAt(clock.nowMs()));
    await settle();
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
    expect(clock.sleptMs.reduce((sum, ms) => sum + ms, 0)).toBeGreaterThanOrEqual(18_000);
  });

  it('does not wait for a post that a killed bot began before the clock was set back', async () => {
    const { slack, engine, settle, clock } = await openBench();
    const startMs = clock.nowMs();
    engine.append(RUN, ...runs.WAITING);
    await changeDelivery(engine.messageRefs, RUN, begunAt(startMs + 600_000));
    await settle();
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
    expect(clock.nowMs() - startMs).toBeLessThan(18_000);
  });

  it('corrects an outdated edit that it sent after a pause, during which another bot showed the end', async () => {
    const { engine, settle, root, thread } = await openBench();
    engine.append(RUN, ...runs.WAITING);
    await settle();
    engine.append(RUN, runs.approved);
    const { messageRefs } = engine;
    engine.messageRefs = {
      ...messageRefs,
      // The first write announces the edit. The bot is paused between that write and its call to Slack.
      async save(runId, state) {
        Object.assign(engine.messageRefs, messageRefs);
        await messageRefs.save(runId, state);
        engine.append(RUN, ...runs.SUCCEEDED.slice(runs.WAITING.length + 1));
        await settle();
        return true;
      },
    };
    await settle();
    expect(readable(root())).toContain('Deployed redis');
    expect(thread()).toHaveLength(3);
  });

  it('posts one run message when the answer to it was lost and the thread of the command is gone', async () => {
    const { slack, engine, settle } = await openBench();
    slack.fault({ method: 'chat.postMessage', kind: 'reset-after-store' });
    const origin = { via: 'slack', channel: 'C0OPS', thread: '1767225000.000001' } as const;
    engine.append(RUN, ...runs.STATUS.map((body) => (body.type === 'run.requested' ? { ...body, origin } : body)));
    await settle();
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
  });

  it('posts each reply once when the answers to all of them are lost', async () => {
    const { slack, engine, settle, replies } = await openBench();
    engine.append(RUN, runs.deployRequested());
    await settle();
    slack.fault({ method: 'chat.postMessage', kind: 'reset-after-store', times: 5 });
    engine.append(RUN, ...runs.SUCCEEDED.slice(1));
    await settle();
    expect(await replies()).toEqual(['plan-3', `approval-${RUN}-2`, 'result']);
  });

  it('posts again when the connection broke before Slack had the message', async () => {
    const { slack, engine, settle, clock } = await openBench();
    slack.fault({ method: 'chat.postMessage', kind: 'reset' });
    engine.append(RUN, ...runs.WAITING);
    await settle();
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
    expect(clock.sleptMs.reduce((sum, ms) => sum + ms, 0)).toBeGreaterThanOrEqual(3000);
  });

  it('replaces a deleted message once when it was paused while another bot replaced it', async () => {
    const { slack, engine, report, settle, root } = await openBench();
    engine.append(RUN, ...runs.WAITING);
    await settle();
    const { messageRefs } = engine;
    const old = await messageRefs.load(RUN);
    const first = root();
    if (first !== undefined) slack.admin.deleteMessage(first);
    engine.append(RUN, ...runs.SUCCEEDED.slice(3));
    await settle();
    engine.messageRefs = { ...messageRefs, load: () => Promise.resolve(old) };
    await expect(report(RUN)).rejects.toMatchObject({ code: 'KEYBUZZ_POST_TAKEN_OVER' });
    engine.messageRefs = messageRefs;
    await settle();
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
    expect(readable(root())).toContain('Deployed redis');
  });
});
