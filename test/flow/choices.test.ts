import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { BASE_DEPLOYED } from '../../sandbox/fleet/base.ts';
import { MODULES } from '../../src/modules/index.ts';
import { openPlatform, type Platform, type Setup } from '../helpers/platform.ts';
import { readable } from '../helpers/slack/messages.ts';
import { hasStopped } from '../helpers/slack/runs.ts';

let platform: Platform;
let setup: Setup;

beforeAll(async () => {
  platform = await openPlatform(MODULES);
  for (const host of platform.fleet.world.values()) host.deployed = new Set(BASE_DEPLOYED);
  setup = await platform.openSetup();
  await setup.openBot();
  const { runId } = await setup.type('olga', 'deploy', 'redis');
  await setup.type('anne', 'approve', runId);
});

afterAll(async () => {
  await setup.close();
  await platform.close();
});

function waitForReply(text: string) {
  const { slack } = setup;
  return slack.waitFor(() => slack.ephemerals('operator').find((message) => readable(message).includes(text)));
}

describe('in Slack', () => {
  it('a change in other words starts nothing until its button is clicked, and then needs its approval', async () => {
    const operator = setup.slack.person('operator');
    await operator.mention('#ops', 'can you bounce redis 2 please');
    const question = await waitForReply('Which do you mean?');
    expect(await setup.engine.runs({ limit: 5, openOnly: true })).toEqual([]);
    const run = await setup.startedBy(await operator.click(question, 'keybuzz_retry'));
    expect(await setup.when(run, hasStopped)).toMatchObject({
      command: 'restart redis-02 redis-server',
      status: 'waiting-approval',
    });
  });

  it("a module's log comes with buttons for its other nodes", async () => {
    await setup.run('operator', 'logs redis');
    const log = await waitForReply('Log of redis-server on redis-01');
    await setup.slack.person('operator').click(log, 'keybuzz_retry');
    expect(readable(await waitForReply('Log of redis-server on redis-02'))).toContain('has started');
  });

  it('a question is answered in its thread', async () => {
    const { slack } = setup;
    const { message } = await slack.person('operator').mention('#ops', 'why is redis down?');
    const answer = await slack.waitFor(() =>
      slack.thread('#ops', message.ts).find(({ text }) => text.includes('Redis is')),
    );
    expect(answer.text).toContain('Redis is healthy');
  });
});
