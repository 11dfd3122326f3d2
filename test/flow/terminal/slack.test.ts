import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { BASE_DEPLOYED } from '../../../sandbox/fleet/base.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { openPlatform, type Platform, type Setup } from '../../helpers/platform.ts';
import { findMessages, readable, findRootMessages } from '../../helpers/slack/messages.ts';

let grounds: Platform;
let house: Setup;

beforeAll(async () => {
  grounds = await openPlatform(MODULES);
});

afterAll(async () => {
  await grounds.close();
});

beforeEach(async () => {
  for (const host of grounds.fleet.world.values()) host.deployed = new Set(BASE_DEPLOYED);
  house = await grounds.openSetup();
});

afterEach(async () => {
  await house.close();
});

/** Everything that Slack shows of a run. */
const readThread = (runId: string) => findMessages(house.slack, runId).map(readable).join('\n');

describe('a run that is started and approved in the terminal', () => {
  it('has one message with a thread in the ops channel, naming requester and approver', async () => {
    await house.openBot();
    const { exit, runId, error, reply } = await house.type('olga', 'deploy', 'redis');
    expect({ exit, error, pause: reply?.state?.pause }).toEqual({ exit: 3 });
    expect(await house.type('olga', 'approve', runId)).toMatchObject({ exit: 4, error: 'KEYBUZZ_SELF_APPROVAL' });
    expect((await house.type('anne', 'approve', runId)).exit).toBe(0);
    await house.reportedInFull(runId);
    for (const person of ['<@U0OPERATOR>', 'by <@U0APPROVER>']) expect(readThread(runId)).toContain(person);
  });

  it('is not posted if it only reads', async () => {
    await house.openBot();
    const reads = [];
    for (const text of ['status redis', 'services redis-01', 'plan redis'])
      reads.push(await house.type('olga', ...text.split(' ')));
    const { runId } = await house.type('olga', 'deploy', 'redis');
    await house.slack.waitFor(() => findRootMessages(house.slack, runId)[0]);
    expect(reads.flatMap((read) => findMessages(house.slack, read.runId))).toEqual([]);
  });

  it('is reported completely when Slack comes back', async () => {
    await house.openBot();
    const heal = house.slack.outage();
    const { runId } = await house.type('olga', 'deploy', 'redis');
    expect((await house.type('anne', 'approve', runId)).exit).toBe(0);
    expect(findRootMessages(house.slack, runId)).toEqual([]);
    heal();
    await house.reportedInFull(runId);
  });

  it('continues in the same message after an outage of Slack', async () => {
    await house.openBot();
    const { runId } = await house.type('olga', 'deploy', 'redis');
    const shown = await house.slack.waitFor(() => findRootMessages(house.slack, runId)[0]);
    const heal = house.slack.outage();
    expect((await house.type('anne', 'approve', runId)).exit).toBe(0);
    heal();
    expect((await house.reportedInFull(runId)).ts).toBe(shown.ts);
  });

  it('is reported by the next bot when none was running', async () => {
    const { runId } = await house.type('olga', 'deploy', 'redis');
    expect((await house.type('anne', 'approve', runId)).exit).toBe(0);
    await house.openBot();
    await house.reportedInFull(runId);
  });
});

describe('a lock that is held by hand', () => {
  it('makes a run wait until somebody takes it by force, after an approval that names the holder', async () => {
    await house.openBot();
    expect((await house.type('olga', 'lock', 'redis', 'disk of redis-02')).exit).toBe(0);
    expect(await house.type('anne', 'unlock', 'redis')).toMatchObject({ exit: 1, error: 'KEYBUZZ_LOCK_HELD' });
    const { runId } = await house.type('olga', 'deploy', 'redis');
    await house.type('anne', 'approve', runId, '--detach');
    const waiting = await house.when({ runId }, ({ waitingFor }) => waitingFor !== undefined);
    expect(waiting.waitingFor).toMatchObject({ lock: 'redis', holder: 'Olga Operator (disk of redis-02)' });

    const taken = await house.type('anne', 'unlock', 'redis', '--force', 'Olga is ill');
    expect(taken.exit).toBe(3);
    await house.when(taken, ({ status }) => status === 'waiting-approval');
    expect(readThread(taken.runId)).toContain('taken from Olga Operator (disk of redis-02)');
    expect((await house.type('olga', 'approve', taken.runId)).exit).toBe(0);
    await house.reportedInFull(taken.runId);
    await house.reportedInFull(runId);
    expect(await house.engine.locks()).toEqual([]);
  });
});
