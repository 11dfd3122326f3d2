import { describe, expect, it } from '@jest/globals';
import { readable, findRootMessages } from '../../helpers/slack/messages.ts';
import { openBench } from '../report-bench.ts';
import * as runs from '../runs.ts';

const { RUN } = runs;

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
      save: (runId, fields) =>
        slack.calls('chat.postMessage').length > 0
          ? Promise.reject(new Error('killed'))
          : messageRefs.save(runId, fields),
    };
    await expect(report(RUN)).rejects.toThrow('killed');
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
    engine.messageRefs = messageRefs;
    await settle();
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
  });

  it.each([
    ['the run message', 0],
    ['the notes', 1],
  ])('posts %s once when it was paused while another bot posted', async (_, posted) => {
    const { slack, engine, report, settle, thread } = await openBench();
    engine.append(RUN, ...runs.SUCCEEDED.slice(0, posted));
    if (posted > 0) await settle();
    const { messageRefs } = engine;
    const old = await messageRefs.load(RUN);
    engine.append(RUN, ...runs.SUCCEEDED.slice(posted));
    await settle();
    const notes = thread().length;
    engine.messageRefs = { ...messageRefs, load: () => Promise.resolve(old) };
    await expect(report(RUN)).rejects.toMatchObject({ code: 'KEYBUZZ_POST_TAKEN_OVER' });
    engine.messageRefs = messageRefs;
    await settle();
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
    expect(notes).toBeGreaterThan(0);
    expect(thread()).toHaveLength(notes);
  });

  it("waits for a post that a killed bot began: its call's timeout, and time for Slack to show it", async () => {
    const { slack, engine, settle, clock } = await openBench();
    engine.append(RUN, ...runs.WAITING);
    await engine.messageRefs.save(RUN, { root: `posting:${clock.nowMs()}` });
    await settle();
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
    expect(clock.sleptMs.reduce((sum, ms) => sum + ms, 0)).toBeGreaterThanOrEqual(18_000);
  });

  it('posts each note once when the answers to all of them are lost', async () => {
    const { slack, engine, settle, notes } = await openBench();
    engine.append(RUN, runs.deployRequested());
    await settle();
    slack.fault({ method: 'chat.postMessage', kind: 'reset-after-store', times: 5 });
    engine.append(RUN, ...runs.SUCCEEDED.slice(1));
    await settle();
    expect(await notes()).toEqual(['plan-3', `approval-${RUN}-2`, 'result']);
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
