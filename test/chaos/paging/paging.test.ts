import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { freePort } from '../../../sandbox/redis.ts';
import { describeLong } from '../../long/options.ts';
import { describeOutcome, hasStopped, isOver } from '../../helpers/slack/runs.ts';
import { ALARM, cleanUpClocks, openInstallation, type Installation } from './installation.ts';
import { startNtfy, type Ntfy } from './ntfy.ts';

const NODES = ['redis-01', 'redis-02', 'redis-03'];
const DOWN = 'Redis is down (for ';
const DAY_MS = 86_400_000;

let ntfy: Ntfy;

/** These tests mostly wait, so each has an installation of its own, and they run at the same time. */
function scenario(name: string, play: (keybuzz: Installation) => Promise<void>): void {
  const run = async () => {
    const closers: (() => unknown)[] = [];
    try {
      const keybuzz = await openInstallation(ntfy, (close) => closers.push(close));
      await play(keybuzz);
      expect(keybuzz.real.logs() + keybuzz.real.slack.wire()).not.toContain(keybuzz.topic);
    } finally {
      for (const close of closers.reverse()) await close();
    }
  };
  it.concurrent(name, run, 600_000);
}

/** Waits for three more checks, by a Redis whose clock is this many days ahead. */
async function untilChecked({ real, waitFor }: Installation, days = 0): Promise<void> {
  const times = new Set<string>();
  await waitFor('further checks', async () => {
    for (const { at } of await real.alerts.latestResults()) {
      if (Math.round((Date.parse(at) - Date.now()) / DAY_MS) === days) times.add(at);
    }
    return times.size > 3;
  });
}

describeLong('KeyBuzz with the real ntfy', () => {
  beforeAll(async () => {
    ntfy = await startNtfy();
  });
  afterAll(() => ntfy.stop().finally(cleanUpClocks));

  scenario('pages nobody at rest, after a restart of the bot, or when one of two is killed', async (keybuzz) => {
    await keybuzz.untilHeartbeats(5);
    await keybuzz.bot.end('SIGTERM');
    const restarted = await keybuzz.real.start('bot');
    await keybuzz.real.start('bot');
    await restarted.end('SIGKILL');
    await keybuzz.untilHeartbeats(3);
    expect(await keybuzz.pushed()).toEqual([]);
  });

  scenario('pages nobody for a drill, a lost replica, its lost host, or a silenced outage', async (keybuzz) => {
    const { real } = keybuzz;
    const drill = await real.when(await real.run('operator', 'drill redis'), hasStopped);
    expect(describeOutcome(await real.when(await real.decide('approver', drill, 'approve'), isOver))).toMatch(/^ok/);
    keybuzz.killRedisOn('redis-03');
    await keybuzz.untilPosted('Redis is down on redis-03');
    keybuzz.clocks.redis.shift('+10m');
    await keybuzz.untilHeartbeats(2);
    const reconnect = await keybuzz.fleet.lines.get('redis-03')?.refuse();
    await keybuzz.untilPosted('redis-03 is unreachable');
    keybuzz.clocks.redis.shift('+20m');
    await keybuzz.untilHeartbeats(2);
    await reconnect?.();
    await keybuzz.untilPosted('Resolved after');
    await keybuzz.type('silence redis 1h');
    keybuzz.killRedisOn(...NODES);
    await keybuzz.untilHeartbeats(2);
    expect(await keybuzz.pushed()).toEqual([]);
    await keybuzz.type('unsilence redis');
    await keybuzz.untilPushed(DOWN);
  });

  for (const [name, days, shifted] of [
    ["install-01's clock was a day ahead", 1, ['redis', 'keybuzz']],
    ["install-01's clock was a day behind", -1, ['redis', 'keybuzz']],
    ['the clock of bot and worker was a day ahead', 1, ['keybuzz']],
    ["Redis's clock was a day ahead", 1, ['redis']],
  ] as const) {
    scenario(`monitors, alerts and pages after ${name}`, async (keybuzz) => {
      for (const offset of [days, 0]) {
        for (const clock of shifted) keybuzz.clocks[clock].shift(offset < 0 ? `${offset}d` : `+${offset}d`);
        await untilChecked(keybuzz, shifted[0] === 'redis' ? offset : 0);
        await keybuzz.untilHeartbeats(1);
      }
      expect(await keybuzz.pushed()).toEqual([]);
      keybuzz.killRedisOn(...NODES);
      await Promise.all([keybuzz.untilPosted('Redis is down'), keybuzz.untilPushed(DOWN)]);
    });
  }

  for (const signal of ['SIGKILL', 'SIGSTOP']) {
    scenario(`raises the alarm after ${signal} to the bot`, async ({ bot, untilPushed }) => {
      process.kill(bot.pid, signal);
      await untilPushed(ALARM);
    });
  }

  scenario('posts and pages when the workers are stopped', async ({ worker, untilPosted, untilPushed }) => {
    await worker.end('SIGTERM');
    await untilPosted('Monitoring has stopped');
    await Promise.all([untilPushed(ALARM), untilPushed('Monitoring has stopped')]);
  });

  scenario('posts and raises the alarm when Redis is stopped, and posts when it is back', async (keybuzz) => {
    await keybuzz.real.redis.kill();
    await Promise.all([keybuzz.untilPosted('database is down'), keybuzz.untilPushed(ALARM)]);
    await keybuzz.real.redis.restart();
    await Promise.all([keybuzz.untilPosted('Resolved after'), untilChecked(keybuzz)]);
  });

  scenario("posts and raises the alarm when Redis's disk is full", async ({ disk, untilPosted, untilPushed }) => {
    await expect(writeFile(`${disk}/filler`, Buffer.alloc(2 ** 25))).rejects.toThrow('ENOSPC');
    await Promise.all([untilPosted('database is down'), untilPushed(ALARM)]);
  });

  scenario('posts, pages, freezes changes and keeps checking when Redis is emptied', async (keybuzz) => {
    await keybuzz.redis.flushall();
    await Promise.all([keybuzz.untilPosted('has lost its data'), keybuzz.untilPushed('has lost its data')]);
    await untilChecked(keybuzz);
    expect(await keybuzz.type('deploy redis')).toMatchObject({ code: 4 });
    await keybuzz.type('unfreeze');
    await keybuzz.untilHeartbeats(1);
  });

  scenario('pages while Slack is unreachable, again after five minutes, and not after `ack`', async (keybuzz) => {
    await keybuzz.bot.end('SIGTERM');
    const endOutage = keybuzz.real.slack.outage();
    const starting = keybuzz.real.start('bot');
    starting.catch(() => undefined);
    keybuzz.killRedisOn(...NODES);
    await keybuzz.untilPushed(DOWN);
    keybuzz.clocks.redis.shift('+5m');
    await keybuzz.untilPushed(DOWN, 2);
    expect(await keybuzz.type('ack redis-1')).toMatchObject({ code: 0 });
    keybuzz.clocks.redis.shift('+10m');
    await keybuzz.untilHeartbeats(2);
    expect((await keybuzz.pushed()).filter((text) => text !== ALARM)).toHaveLength(2);
    endOutage();
    await starting;
  });

  scenario("pages when all of a module's hosts are unreachable", async ({ fleet, untilPushed }) => {
    for (const name of NODES) await fleet.lines.get(name)?.refuse();
    await untilPushed('are unreachable');
  });

  scenario('raises the alarm when the page URL responds with 500', async (keybuzz) => {
    const port = await freePort();
    const server = createServer((_, response) => response.writeHead(500).end()).listen(port, '127.0.0.1');
    try {
      await keybuzz.bot.end('SIGTERM');
      await keybuzz.real.start('bot', { KEYBUZZ_PAGE_URL: `http://127.0.0.1:${port}/${keybuzz.topic}` });
      await Promise.all([keybuzz.type('alerts --test'), once(server, 'request'), keybuzz.untilPushed(ALARM)]);
      expect(await keybuzz.real.alerts.pager.warning()).toContain('KEYBUZZ_PAGE_URL failed (HTTP 500)');
    } finally {
      server.close();
    }
  });
});
