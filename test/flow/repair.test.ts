import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { dropWal } from '../../sandbox/fleet/postgresql.ts';
import { tearRedisFile } from '../../sandbox/fleet/redis-damage.ts';
import type { SimulatedHost } from '../../sandbox/fleet/world.ts';
import type { RunState } from '../../src/jobs/index.ts';
import { MODULES } from '../../src/modules/index.ts';
import { openPlatform, type Platform, type Setup } from '../helpers/platform.ts';
import { findMessages, readable } from '../helpers/slack/messages.ts';
import { describeOutcome, hasStopped, isOver } from '../helpers/slack/runs.ts';

const CAUSE = "Redis on redis-02 can't start: its append-only file is damaged";
const HEALTHY = /^ok: \d+ pass$/;

describe('repair, from Slack', () => {
  let platform: Platform;
  let setup: Setup;

  const request = async (text: string) => setup.when(await setup.run('operator', text), hasStopped);
  const approve = async (run: RunState) => setup.when(await setup.decide('approver', run, 'approve'), hasStopped);
  const shown = ({ runId }: RunState) => findMessages(setup.slack, runId).map(readable).join('\n');

  function getHost(name: string): SimulatedHost {
    const host = platform.fleet.world.get(name);
    if (host === undefined) throw new Error(`There is no ${name}.`);
    return host;
  }

  beforeAll(async () => {
    platform = await openPlatform(MODULES);
    setup = await platform.openSetup(undefined, { everyMs: 300, only: ['redis'] });
    await setup.openBot();
    expect(describeOutcome(await approve(await request('deploy redis')))).toMatch(/^ok/);
  });

  afterAll(async () => {
    await setup.close();
    await platform.close();
  });

  it('is refused for a healthy module, and for a healthy node', async () => {
    expect(describeOutcome(await request('repair redis'))).toMatch(/^refused: .*Redis is healthy/);
    expect(describeOutcome(await request('repair redis redis-01'))).toMatch(/^refused: .*no damaged file/);
  });

  it("leads from the alert's button to a healthy module, with one approval", async () => {
    const { slack } = setup;
    tearRedisFile(platform.fleet.world);
    const findAlert = () => slack.messages('#ops').find((message) => readable(message).includes('Plan repair'));
    const alert = await slack.waitFor(findAlert, 20_000, 'the alert');
    expect(alert.text).toContain(CAUSE);
    const click = await slack.person('operator').click(alert, 'keybuzz_retry');
    const run = await setup.when(await setup.startedBy(click), hasStopped);
    expect([run.plan.title, run.gate.risk]).toEqual(['repair redis redis-02', 'disruptive']);
    expect(describeOutcome(await approve(run))).toMatch(HEALTHY);
    expect(shown(run)).toMatch(/Repaired.*The old data of redis-02 is in .*damaged-/s);
  });

  it('leads from the button of status to a rebuilt PostgreSQL replica', async () => {
    expect(describeOutcome(await approve(await request('deploy postgresql')))).toMatch(/^ok/);
    dropWal(platform.fleet.world);
    await request('status postgresql');
    const { slack } = setup;
    const status = await slack.waitFor(
      () =>
        [...slack.ephemerals('operator'), ...slack.messages('#ops')].find(({ text }) =>
          text.includes("db-slave-02 can't catch up"),
        ),
      20_000,
      'the status',
    );
    const run = await setup.startedBy(await slack.person('operator').click(status, 'keybuzz_retry'));
    expect(describeOutcome(await approve(run))).toMatch(/^ok/);
    expect(getHost('db-slave-02').lacksWal).toBeUndefined();
  });

  it('tests its rule again under the locks', async () => {
    tearRedisFile(platform.fleet.world);
    const run = await request('repair redis');
    getHost('redis-03').isKilled = true;
    const refused = await approve(run);
    getHost('redis-03').isKilled = false;
    expect(describeOutcome(refused)).toMatch(/^refused: .*Sentinel is not running on redis-03/);
    expect(getHost('redis-02').redisFiles).toBe('torn');
  });

  it('finds the node by itself, and resumes after a step has failed', async () => {
    const host = getHost('redis-02');
    const run = await request('repair redis');
    expect(new Set(run.preview?.changes.map((change) => change.host))).toEqual(new Set([host.name]));
    const held = new AbortController();
    host.held = held.signal;
    await setup.decide('approver', run, 'approve');
    await setup.when(run, ({ steps }) => steps[0]?.status === 'running');
    host.isDiskFull = true;
    held.abort();
    expect(describeOutcome(await setup.when(run, hasStopped))).toMatch(/^paused: .*Not enough disk space/);
    host.isDiskFull = false;
    await setup.decide('operator', run, 'resume');
    expect(describeOutcome(await setup.when(run, isOver))).toMatch(HEALTHY);
  });

  it('compares the nodes of MariaDB again when it resumes after the first node has failed to start', async () => {
    const listFirst = ({ preview }: RunState) =>
      preview?.changes.filter(({ step }) => step === 'bootstrap').map(({ host }) => host);
    // A destructive repair needs two approvers.
    const approveTwice = async (run: RunState) =>
      setup.when(await setup.decide('approver2', await approve(run), 'approve'), hasStopped);
    expect(describeOutcome(await approve(await request('deploy mariadb')))).toMatch(/^ok/);
    for (const name of ['maria-01', 'maria-02', 'maria-03']) getHost(name).isKilled = true;
    getHost('maria-01').isStuck = true;
    const run = await request('repair mariadb');
    expect(listFirst(run)).toEqual(['maria-01']);
    expect(describeOutcome(await approveTwice(run))).toMatch(/^paused: .*did not start the cluster/);
    // Somebody has started the cluster on another node meanwhile, and it has gone down again.
    getHost('maria-02').lastWrite = 5000;
    await setup.decide('operator', run, 'resume');
    const resumed = await setup.when(run, ({ status }) => status === 'waiting-approval');
    expect(listFirst(resumed)).toEqual(['maria-02']);
    expect(describeOutcome(await approveTwice(resumed))).toMatch(/^ok/);
  });
});
