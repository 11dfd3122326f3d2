import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Delivery } from '../../../sandbox/slack/index.ts';
import { CHECK_RULE } from '../../../src/monitoring/alerts/alarm-rules.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import { HOSTS_SUBJECT, findSeverity } from '../../../src/monitoring/index.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { findMessages, readable, findRootMessages } from '../../helpers/slack/messages.ts';
import { hasStopped, describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import type { InjectedFault } from '../injected.ts';
import { command, deployModule, runFailover } from '../operator.ts';
import { resolveHost, listPrimaries, findPrimary } from '../postgresql/cluster.ts';
import { DATA, FAULTS as POSTGRESQL_FAULTS } from '../postgresql/faults.ts';
import { FAULTS as REDIS_FAULTS } from '../redis/faults.ts';
import { findRedisPrimary, SERVERS as REDIS_SERVERS } from '../redis/moves.ts';
import { shell } from '../shell.ts';
import { dueMs, watchDeployment, recoveredMs, type Opened, type Watched } from './monitor.ts';

/** A shell fault from a module's list. */
function findFault(faults: readonly InjectedFault[], title: string): { make: string; undo: string } {
  const fault = faults.find((one) => one.title === title);
  if (typeof fault?.make !== 'string' || typeof fault.undo !== 'string') throw new Error(`no shell for: ${title}`);
  return { make: fault.make, undo: fault.undo };
}

const SENTINEL = findFault(REDIS_FAULTS, 'a Sentinel stopped');
const LAG = findFault(POSTGRESQL_FAULTS, 'a replica that applies nothing, 2 MiB behind');

const PATRONI = 'patroni.service';

/** A killed bot's post is only repeated after a while, ms. */
const EVIDENCE_MS = 120_000;

/** Longest time that both deploys of empty hosts may take on a busy machine, ms. */
const SETUP_MS = 900_000;

/** The order matters: a check that changes four times in twenty rounds is flapping, and resolves later. */
describe('the monitor, with two modules on real hosts and alerts in Slack', () => {
  let real: Watched;
  const deployed: Record<string, RunState> = {};
  /** The expected alerts. */
  const wanted: string[] = [];

  beforeAll(async () => {
    real = watchDeployment(await openLiveDeployment({ empty: ['postgresql', 'redis'] }));
    // Alerts link to the last run that changed the module, so this KeyBuzz has to install both modules itself.
    for (const { name } of [redis, postgresql]) deployed[name] = await deployModule(real, name);
    for (const module of [redis, postgresql]) {
      expect((await real.ask(module)).filter(({ answer }) => answer === 'fail' || answer === 'unknown')).toEqual([]);
    }
    await real.restart('worker');
    await heard(1);
  }, SETUP_MS);

  afterAll(async () => {
    await real.close();
  });

  /** Waits until the monitor has checked both modules this many more times. */
  async function heard(times: number): Promise<void> {
    const seen = new Map([redis, postgresql].map(({ name }) => [name, new Set<string>()]));
    const first = await real.engine.alerts.latestResults();
    await until(`${times} more answers`, 600_000, async () => {
      for (const { module, at } of await real.engine.alerts.latestResults()) {
        if (!first.some((one) => one.module === module && one.at === at)) seen.get(module)?.add(at);
      }
      return [...seen.values()].every(({ size }) => size >= times) || undefined;
    });
  }

  /** Every alert must be on time and critical, with evidence in its thread and its module's last change. */
  async function expectWhole(opened: Opened, evidence: RegExp, module?: string): Promise<void> {
    expect(opened.tookMs).toBeLessThan(dueMs(opened));
    expect(findSeverity(await real.engine.alerts.alert(opened.id))).toBe('critical');
    const isShown = () => findMessages(real.slack, opened.id).some((one) => evidence.test(readable(one)));
    await real.slack.waitFor(isShown, EVIDENCE_MS, `${opened.id}: ${evidence.source}`);
    const change = deployed[module ?? ''];
    if (change === undefined) return;
    const [root] = findRootMessages(real.slack, change.runId);
    expect(readable(opened.message)).toContain(`/p${root?.ts.replace('.', '')}`);
  }

  /** After the repair, the same message shows it as resolved in time, and each fault still has one message. */
  async function expectResolved(opened: Opened): Promise<void> {
    const { subject, resolvedAt = '' } = await real.untilResolved(opened);
    const turns = (await real.changes('turned')).filter((one) => one.subject === subject && one.at < resolvedAt);
    const steadyMs = Date.parse(resolvedAt) - Date.parse(turns.at(-1)?.at ?? '');
    expect(steadyMs).toBeLessThan(recoveredMs(opened));
    wanted.push(opened.id);
    expect(real.posted()).toEqual(expect.arrayContaining(wanted));
  }

  const click = ({ message }: Opened, action: string) => real.slack.person('operator').click(message, action);

  /** Chooses from the menu behind the buttons. */
  const choose = ({ message }: Opened, choice: string) =>
    real.slack.person('operator').click(message, 'keybuzz_more', { choice });

  /** The outcome of the run that a button started. */
  const outcomeAfter = async (pressed: Promise<Delivery>) =>
    describeOutcome(await real.when(await real.startedBy(await pressed), hasStopped));

  it('opens one alert for a killed primary; Show status has details, Plan a fix names the obstacle, and a deploy repairs it with a note', async () => {
    const lost = await findPrimary(real);
    const opened = await real.injectFault('postgresql', postgresql, () => real.fleet.killUnit(lost, PATRONI));
    await expectWhole(opened, new RegExp(`is down on ${lost}`), 'postgresql');
    expect(await outcomeAfter(choose(opened, 'status postgresql'))).toMatch(/\d fail/);
    await until('another leader', 600_000, async () => {
      const [leader, ...others] = await listPrimaries(real);
      return (leader !== undefined && leader !== lost && others.length === 0) || undefined;
    });
    // These hosts have no base, so a deploy needs an override.
    expect(await outcomeAfter(click(opened, 'keybuzz_alert_deploy'))).toMatch(/Deploy base first/);
    const [fixed] = await Promise.all([
      command(real, 'deploy postgresql'),
      real.untilShown(opened, "No new alerts: Olga Operator's"),
    ]);
    expect(describeOutcome(fixed)).toMatch(/^ok/);
    deployed.postgresql = fixed;
    await expectResolved(opened);
    await real.fleet.reviveUnit(lost, PATRONI);
  });

  it('opens an alert each for a full disk and a stopped Sentinel; both can be acknowledged and silenced while bot and worker are killed', async () => {
    const [replica, master] = await Promise.all([resolveHost(real, 'replica'), findRedisPrimary(real)]);
    const other = Object.keys(REDIS_SERVERS).find((host) => host !== master) ?? master;
    const [disk, sentinel] = await Promise.all([
      real.injectFault('postgresql', postgresql, () => real.fleet.fillDisk(replica, DATA)),
      real.injectFault('redis', redis, () => shell(real.fleet, other, SENTINEL.make)),
    ]);
    await expectWhole(disk, new RegExp(`disk.*The disk of ${replica} is 100% full`), 'postgresql');
    await expectWhole(sentinel, new RegExp(`Sentinel is down on ${other}`), 'redis');
    const silence = `silence ${sentinel.id} 1h`;
    await Promise.all([click(disk, 'keybuzz_alert_ack'), choose(sentinel, silence)]);
    await real.untilShown(disk, '<@U0OPERATOR> is on it');
    await real.untilShown(sentinel, /Silenced until .* by Olga Operator/);
    await Promise.all([real.restart('bot'), real.restart('worker')]);
    await heard(1);
    await click(sentinel, 'keybuzz_unsilence');
    await real.untilShown(sentinel, silence);
    await real.untilShown(disk, '<@U0OPERATOR> is on it');
    await Promise.all([real.fleet.dropDisk(replica, DATA), shell(real.fleet, other, SENTINEL.undo)]);
    await Promise.all([expectResolved(disk), expectResolved(sentinel)]);
  });

  it('opens one alert for an unreachable host of both modules, even if the bot is killed before it posts', async () => {
    const cut = 'haproxy-02';
    let restarted: Promise<void> | undefined;
    const opened = await real.injectFault(HOSTS_SUBJECT, redis, async () => {
      await real.fleet.linkDown(cut);
      restarted = real.restart('bot');
    });
    await restarted;
    await expectWhole(opened, new RegExp(`${cut}.*unreachable`));
    await heard(CHECK_RULE.bad);
    const open = await real.engine.alerts.open();
    expect(open.map(({ alert }) => alert?.id)).toEqual([opened.id]);
    await real.fleet.linkUp(cut);
    await expectResolved(opened);
  });

  it('opens one alert for a lagging replica, and none for a drill of the other module', async () => {
    const replica = await resolveHost(real, 'replica');
    const [opened, drill] = await Promise.all([
      real.injectFault('postgresql', postgresql, () => shell(real.fleet, replica, LAG.make)),
      runFailover(real, 'drill', 'redis'),
    ]);
    await expectWhole(opened, new RegExp(`Replication lag.*${replica} is \\d+ MB behind`), 'postgresql');
    expect(drill.outcome).toMatch(/^ok/);
    const suppressed = (await real.changes('suppressed')).filter(({ subject }) => subject === 'redis');
    expect(suppressed.map(({ what }) => what)).toEqual([
      expect.stringMatching(/^Olga Operator's `drill redis` \(\S+\) is running/),
    ]);
    await heard(CHECK_RULE.bad + 1);
    await shell(real.fleet, replica, LAG.undo);
    await expectResolved(opened);
  });

  it('has posted one message for each of the five faults', async () => {
    expect(real.posted().toSorted()).toEqual(['hosts-1', 'postgresql-1', 'postgresql-2', 'postgresql-3', 'redis-1']);
    expect((await real.changes('opened')).map(({ alert }) => alert).toSorted()).toEqual(real.posted().toSorted());
    expect((await real.changes('flapping', 'escalated')).map(({ alert, type }) => `${type} ${alert}`)).toEqual([]);
  });
});
