import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import type { Message } from '../../../sandbox/slack/index.ts';
import { SILENCE_MODAL } from '../../../src/bot/views/modals.ts';
import { policySource } from '../../../src/monitoring/sources/conditions.ts';
import { REPORTED_RULE } from '../../../src/monitoring/alerts/alarm-rules.ts';
import { createKeys } from '../../../src/jobs/store/keys.ts';
import { redis as redisModule } from '../../../src/modules/redis/index.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { readable } from '../../helpers/slack/messages.ts';
import { openAlertBench, until } from '../alert-bench.ts';

const TWO_FAILED = `2 of ${redisModule.checks.length} checks failed`;

let redis: PrivateRedis;
let bench: Awaited<ReturnType<typeof openAlertBench>>;
beforeAll(async () => {
  redis = await startRedis();
});
afterAll(() => redis.stop());
afterEach(() => bench.close());

/** A reply in the alert's thread, once it shows this. */
const replyWith = (alert: Message, text: string) =>
  bench.slack.waitFor(() => bench.thread(alert).find((reply) => readable(reply).includes(text)));

describe('An alert of Alertmanager', () => {
  beforeEach(async () => {
    bench = await openAlertBench(redis);
  });

  const report = (key: string, answer: 'fail' | 'pass', minutesAgo: number) =>
    bench.store.apply('am-node', {
      type: 'observed',
      at: new Date(Date.now() - minutesAgo * 60_000).toISOString(),
      observations: [{ key, answer, value: '', text: key, severity: 'critical' }],
      isWhole: false,
      rule: REPORTED_RULE,
      unreachable: [],
      suppressedBy: '',
    });

  it('announces all that joined since its last reply, and each once', async () => {
    await bench.closeBot();
    for (const [index, key] of ['DiskFull', 'HighLoad', 'LowMemory'].entries()) await report(key, 'fail', 3 - index);
    await bench.startOne();
    const alert = await bench.message('am-node-1');
    expect(readable(await replyWith(alert, 'LowMemory'))).toContain('HighLoad');
    await report('ClockSkew', 'fail', 0);
    expect(readable(await replyWith(alert, 'ClockSkew'))).not.toContain('LowMemory');
  });

  it('shows a critical alert as critical to whoever acknowledged an earlier one', async () => {
    await report('DiskFull', 'fail', 1);
    await bench.engine.alerts.acknowledge('am-node', { person: { id: 'olga', name: 'Olga' }, interaction: 'ack' });
    await report('HighLoad', 'fail', 0);
    expect(readable(await replyWith(await bench.message('am-node-1'), 'New since you'))).toContain(':red_circle:');
  });

  it('is closed with the name of what expired, not of what was resolved', async () => {
    await report('DiskFull', 'fail', 0);
    await report('HighLoad', 'fail', 6 * 60);
    await report('DiskFull', 'pass', 0);
    const closed = await bench.message('am-node-1', (text) => text.includes('Closed after'));
    expect(readable(closed)).toContain('HighLoad');
    expect(readable(closed)).not.toContain('DiskFull');
  });
});

describe('An alert in the ops channel', () => {
  beforeEach(async () => {
    bench = await openAlertBench(redis);
  });

  it('is one message with the failed checks in its thread, edited until it says how long the alert lasted', async () => {
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail', ckquorum: 'pass' });
    const opened = await bench.message('redis-1');
    expect(readable(await replyWith(opened, 'one-primary says fail'))).not.toContain('ckquorum');

    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail', ckquorum: 'fail' });
    await replyWith(opened, TWO_FAILED);
    expect(bench.thread(opened)).toHaveLength(1);

    await bench.repeatedly(3, 'redis', { 'one-primary': 'pass', ckquorum: 'pass' });
    const over = await bench.message('redis-1', (text) => text.includes('Resolved after'));
    expect(over.ts).toBe(opened.ts);
    expect(bench.alertMessages()).toHaveLength(1);
  });

  it('has its failed checks in the channel when that allows no threads', async () => {
    const error = 'restricted_action_non_threadable_channel';
    bench.slack.fault({ method: '*', kind: 'error', error, isReply: true, times: Infinity });
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });
    const evidence = await bench.slack.waitFor(() => bench.slack.messages('#ops')[1]);
    expect(readable(evidence)).toContain('one-primary says fail');
  });

  it('is acknowledged with its button, but only with permission', async () => {
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });
    const opened = await bench.message('redis-1');
    await bench.slack.person('viewer').click(opened, 'keybuzz_alert_ack');
    await bench.slack.waitFor(() =>
      bench.slack.ephemerals('viewer').some((one) => readable(one).includes("can't ack redis-1")),
    );
    await bench.slack.person('operator').click(opened, 'keybuzz_alert_ack');
    const taken = await bench.message('redis-1', (text) => text.includes('<@U0OPERATOR> is on it'));
    expect(readable(taken)).not.toContain('keybuzz_alert_ack');
  });

  it('offers a deploy as the fix, which waits for approval like any other', async () => {
    await bench.repeatedly(3, 'redis', { 'entry-follows': 'fail' });
    await bench.slack.person('operator').click(await bench.message('redis-1'), 'keybuzz_alert_deploy');
    const run = await until(async () => (await bench.engine.runs({ limit: 5, openOnly: true }))[0], 'the run');
    expect(run).toMatchObject({ command: 'deploy redis', gate: { approvals: 1 } });
  });

  it('can be silenced until a chosen time, and is posted when the silence is over', async () => {
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });
    const opened = await bench.message('redis-1');
    const operator = bench.slack.person('operator');
    const { view } = await operator.openModal(opened, 'keybuzz_more', { choice: 'silence_until redis-1' });
    const inHours = (hours: number) => Math.floor(Date.now() / 1000) + hours * 3600;
    for (const hours of [-1, 31 * 24]) {
      const { errors } = await operator.submitView(view, { [SILENCE_MODAL.until]: inHours(hours) });
      expect(errors).toHaveProperty(SILENCE_MODAL.until);
    }
    await operator.submitView(view, { [SILENCE_MODAL.until]: inHours(2), [SILENCE_MODAL.reason]: 'new disks' });
    await bench.message('redis-1', (text) => text.includes('Silenced until'));
    expect((await bench.engine.alerts.subject('redis')).silence?.reason).toBe('new disks');

    await operator.command('#ops', '/keybuzz', 'silence postgresql 1h');
    await until(async () => (await bench.engine.alerts.subject('postgresql')).silence, 'the silence');
    await bench.repeatedly(3, 'postgresql', { leader: 'fail' });
    await operator.command('#ops', '/keybuzz', 'alerts');
    await bench.slack.waitFor(() =>
      bench.slack.ephemerals('operator').some((one) => readable(one).includes('postgresql-1')),
    );
    expect(bench.alertMessages()).toHaveLength(1);
    await operator.command('#ops', '/keybuzz', 'unsilence postgresql');
    await bench.message('postgresql-1');
  });

  it('can be silenced for an hour with one click', async () => {
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });
    const choice = { choice: 'silence redis-1 1h' };
    await bench.slack.person('operator').click(await bench.message('redis-1'), 'keybuzz_more', choice);
    await bench.message('redis-1', (text) => text.includes('Silenced until'));
  });

  it('is posted once although the answer was lost and the bot was replaced', async () => {
    bench.slack.fault({ method: 'chat.postMessage', kind: 'reset-after-store' });
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });
    await bench.message('redis-1');
    await bench.closeBot();
    await bench.startOne();
    await bench.repeatedly(3, 'redis', { 'one-primary': 'pass' });
    await bench.message('redis-1', (text) => text.includes('Resolved after'));
    expect(bench.alertMessages()).toHaveLength(1);
  });

  it('goes on in the messages that version 1.0.0 has posted', async () => {
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });
    const opened = await bench.message('redis-1');
    const checks = await replyWith(opened, 'one-primary says fail');
    await bench.closeBot();
    const key = createKeys(bench.prefix).alertMessageRefs('redis-1');
    const stored = { root: opened.ts, ts: opened.ts, channel: opened.channel, 'note-checks': checks.ts };
    await bench.logs.redis.multi().del(key).hset(key, stored).exec();
    await bench.startOne();
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail', ckquorum: 'fail' });
    expect((await replyWith(opened, TWO_FAILED)).ts).toBe(checks.ts);
    expect(bench.alertMessages()).toHaveLength(1);
  });

  it("is no longer shown as silenced after the bot died without Slack's answer to that edit", async () => {
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });
    await bench.message('redis-1');
    const person = { id: 'olga', name: 'Olga' };
    const heal = bench.slack.fault({ method: 'chat.update', kind: 'reset-after-store', times: Infinity });
    await bench.engine.alerts.silence('redis', {
      person,
      interaction: 'i1',
      seconds: 3600,
      reason: '',
      mayBeQuiet: false,
    });
    await bench.message('redis-1', (text) => text.includes('Silenced until'));
    await bench.engine.alerts.unsilence('redis', { person, interaction: 'i2' });
    await bench.closeBot();
    heal();
    await bench.startOne();
    await bench.message('redis-1', (text) => !text.includes('Silenced until'));
  });
});

describe("Slack's limit of posts to a channel", () => {
  it('is respected even while the shared clock is corrected', async () => {
    let correctedMs = 0;
    const nowMs = () => Date.now() + (correctedMs += 200);
    bench = await openAlertBench(redis, {
      limits: 'slack',
      engineParts: { nowMs, throttle: () => Promise.resolve(0) },
    });
    const subjects = ['redis', 'rabbitmq', 'minio', 'k3s', 'mariadb'];
    await Promise.all(subjects.map((subject) => bench.repeatedly(3, subject, { up: 'fail' })));
    await Promise.all(subjects.map((subject) => bench.message(`${subject}-1`)));
    expect(new Set(bench.slack.calls('chat.postMessage').map(({ status }) => status))).toEqual(new Set([200]));
  });
});

describe('An alert that nobody acknowledges', () => {
  it('mentions the people on call in its thread, once', async () => {
    bench = await openAlertBench(redis, { alertRules: { escalateAfter: 1, onCall: ['S0ONCALL'] } });
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });
    const opened = await bench.message('redis-1');
    await replyWith(opened, '<!subteam^S0ONCALL>');
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });
    expect(bench.thread(opened).filter((reply) => readable(reply).includes('<!subteam^S0ONCALL>'))).toHaveLength(1);
  });
});

describe('`alerts --test`', () => {
  it('is for those who may acknowledge, and opens an alert that ends when one of them does', async () => {
    bench = await openAlertBench(redis);
    const { slack } = bench;
    for (const [who, reply] of Object.entries({ viewer: "can't open a test alert", operator: 'Paging is off' })) {
      await slack.person(who).command('#ops', '/keybuzz', 'alerts --test');
      await slack.waitFor(() => slack.ephemerals(who).some((one) => readable(one).includes(reply)));
    }
    await slack.person('operator').click(await bench.message('test-1'), 'keybuzz_alert_ack');
    await bench.message('test-1', (text) => text.includes('Resolved after'));
  });
});

describe('An alert that was escalated and acknowledged while no bot ran', () => {
  it('calls nobody', async () => {
    bench = await openAlertBench(redis, { alertRules: { escalateAfter: 1 } });
    await bench.closeBot();
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });
    const at = new Date(bench.engine.nowMs()).toISOString();
    await bench.store.apply('redis', { type: 'tick', at, escalateAfterMs: 0 });
    await bench.store.apply('redis', { type: 'acknowledge', at, person: { id: 'olga', name: 'Olga' } });
    await bench.startOne();
    const opened = await bench.message('redis-1');
    await replyWith(opened, 'checks failed');
    await bench.repeatedly(3, 'redis', { 'one-primary': 'pass' });
    await bench.message('redis-1', (text) => text.includes('Resolved after'));
    expect(bench.thread(opened)).toHaveLength(1);
  });
});

describe('The monitor watchdog', () => {
  it('alerts when the checks of a module have stopped, until they run again', async () => {
    bench = await openAlertBench(redis);
    const minuteAgo = new Date(Date.now() - 60_000).toISOString();
    const { alerts } = bench.engine;
    const real = { ...alerts };
    alerts.monitored = () => Promise.resolve([{ module: 'redis', everyMs: 1000 }]);
    const latest = { module: 'redis', at: minuteAgo, results: [], unreachable: [], problem: 'no credentials' };
    alerts.latestResults = () => Promise.resolve([latest]);
    await bench.message('monitor-1', (text) => text.includes('no credentials'));
    Object.assign(alerts, real);
    await bench.message('monitor-1', (text) => text.includes('Resolved after'));
  });
});

describe('An invalid policy.yaml', () => {
  it('is reported in the ops channel with line and fix, also when the error changes, until it is corrected', async () => {
    bench = await openAlertBench(redis);
    let fault = 'line 13, rules/1/verbs/0: "deplyo" is no verb. Write deploy.';
    const { alerts } = bench.engine;
    const input = { machine: 'a', findPolicyError: () => fault };
    const close = [alerts.poll(policySource, input, 20), alerts.poll(policySource, input, 20)];
    try {
      const opened = await bench.message('policy-1');
      expect(readable(opened)).toContain('the previous version still applies');
      expect(readable(opened)).toContain('line 13, rules/1/verbs/0');
      fault = 'line 2, people: should be a map.';
      await bench.message('policy-1', (text) => text.includes('line 2, people'));
      fault = '';
      await bench.message('policy-1', (text) => text.includes('Resolved after'));
      expect(bench.alertMessages()).toHaveLength(1);
    } finally {
      await Promise.all(close.map((one) => one()));
    }
  });
});
