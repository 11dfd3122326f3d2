import { describe, expect, it } from '@jest/globals';
import { startSlackSandbox } from '../../../sandbox/slack/index.ts';
import { systemClock, type Clock } from '../../../src/core/clock.ts';
import { openBot } from '../bench.ts';
import { impatientClock } from '../virtual-clock.ts';

/** Shortens long waits, but not the deadlines of connections, acks and writes. */
const hasty: Clock = { ...systemClock, sleep: (ms, signal) => systemClock.sleep(ms >= 30_000 ? 20 : ms, signal) };

describe('two connections to Slack', () => {
  it('are opened and reported as healthy', async () => {
    const { slack, connection } = await openBot();
    expect(slack.connections()).toBe(2);
    expect(connection.health()).toMatchObject({ isOpen: true, connections: 2, wanted: 2, problem: '' });
  });

  it('lose no command when one is refreshed in the middle of it', async () => {
    const { slack, engine, executed, waitForReply, operator } = await openBot();
    // The same for either: the first command comes over one, the second over the other.
    for (const which of [0, 1]) {
      const release = engine.holdRecording();
      const typed = operator.command('#ops', '/keybuzz', `runs run-${which}`);
      slack.refresh({ which: 0 });
      slack.refresh({ which: 0 });
      release();
      await typed;
      await waitForReply('operator', 'What you can ask');
      await slack.waitFor(() => slack.connections() === 2);
    }
    await engine.idle();
    expect(executed.map(({ text }) => text)).toEqual(['runs run-0', 'runs run-1']);
  });

  it('serve the next command while one of them is away', async () => {
    const { slack, operator, executed, engine } = await openBot();
    slack.refresh({ which: 0 });
    await operator.command('#ops', '/keybuzz', 'help');
    await engine.idle();
    expect(executed).toHaveLength(1);
  });

  it('come back independently after Slack closed them, and log the problem', async () => {
    const { slack, connection, operator } = await openBot();
    const seen: number[] = [];
    slack.on('connections', (open) => seen.push(open));
    slack.cutConnections();
    await slack.waitFor(() => seen.includes(0) && slack.connections() === 2);
    // Each has read Slack's greeting when it carries a command.
    for (let n = 0; n < 2; n += 1) await operator.command('#ops', '/keybuzz', 'help');
    expect(connection.health()).toMatchObject({ isOpen: true, connections: 2, problem: '' });
    expect(connection.log()).toContain('a connection to Slack ends');
  });

  it('are replaced again and again, even both at once', async () => {
    let hoursMs = 0;
    const { slack, operator, executed, engine } = await openBot({
      clock: { ...systemClock, nowMs: () => Date.now() + hoursMs },
    });
    for (let n = 1; n <= 12; n += 1) {
      hoursMs = n * 3_600_000;
      slack.refresh();
      await slack.waitFor(() => slack.connections() === 2);
      await operator.command('#ops', '/keybuzz', `runs run-${n}`);
    }
    await engine.idle();
    expect(executed).toHaveLength(12);
  });

  it.each([0, 1])('replace one that Slack never greets, after %i good ones', async (skip) => {
    const slack = await startSlackSandbox();
    slack.fault({ method: 'websocket', kind: 'timeout', skip });
    // Only the attempt that hangs gets a short deadline, which starts once it has its URL.
    let attempts = 0;
    const clock: Clock = {
      ...systemClock,
      async sleep(ms, signal) {
        if (ms === 20_000) attempts += 1;
        const isHanging = ms === 20_000 && attempts === skip + 1;
        if (isHanging) await slack.waitFor(() => slack.calls('apps.connections.open').length > skip);
        await systemClock.sleep(isHanging ? 1000 : ms, signal);
      },
    };
    const { connection } = await openBot({ slack, clock });
    expect(connection.log()).toContain('no hello within 20 s');
    await slack.waitFor(() => slack.connections() === 2);
  });

  it('survive when Slack refuses to reopen one of them', async () => {
    const { slack, connection, operator } = await openBot({ clock: hasty });
    const heal = slack.fault({
      method: 'apps.connections.open',
      kind: 'error',
      error: 'invalid_auth',
      times: Infinity,
    });
    slack.refresh({ which: 0 });
    await slack.waitFor(() =>
      slack.calls('apps.connections.open').some(({ answer }) => answer.includes('invalid_auth')),
    );
    expect(connection.health()).toMatchObject({ isOpen: true, connections: 1 });
    await operator.command('#ops', '/keybuzz', 'help');
    heal();
    await slack.waitFor(() => slack.connections() === 2, 20_000);
  }, 30_000);
});

describe('stopping the bot', () => {
  it('sends pending acks before it closes both connections', async () => {
    const { slack, engine, operator, close } = await openBot();
    const release = engine.holdRecording();
    const typed = operator.command('#ops', '/keybuzz', 'help');
    await engine.nextWrite();
    const closed = close();
    release();
    expect((await typed).acks).toHaveLength(1);
    await closed;
    expect(slack.connections()).toBe(0);
  });

  it('leaves no connection open that was just being opened', async () => {
    const { slack, close } = await openBot();
    slack.refresh();
    await close();
    await slack.waitFor(() => slack.connections() === 0);
    const opened = slack.calls('hello').length;
    await slack.waitFor(() => slack.calls('hello').length >= opened);
    expect(slack.connections()).toBe(0);
  });
});

describe('too many connections', () => {
  it('leave a bot ready with one of two, which says so and opens the second when it can', async () => {
    const slack = await startSlackSandbox();
    slack.fault({ method: 'websocket', kind: 'too_many_websockets', skip: 1, times: 3 });
    const { connection, operator } = await openBot({ slack, clock: hasty });
    expect(connection.health()).toMatchObject({ isOpen: true, connections: 1, wanted: 2 });
    expect(connection.health()?.problem).toContain('the limit is 10');
    await operator.command('#ops', '/keybuzz', 'help');
    await slack.waitFor(() => slack.connections() === 2);
    const refusals = connection.log().match(/KEYBUZZ_SLACK_CONNECTIONS/g) ?? [];
    expect(refusals.length).toBeGreaterThanOrEqual(3);
  });

  it('delay the start of a bot, which names the cause and the fix', async () => {
    const slack = await startSlackSandbox();
    slack.fault({ method: 'websocket', kind: 'too_many_websockets', times: 10 });
    const { connection } = await openBot({ slack, clock: impatientClock });
    expect(connection.log()).toMatch(/the limit is 10.*Stop bots/);
    expect(slack.connections()).toBe(2);
  });

  it('cause a warning when nearly ten are open', async () => {
    const slack = await startSlackSandbox();
    const other = await openBot({ slack });
    for (let n = 0; n < 3; n += 1) await openBot({ slack });
    expect(other.connection.log()).not.toContain('nearly all');
    const last = await openBot({ slack });
    expect(slack.connections()).toBe(10);
    expect(last.connection.log()).toContain('nearly all of the 10 connections');
  });
});
