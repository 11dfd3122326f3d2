import { describe, expect, it } from '@jest/globals';
import { startSlackSandbox } from '../../../sandbox/slack/index.ts';
import type { Execute } from '../../../src/commands/index.ts';
import type { ExecuteRemotely } from '../../../src/commands/remote.ts';
import { DAY_MS, systemClock } from '../../../src/core/clock.ts';
import { RedisReplyError, RefusedError } from '../../../src/core/errors.ts';
import { readable } from '../../helpers/slack/messages.ts';
import { openBot } from '../bench.ts';
import { createFakeEngine } from '../fake-engine.ts';
import * as runs from '../runs.ts';

const { RUN } = runs;

describe('a slash command', () => {
  it('is recorded once, acked, executed, and answered only to the person', async () => {
    const { slack, engine, executed, waitForReply, operator } = await openBot();
    const delivery = await operator.command('#ops', '/keybuzz', 'deploy redis');
    expect(delivery.shown).toBeUndefined();
    await waitForReply('operator', 'What you can ask');
    expect(engine.recorded.map(({ key }) => key)).toEqual([delivery.triggerId]);
    expect(executed).toEqual([
      {
        text: 'deploy redis',
        userId: 'U0OPERATOR',
        teamId: 'T0KEYBUZZ',
        channel: 'C0OPS',
        interaction: delivery.triggerId,
      },
    ]);
    expect(slack.messages('#ops')).toHaveLength(0);
  });

  it('is executed once when its envelope comes twice', async () => {
    const { engine, executed, waitForReply, operator } = await openBot();
    const delivery = await operator.command('#ops', '/keybuzz', 'deploy redis', { duplicate: true });
    expect(delivery.acks).toHaveLength(2);
    await waitForReply('operator', 'What you can ask');
    await engine.idle();
    expect(executed).toHaveLength(1);
  });

  it('asks for help when it is empty', async () => {
    const { engine, executed, operator } = await openBot();
    await operator.command('#ops', '/keybuzz', '  ');
    await engine.idle();
    expect(executed[0]?.text).toBe('help');
  });

  it('fails with a message when it could not be recorded', async () => {
    const { engine, executed, operator } = await openBot();
    engine.breakRecording('fails');
    const { payload } = await operator.command('#ops', '/keybuzz', 'deploy redis');
    expect(payload.text).toContain('Nothing was done');
    expect(executed).toEqual([]);
  });

  it('says why Redis refused to record it', async () => {
    const { engine, operator } = await openBot();
    engine.breakRecording(
      new RedisReplyError("KeyBuzz's Redis is full.", { code: 'KEYBUZZ_REDIS_FULL', fix: 'Raise maxmemory.' }),
    );
    const { payload } = await operator.command('#ops', '/keybuzz', 'deploy redis');
    expect(payload.text).toBe(":x: KeyBuzz's Redis is full. Raise maxmemory.");
  });

  it('reports an unknown outcome about a second after Redis stopped responding', async () => {
    const { engine, operator } = await openBot();
    engine.breakRecording('hangs');
    const { payload, latencyMs } = await operator.command('#ops', '/keybuzz', 'deploy redis');
    expect(payload.text).toContain('Not sure this was saved');
    expect(latencyMs).toBeLessThan(2000);
  });

  it('shows a refusal with what to do', async () => {
    const execute: Execute = () =>
      Promise.reject(new RefusedError("You can't deploy <redis>.", { code: 'KEYBUZZ_NOT_ALLOWED', fix: 'Ask Anne.' }));
    const { waitForReply, operator } = await openBot({ execute });
    await operator.command('#ops', '/keybuzz', 'deploy redis');
    const answer = JSON.stringify((await waitForReply('operator', 'Ask Anne.')).blocks);
    expect(answer).toContain("You can't deploy &lt;redis&gt;");
  });

  it('is logged without its one-time code if it crashes, however that was typed', async () => {
    const { connection, engine, operator } = await openBot({ execute: () => Promise.reject(new Error('a defect')) });
    await operator.command('#ops', '/keybuzz', `approve ${RUN} —Code 123456`);
    await engine.idle();
    expect(connection.log()).toContain(`"command":"approve ${RUN}"`);
  });

  it('is answered by an ephemeral message when its response_url does not work', async () => {
    const { slack, waitForReply, operator } = await openBot();
    slack.fault({ method: 'response_url', kind: 'reset' });
    await operator.command('#ops', '/keybuzz', 'help');
    await waitForReply('operator', 'What you can ask');
    expect(slack.calls('chat.postEphemeral')).toHaveLength(1);
  });

  it('is executed and answered by another bot when the first one died after recording it', async () => {
    const engine = createFakeEngine();
    const who = { userId: 'U0OPERATOR', teamId: 'T0KEYBUZZ', channel: 'C0OPS' };
    await engine.persistInteraction({
      key: 'trigger-of-the-dead',
      ...who,
      text: 'deploy redis',
      typedAtMs: Date.now(),
    });
    const { executed, waitForReply } = await openBot({ engine });
    await waitForReply('operator', 'What you can ask');
    expect(executed.map(({ interaction }) => interaction)).toEqual(['trigger-of-the-dead']);
  });

  it.each([
    ['three days ago', { typedAtMs: Date.now() - 3 * DAY_MS }],
    ['before the clock was set back', { typedAtMs: Date.now() + DAY_MS }],
    ['into a bot that stored no time', {}],
  ])('is dropped, and its author is told, if it was typed %s', async (_, typed) => {
    const engine = createFakeEngine();
    const who = { userId: 'U0OPERATOR', teamId: 'T0KEYBUZZ', channel: 'C0OPS' };
    const text = 'restart install-01 exporter --break-glass it hangs --code 123456';
    await engine.persistInteraction({ key: 'forgotten', ...who, text, ...typed });
    const { executed, directMessageWith } = await openBot({ engine });
    const told = readable(await directMessageWith('too old to run'));
    expect(told).toContain('restart install-01 exporter --break-glass it hangs');
    expect(told).not.toContain('123456');
    expect(executed).toEqual([]);
  });

  it('waits for a worker only for the rest of its two minutes when another bot takes it over', async () => {
    const engine = createFakeEngine();
    const who = { userId: 'U0OPERATOR', teamId: 'T0KEYBUZZ', channel: 'C0OPS' };
    await engine.persistInteraction({ key: 'taken-over', ...who, text: 'deploy redis', typedAtMs: 0 });
    let nowMs = 110_000;
    const expiries: boolean[] = [];
    const execute: ExecuteRemotely = (_text, _caller, waiting) => {
      expiries.push(waiting.isExpired());
      nowMs += 11_000;
      expiries.push(waiting.isExpired());
      return Promise.reject(new RefusedError('No.', { code: 'KEYBUZZ_NOT_ALLOWED', fix: '' }));
    };
    await openBot({ engine, execute, clock: { ...systemClock, nowMs: () => nowMs } });
    await engine.idle();
    expect(expiries).toEqual([false, true]);
  });

  it('is not executed if it waited in the socket while the bot was frozen', async () => {
    const slack = await startSlackSandbox({ ackTimeoutMs: 300 });
    const { engine, executed, operator } = await openBot({ slack });
    const readClock = performance.now.bind(performance);
    // To the process, a freeze is an hour in which no timer has fired.
    performance.now = () => readClock() + 3_600_000;
    try {
      await expect(operator.command('#ops', '/keybuzz', 'deploy redis')).rejects.toMatchObject({ code: 'no_ack' });
    } finally {
      performance.now = readClock;
    }
    await engine.idle();
    expect(executed).toEqual([]);
  });

  it('is acked well within a second', async () => {
    const { latencies, operator } = await openBot();
    for (let index = 0; index < 20; index += 1) await operator.command('#ops', '/keybuzz', 'help');
    latencies.sort((a, b) => a - b);
    expect(latencies).toHaveLength(20);
    expect(latencies[18]).toBeLessThan(1000);
  });
});

describe('the buttons', () => {
  it('execute each click once, even two in the same tick', async () => {
    const { engine, executed, messageWith, slack } = await openBot();
    engine.append(RUN, ...runs.WAITING);
    const root = await messageWith('keybuzz_approve');
    const approver = slack.person('approver');
    const clicks = [
      approver.click(root, 'keybuzz_approve'),
      approver.click(root, 'keybuzz_approve', { duplicate: true }),
    ];
    await Promise.all(clicks);
    await engine.idle();
    expect(executed.map(({ text }) => text)).toEqual(Array(2).fill(`approve ${RUN} ${RUN}-2`));
    expect(new Set(executed.map(({ interaction }) => interaction)).size).toBe(2);
    expect(engine.recorded).toHaveLength(2);
  });

  it('of an outdated request name that request, not the new one', async () => {
    const { engine, executed, messageWith, slack, waitForReply } = await openBot();
    engine.append(RUN, ...runs.WAITING);
    const old = await messageWith('keybuzz_approve');
    engine.append(RUN, { type: 'approval.voided', approval: `${RUN}-2`, reason: 'something else' });
    engine.append(RUN, runs.previewed, { ...runs.approvalRequested, approval: `${RUN}-5` } as never);
    await messageWith(`${RUN}-5`);
    await slack.person('approver').click(old, 'keybuzz_approve', { stale: true });
    await waitForReply('approver', 'What you can ask');
    expect(executed).toMatchObject([{ text: `approve ${RUN} ${RUN}-2` }]);
  });

  it('tell the person when a click could not be recorded', async () => {
    const { engine, messageWith, slack, waitForReply } = await openBot();
    engine.append(RUN, runs.deployRequested());
    const root = await messageWith('keybuzz_cancel');
    engine.breakRecording('fails');
    await slack.person('approver').click(root, 'keybuzz_cancel');
    await waitForReply('approver', 'Nothing was done');
  });

  it('show the checks that the answer is about, also without monitoring', async () => {
    const { engine, messageWith, operator } = await openBot();
    const failed = { check: 'replica-lag', answer: 'fail', value: '12 s', text: 'redis-03 is 12 s behind' };
    engine.append(
      RUN,
      ...runs.STATUS.map((body) =>
        body.type === 'checks.answered' ? ({ ...body, results: [failed] } as never) : body,
      ),
    );
    const { view } = await operator.openModal(await messageWith('keybuzz_checks'), 'keybuzz_checks');
    expect(JSON.stringify(view.blocks)).toContain('redis-03 is 12 s behind');
  });

  it.each([
    ['keybuzz_cancel', 'cancel', [runs.deployRequested()]],
    ['keybuzz_resume', 'resume', runs.PAUSED],
    ['keybuzz_abandon', 'abandon', runs.PAUSED],
    ['keybuzz_logs', 'logs', runs.PAUSED],
  ])('%s is the same as typing %s', async (action, verb, events) => {
    const { engine, executed, messageWith, operator } = await openBot();
    engine.append(RUN, ...events);
    await operator.click(await messageWith(action), action);
    await engine.idle();
    expect(executed.map(({ text }) => text)).toEqual([`${verb} ${RUN}`]);
  });
});

describe('reject', () => {
  async function openForm() {
    const bench = await openBot();
    bench.engine.append(RUN, ...runs.WAITING);
    const root = await bench.messageWith('keybuzz_reject');
    const approver = bench.slack.person('approver');
    const { view } = await approver.openModal(root, 'keybuzz_reject');
    return { ...bench, approver, view };
  }

  it('asks for a reason before anything is recorded', async () => {
    const { engine, view } = await openForm();
    expect(view.private_metadata).toBe(RUN);
    expect(engine.recorded).toEqual([]);
  });

  it('refuses a blank reason in the form', async () => {
    const { engine, approver, view } = await openForm();
    const { payload } = await approver.submitView(view, { reason: '   ' });
    expect(payload).toMatchObject({ response_action: 'errors' });
    expect(engine.recorded).toEqual([]);
  });

  it('is recorded by view and hash, once, and answered where the click was', async () => {
    const { engine, approver, view, executed, waitForReply } = await openForm();
    await approver.submitView(view, { reason: 'wait for\nthe backup' }, { duplicate: true });
    await waitForReply('approver', 'What you can ask');
    await engine.idle();
    expect(engine.recorded.map(({ key }) => key)).toEqual([`${view.id}:${view.hash}`]);
    expect(executed.map(({ text, channel }) => [text, channel])).toEqual([
      [`reject ${RUN} wait for the backup`, 'C0OPS'],
    ]);
  });

  it('says in the form that it was not recorded', async () => {
    const { engine, approver, view } = await openForm();
    engine.breakRecording('fails');
    const { payload } = await approver.submitView(view, { reason: 'no' });
    expect(JSON.stringify(payload)).toContain('Nothing was done');
  });

  it('says what to type when the form does not open', async () => {
    const { engine, messageWith, slack, waitForReply } = await openBot();
    engine.append(RUN, ...runs.WAITING);
    const root = await messageWith('keybuzz_reject');
    slack.fault({ method: 'views.open', kind: 'error', error: 'expired_trigger_id' });
    await slack.person('approver').click(root, 'keybuzz_reject');
    await waitForReply('approver', `/keybuzz reject ${RUN}`);
  });
});
