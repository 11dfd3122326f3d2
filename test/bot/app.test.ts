import { describe, expect, it } from '@jest/globals';
import { startSlackSandbox } from '../../sandbox/slack/index.ts';
import { NEEDED_SCOPES } from '../../src/bot/connection/self-check.ts';
import { openBot } from './bench.ts';
import { impatientClock } from './virtual-clock.ts';

const without = (...scopes: string[]) => NEEDED_SCOPES.filter((scope) => !scopes.includes(scope));

describe('startBot', () => {
  it('reports all problems of the workspace in one error', async () => {
    const slack = await startSlackSandbox({ app: { scopes: without('commands', 'channels:history') } });
    slack.admin.removeBot('#ops-alerts');
    await expect(openBot({ slack })).rejects.toThrow(
      /lacks the scopes commands, channels:history.*not in the ops channel C0OPSALERTS/s,
    );
  });

  it('says which token is wrong', async () => {
    await expect(openBot({ botToken: 'xoxb-wrong' })).rejects.toThrow(/SLACK_BOT_TOKEN \(invalid_auth\)/);
  });

  it.each([
    { method: 'auth.test', skip: 0 },
    // Bolt asks again after our own check.
    { method: 'auth.test', skip: 1 },
    { method: 'conversations.info', skip: 0 },
    { method: 'apps.connections.open', skip: 0 },
  ])('keeps trying when $method fails after $skip good calls', async (fault) => {
    const slack = await startSlackSandbox();
    slack.fault({ ...fault, kind: '500', times: 5 });
    const { connection } = await openBot({ slack, clock: impatientClock });
    expect(connection.health()).toMatchObject({ isOpen: true, problem: '' });
  });

  it.each([
    ['a maintenance page', { method: 'auth.test', kind: 'html' }],
    ['a maintenance page in place of a socket', { method: 'apps.connections.open', kind: 'html' }],
    ['a migration of the workspace', { method: 'auth.test', kind: 'error', error: 'org_login_required' }],
    ['a rate limit', { method: 'auth.test', kind: '429', skip: 1 }],
  ] as const)('reports %s and tries again, instead of blaming a token', async (_, fault) => {
    const slack = await startSlackSandbox();
    slack.fault(fault);
    const { connection } = await openBot({ slack, clock: impatientClock });
    expect(connection.log()).toContain('KEYBUZZ_SLACK_UNAVAILABLE');
  });

  it('closes the socket before its closer resolves, also when called twice', async () => {
    const { slack, close } = await openBot();
    expect(slack.connections()).toBe(2);
    await Promise.all([close(), close()]);
    await slack.waitFor(() => slack.connections() === 0);
  });

  it("acks envelopes without a listener, so that nobody waits for Slack's timeout", async () => {
    const slack = await startSlackSandbox({ app: { commands: ['/keybuzz', '/other'] } });
    const { operator, executed } = await openBot({ slack });
    const { payload } = await operator.command('#ops', '/other', 'deploy redis');
    expect(payload.text).toContain('`/other`');
    expect(executed).toEqual([]);
  });

  it('does not hang when it is stopped while it reconnects', async () => {
    const { slack, close } = await openBot();
    slack.refresh();
    await slack.waitFor(() => slack.connections() === 0);
    const startedMs = Date.now();
    await close();
    expect(Date.now() - startedMs).toBeLessThan(2000);
  });
});
