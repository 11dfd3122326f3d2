import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { loopbackInventory } from '../../sandbox/demo/site.ts';
import { MODULES } from '../../src/modules/index.ts';
import { redis } from '../../src/modules/redis/index.ts';
import { assessHealth } from '../../src/presenters/run/health.ts';
import { statusMessage } from '../../src/presenters/status-message.ts';
import { renderMessage } from '../../src/terminal/render-message.ts';
import { openPlatform, type Platform, type Setup } from '../helpers/platform.ts';

const REASON = 'The script did not start on redis-02: the login shell ended first.';
const FIX = "Check root's login shell, .bashrc and authorized_keys on redis-02.";

describe('a host whose login shell exits at once', () => {
  let platform: Platform;
  let setup: Setup;
  beforeAll(async () => {
    platform = await openPlatform(MODULES);
    setup = await platform.openSetup();
    expect(await setup.type('olga', 'deploy', 'redis', '--break-glass', 'a test')).toMatchObject({ exit: 0 });
    for (const host of platform.fleet.world.values()) host.isShellBroken = host.name === 'redis-02';
  });
  afterAll(async () => {
    await setup.close();
    await platform.close();
  });

  it('makes a plan fail, although no other host has anything to change', async () => {
    const { exit, reply } = await setup.type('olga', 'plan', 'redis');
    expect(exit).not.toBe(0);
    expect(reply?.state?.ending).toMatchObject({ reason: expect.stringContaining(REASON), fix: FIX });
  });

  it('is named by status with its reason and fix, not as unreachable', async () => {
    const { exit, runId, reply } = await setup.type('olga', 'status', 'redis');
    const message = statusMessage(redis, { runId, checks: [], hosts: [], ...reply?.state?.steps[0] });
    const text = renderMessage(message, { columns: 200, isColour: false, timeZone: 'UTC' }).join('\n');
    expect(exit).toBe(1);
    expect(text).toContain('SSH login failed on redis-02');
    expect(text).toContain(`${REASON} ${FIX}`);
  });

  it.each([...MODULES])('never leaves $name healthy', (module) => {
    const inventory = loopbackInventory();
    const failed = { outcome: 'failed' as const, facts: {}, checks: [], reason: REASON };
    const answers = module.probes(inventory).map(({ host }) => ({ host, ...failed }));
    const results = module.assess(inventory, answers);
    expect(assessHealth(module, { results, unreachable: [] }).state).toBe('unknown');
  });
});
