import { describe, expect, it } from '@jest/globals';
import { DAY_MS } from '../../../src/core/clock.ts';
import { isCollapsed, readable, findRootMessages } from '../../helpers/slack/messages.ts';
import { openBench } from '../report-bench.ts';
import * as runs from '../runs.ts';

const { RUN } = runs;
const DONE = ['plan-3', `approval-${RUN}-2`, 'result'];

describe('reporter', () => {
  it('posts the plan with its diff, then asks for approval in the thread and in the channel', async () => {
    const { slack, engine, settle, root, thread } = await openBench();
    engine.append(RUN, ...runs.WAITING);
    await settle();
    const [plan, request, ...others] = thread();
    expect(others).toEqual([]);
    expect(readable(plan)).toContain('&lt;!channel&gt; &amp; co');
    expect(readable(request)).toContain('keybuzz_approve');
    expect(slack.messages('#ops')).toEqual([root(), request]);
    expect(readable(root())).not.toContain('keybuzz_approve');
  });

  it('ends with one line in the run message, an answered request and the result, all without buttons', async () => {
    const { engine, settle, root, thread, replies } = await openBench();
    engine.append(RUN, ...runs.WAITING);
    await settle();
    engine.append(RUN, ...runs.SUCCEEDED.slice(runs.WAITING.length));
    await settle();
    expect(await replies()).toEqual(DONE);
    const [, request] = thread();
    for (const message of [root(), request]) expect(isCollapsed(message)).toBe(true);
    expect(readable(request)).toContain('by <@UAPPROVER>');
  });

  it('asks in the channel what to do about a failure, with its reason and fix', async () => {
    const { slack, engine, settle, thread, replies } = await openBench();
    engine.append(RUN, ...runs.PAUSED);
    await settle();
    expect((await replies()).at(-1)).toBe('paused-1');
    const question = thread().at(-1);
    expect(readable(question)).toContain('port 6379 is held by nginx');
    expect(readable(question)).toContain('Stop nginx on redis-02, then resume.');
    expect(readable(question)).toContain('keybuzz_resume');
    expect(slack.messages('#ops')).toContainEqual(question);
  });

  it("combines many events into few edits, within Slack's limits", async () => {
    const { slack, engine, clock, settle, root } = await openBench({ limits: 'slack' });
    engine.append(RUN, ...runs.WAITING, runs.approved, runs.locked, runs.stepStarted('install'));
    engine.append(RUN, ...runs.HOSTS.map(runs.hostStarted));
    await settle();
    const before = slack.calls('chat.update').length;
    for (let done = 1; done <= 9; done += 1) {
      for (const host of runs.HOSTS) engine.append(RUN, runs.hostProgress(host, done));
      await settle();
    }
    const edits = slack.calls('chat.update').slice(before);
    expect(edits.length).toBeLessThanOrEqual(9);
    expect(edits.every((edit) => edit.status === 200)).toBe(true);
    const gaps = edits.slice(1).map((edit, index) => edit.atMs - (edits[index]?.atMs ?? 0));
    expect(Math.min(...gaps)).toBeGreaterThanOrEqual(2000);
    expect(JSON.stringify(root()?.blocks)).toContain('Installing package 9');
    expect(clock.sleptMs.length).toBeGreaterThan(0);
  });

  it('goes back to an earlier state after an edit whose answer was lost', async () => {
    const { slack, engine, report, settle, root } = await openBench();
    engine.append(RUN, ...runs.WAITING, runs.approved, runs.locked, runs.stepStarted('install'));
    engine.append(RUN, runs.hostStarted('redis-01'), runs.hostProgress('redis-01', 1));
    await settle();
    const heal = slack.fault({ method: 'chat.update', kind: 'reset-after-store', times: Infinity });
    engine.append(RUN, runs.hostProgress('redis-01', 2));
    await expect(report(RUN)).rejects.toThrow();
    heal();
    engine.append(RUN, runs.hostProgress('redis-01', 1));
    await settle();
    expect(readable(root())).toContain('Installing package 1');
  });

  it('shows the end of a short run at once, without an edit before it', async () => {
    const { slack, engine, clock, settle, root } = await openBench();
    const [statusRequested, started, ...rest] = runs.STATUS;
    engine.append(RUN, ...(statusRequested === undefined ? [] : [statusRequested]));
    // The run goes on while its message is posted, and ends while the reporter waits.
    slack.on('message', () => engine.append(RUN, ...(started === undefined ? [] : [started])));
    const sleep = clock.sleep.bind(clock);
    const sleptMs: number[] = [];
    clock.sleep = (ms, signal) => {
      sleptMs.push(ms);
      if (sleptMs.length === 3) engine.append(RUN, ...rest);
      return sleep(ms, signal);
    };
    await settle();
    expect(slack.calls('chat.update')).toHaveLength(1);
    expect(isCollapsed(root())).toBe(true);
    expect(sleptMs.reduce((sum, ms) => sum + ms, 0)).toBeLessThan(500);
  });

  it('shows the end of a short run at once, even when a new report started in between', async () => {
    const { slack, engine, clock, settle, root } = await openBench();
    const [asked, ...rest] = runs.STATUS;
    engine.append(RUN, ...(asked === undefined ? [] : [asked]));
    await settle();
    const sleep = clock.sleep.bind(clock);
    clock.sleep = (ms, signal) => {
      engine.append(RUN, ...rest.splice(0));
      return sleep(ms, signal);
    };
    engine.append(RUN, ...rest.splice(0, 1));
    await settle();
    expect(slack.calls('chat.update')).toHaveLength(1);
    expect(isCollapsed(root())).toBe(true);
  });

  it('edits the message of a longer run two seconds after it was posted', async () => {
    const { slack, engine, clock, settle, root } = await openBench();
    engine.append(RUN, runs.statusRequested());
    slack.on('message', () => engine.append(RUN, runs.stepStarted('checks')));
    await settle();
    const [edit] = slack.calls('chat.update');
    expect((edit?.atMs ?? 0) - Number(root()?.ts) * 1000).toBeGreaterThanOrEqual(1990);
    expect(clock.sleptMs.length).toBeGreaterThan(10);
  });

  it('goes on editing after the clock was set back', async () => {
    const { slack, engine, clock, settle } = await openBench();
    engine.append(RUN, runs.statusRequested());
    await settle();
    // The bench's clock is simulated, so this sets it back at once.
    await clock.sleep(-DAY_MS);
    const startMs = clock.nowMs();
    engine.append(RUN, runs.stepStarted('checks'));
    await settle();
    expect(slack.calls('chat.update')).toHaveLength(1);
    expect(clock.nowMs() - startMs).toBeLessThan(5000);
  });

  it('makes no call when nothing has changed', async () => {
    const { slack, engine, settle } = await openBench();
    engine.append(RUN, ...runs.SUCCEEDED);
    await settle();
    const calls = slack.calls().length;
    await settle();
    expect(slack.calls()).toHaveLength(calls);
  });

  it('only waits when it is rate limited', async () => {
    const { slack, engine, settle, clock, root, replies } = await openBench();
    slack.fault({ method: 'chat.postMessage', kind: '429', retryAfterS: 30, times: 2 });
    engine.append(RUN, runs.deployRequested());
    expect(await settle()).toBe(0);
    slack.fault({ method: 'chat.update', kind: '429', retryAfterS: 20 });
    engine.append(RUN, ...runs.SUCCEEDED.slice(1));
    expect(await settle()).toBe(0);
    expect(clock.sleptMs.reduce((sum, ms) => sum + ms, 0)).toBeGreaterThanOrEqual(80_000);
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
    expect(await replies()).toEqual(DONE);
    expect(isCollapsed(root())).toBe(true);
  });

  it('posts a new run message when the old one is gone', async () => {
    const { slack, engine, settle, root, replies } = await openBench();
    engine.append(RUN, ...runs.WAITING);
    await settle();
    slack.fault({ method: 'chat.update', kind: 'error', error: 'message_not_found' });
    engine.append(RUN, ...runs.SUCCEEDED.slice(3));
    await settle();
    expect(findRootMessages(slack, RUN)).toHaveLength(2);
    expect(isCollapsed(root())).toBe(true);
    expect(await replies()).toEqual(DONE);
  });

  it('posts an answered request again when somebody has deleted it', async () => {
    const { slack, engine, settle, thread, replies } = await openBench();
    engine.append(RUN, ...runs.WAITING);
    await settle();
    const [, request] = thread();
    if (request !== undefined) slack.admin.deleteMessage(request);
    engine.append(RUN, ...runs.SUCCEEDED.slice(runs.WAITING.length));
    await settle();
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
    expect(await replies()).toEqual(DONE);
  });

  it('asks again in the ops channel when its own is archived while people decide', async () => {
    const { slack, engine, settle } = await openBench();
    engine.append(RUN, ...runs.WAITING);
    await settle();
    for (const method of ['chat.postMessage', 'chat.update']) {
      slack.fault({ method, kind: 'error', error: 'is_archived', channel: 'C0OPS', times: Infinity });
    }
    engine.append(RUN, { type: 'approval.reminded', approval: `${RUN}-2` });
    await settle();
    const [moved, request, ...others] = slack.messages('#ops-alerts');
    expect(others).toEqual([]);
    expect(readable(request)).toContain('keybuzz_approve');
    expect(slack.thread('#ops-alerts', moved?.ts ?? '')).toHaveLength(4);
  });

  it("moves to the ops channel when it can't post where the run was requested", async () => {
    const { slack, engine, settle } = await openBench();
    slack.fault({ method: 'chat.postMessage', kind: 'error', error: 'not_in_channel' });
    engine.append(RUN, ...runs.WAITING);
    await settle();
    expect(slack.messages('#ops')).toHaveLength(0);
    expect(readable(slack.messages('#ops-alerts')[0])).toContain('<#C0OPS>');
  });

  it('reports terminal runs in the ops channel', async () => {
    const { slack, engine, settle } = await openBench();
    engine.append(RUN, runs.deployRequested('', 'terminal'));
    await settle();
    expect(slack.messages('#ops-alerts')).toHaveLength(1);
  });

  it('shows only the text when Slack rejects the blocks', async () => {
    const { slack, engine, settle, root } = await openBench();
    slack.fault({ method: 'chat.postMessage', kind: 'error', error: 'invalid_blocks' });
    engine.append(RUN, runs.deployRequested());
    await settle();
    expect(root()?.text).toContain('deploy of redis');
  });

  it('shows the result of `status` in the run message alone', async () => {
    const { engine, settle, root, thread } = await openBench();
    engine.append(RUN, ...runs.STATUS);
    await settle();
    expect(readable(root())).toContain('Redis is healthy');
    expect(thread()).toEqual([]);
  });
});
