import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { BASE_DEPLOYED } from '../../../sandbox/fleet/base.ts';
import type { Change, RunState } from '../../../src/jobs/index.ts';
import { createBase } from '../../../src/modules/base/index.ts';
import { listStages } from '../../../src/modules/contract/plan.ts';
import { createInventory } from '../../../src/modules/inventory/index.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { openPlatform, type Platform, type Setup } from '../../helpers/platform.ts';
import { hasStopped, describeOutcome } from '../../helpers/slack/runs.ts';

const SERVICES = [postgresql, redis];
const MODULES = [createInventory(SERVICES), createBase(SERVICES), ...SERVICES];

/** The modules that these changes belong to, in the order of the plan. */
function listChangedModules({ plan }: RunState, changes: readonly Change[] = []): string[] {
  const changed = new Set(changes.map(({ step }) => step));
  return listStages(plan).flatMap(({ module, steps }) => (steps.some((step) => changed.has(step)) ? [module] : []));
}

describe('deploy all, from the slash command to the message in Slack', () => {
  let platform: Platform;
  let setup: Setup;

  beforeAll(async () => {
    platform = await openPlatform(MODULES);
  });

  afterAll(async () => {
    await platform.close();
  });

  beforeEach(async () => {
    for (const host of platform.fleet.world.values()) host.deployed = new Set(BASE_DEPLOYED);
    setup = await platform.openSetup();
    await setup.openBot();
  });

  afterEach(async () => {
    await setup.close();
  });

  it('asks for approval once, with the changes of all modules, and has nothing to do a second time', async () => {
    platform.fleet.world.get('redis-02')?.deployed.clear();
    const asking = await setup.when(await setup.run('operator', 'deploy all'), hasStopped);
    const changed = ['base', 'postgresql', 'redis'];
    expect(listChangedModules(asking, asking.preview?.changes)).toEqual(changed);
    await setup.decide('approver', asking, 'approve');
    const done = await setup.when(asking, hasStopped);
    expect(describeOutcome(done)).toMatch(/^ok/);
    const made = done.steps.flatMap(({ hosts }) => hosts.flatMap(({ changes }) => changes));
    expect(listChangedModules(done, made)).toEqual(changed);
    const events = await setup.engine.events(done.runId);
    expect(events.filter(({ body }) => body.type === 'approval.requested')).toHaveLength(1);
    await setup.reportedInFull(done.runId);
    const again = await setup.when(await setup.run('operator', 'deploy all'), hasStopped);
    expect(describeOutcome(again)).toBe('ok: Nothing to change.');
  });
});
