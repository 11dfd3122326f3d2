import { monitorEventLoopDelay } from 'node:perf_hooks';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { addShop } from '../../sandbox/fleet/apps/cluster.ts';
import { BASE_DEPLOYED } from '../../sandbox/fleet/base.ts';
import { startPrivateRedis, type PrivateRedis } from '../../sandbox/redis.ts';
import { sha256 } from '../../src/core/hash.ts';
import { UNDELIVERED } from '../../src/jobs/index.ts';
import { enterEnds } from '../../src/jobs/audit/audit-log.ts';
import type { EventBody } from '../../src/jobs/run/events.ts';
import { MODULES } from '../../src/modules/index.ts';
import { openPlatform } from '../helpers/platform.ts';
import { openTimeline, type Timeline } from '../jobs/retention/timeline.ts';
import { describeLong } from '../long/options.ts';

const DAYS = 365;
/** Redis expires outputs by its own clock, so only those of the last days are written. */
const OUTPUT_DAYS = 90;

const READS = { 'status redis': 25, services: 10, 'plan redis': 5, validate: 5 };
const CHANGES = { 'deploy postgresql': 1, 'release mailer 1.9': 2, 'drill postgresql': 1, 'reboot redis-02': 1 };
/** Of all 52 hosts. Once a week it takes the place of the reboot. */
const UPDATE = 'update all';
const DAILY = Object.entries({ ...CHANGES, ...READS }).flatMap(([command, times]) =>
  Array<string>(times).fill(command),
);

interface Recording {
  bodies: EventBody[];
  outputs: Record<string, string>;
}

/** Simulated hosts print little: this adds 10 KB to an installation of packages, and 0.5 KB to any other step. */
function addOutput(recorded: readonly EventBody[]): Recording {
  const outputs: Record<string, string> = {};
  const bodies = recorded.map((body) => {
    if (body.type !== 'host.finished') return body;
    const lines = Array.from({ length: body.step.endsWith('install') ? 200 : 10 }, (_, line) => {
      const name = sha256(`${body.step} ${body.host} ${line}`).slice(0, 6);
      return `Setting up lib${name}:amd64 (2.${line}.1-4+deb13u1) ...`;
    });
    outputs[`${body.step}.${body.host}`] = lines.join('\n') + ' '.repeat(body.outputBytes);
    return { ...body, tail: [...lines, ...body.tail].slice(-40) };
  });
  return { bodies, outputs };
}

/** Runs each command once, with a real worker on 52 simulated hosts. */
async function record(): Promise<Map<string, Recording>> {
  const platform = await openPlatform(MODULES);
  const setup = await platform.openSetup();
  const { world } = platform.fleet;
  const recordings = new Map<string, Recording>();
  try {
    for (const host of world.values()) host.deployed = new Set(BASE_DEPLOYED);
    addShop(world);
    for (const command of new Set(['deploy redis', 'deploy rabbitmq', 'deploy k3s', 'adopt apps', ...DAILY, UPDATE])) {
      if (command === UPDATE) for (const host of world.values()) host.updates = 'offered';
      const { exit, runId } = await setup.type('olga', ...command.split(' '));
      if (exit === 3) await setup.type('anne', 'approve', runId);
      const bodies = (await setup.engine.events(runId)).map(({ body }) => body);
      expect([command, bodies.at(-1)]).toMatchObject([command, { ending: 'ok' }]);
      recordings.set(command, addOutput(bodies));
    }
    return recordings;
  } finally {
    await setup.close();
    await platform.close();
  }
}

async function replay(time: Timeline, { bodies, outputs }: Recording, day: number): Promise<string> {
  const { store, keys } = time;
  const run = await time.addRun(bodies);
  await enterEnds(store);
  if (day >= DAYS - OUTPUT_DAYS && Object.keys(outputs).length > 0) await store.redis.hset(keys.output(run), outputs);
  // A changing run has its own message and three replies in Slack. A read has only its answer.
  const posted = { status: 'posted', channel: 'C0OPSALERTS', ts: '1767225600.000100', postedAtMs: Date.now() } as const;
  const isChanging = bodies.some(({ type }) => type === 'preview.taken');
  const slots = isChanging ? ['root', 'plan-3', `approval-${run}-2`, 'result'] : ['root'];
  const posts = slots.map((slot) => [slot, { ...posted, threadTs: posted.ts, fingerprint: sha256(run).slice(0, 16) }]);
  const state = { ...UNDELIVERED, place: posted.channel, posts: Object.fromEntries(posts) as unknown };
  await store.redis.hset(keys.messageRefs(run), { revision: 1, state: JSON.stringify(state) });
  return run;
}

/** Fills the streams that have a maximum length: the events of alerts, and those of seven queues. */
async function fillStreams({ store, keys, now }: Timeline): Promise<void> {
  const fill = (key: string, length: number, ...fields: string[]) =>
    store.redis.eval(`for i = 1, ${length} do redis.call('XADD', KEYS[1], '*', unpack(ARGV)) end`, 1, key, ...fields);
  const event = {
    type: 'joined',
    at: now(),
    subject: 'redis',
    alert: 'redis-12',
    what: 'one-primary',
    text: 'Redis on redis-02 is not responding',
  };
  await fill(keys.alertLog, 50_000, 'event', JSON.stringify(event));
  for (let queue = 0; queue < 7; queue += 1) {
    await fill(`events-${queue}`, 10_000, 'event', 'completed', 'jobId', sha256(''), 'prev', 'active');
  }
}

describeLong('a year with 45 read-only and 5 changing runs a day', () => {
  let server: PrivateRedis;
  let time: Timeline;
  const deploys: string[] = [];

  beforeAll(async () => {
    server = await startPrivateRedis(undefined, ['--appendfsync', 'no']);
    time = openTimeline(server);
    const recordings = await record();
    for (let day = 0; day < DAYS; day += 1) {
      await time.passDays(1);
      for (const command of DAILY) {
        const recording = recordings.get(day % 7 === 0 && command.startsWith('reboot') ? UPDATE : command);
        if (recording === undefined) throw new Error(`${command} was not recorded`);
        const run = await replay(time, recording, day);
        if (command.startsWith('deploy')) deploys.push(run);
      }
    }
    await fillStreams(time);
  }, 1_200_000);

  afterAll(async () => {
    await time.close();
    await server.stop();
  });

  it('leaves less than 100 MB in Redis', async () => {
    const megabytes = Number(/used_memory:(\d+)/.exec(await time.store.redis.info('memory'))?.[1]) / 1e6;
    process.stdout.write(`Redis holds ${megabytes.toFixed(1)} MB\n`);
    expect(megabytes).toBeLessThan(100);
  });

  it('still shows one changed event of the first week, without blocking the process', async () => {
    const [, , run = ''] = deploys;
    await time.forge(run);
    const delays = monitorEventLoopDelay();
    delays.enable();
    const { faults, runs } = await time.audit.verify();
    delays.disable();
    process.stdout.write(`The longest pause was ${Math.round(delays.max / 1e6)} ms\n`);
    expect(faults).toEqual([{ run, kind: 'changed', text: 'event 1 was changed, or the one before it is missing' }]);
    expect(runs).toBe(5 * DAYS + 45 * 31);
    expect(delays.max / 1e6).toBeLessThan(2000);
  });

  it('lists the request, approval and end of every update', async () => {
    const { entries, more } = await time.audit.entries({ verb: 'update', sinceMs: 0, untilMs: Date.UTC(2030, 0) }, 20);
    expect(entries.length + more).toBe(53 * 3);
  });
});
