import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { startHetznerSandbox, type HetznerSandbox } from '../../sandbox/hetzner/index.ts';
import { loadInventory } from '../../src/inventory/index.ts';
import { MODULES } from '../../src/modules/index.ts';
import { until } from '../fleet/host/process.ts';
import { openPlatform, type Platform, type Setup } from '../helpers/platform.ts';
import { describeOutcome, hasStopped } from '../helpers/slack/runs.ts';

const TIMEOUT_MS = 30_000;

let platform: Platform;
let hetzner: HetznerSandbox;
let setup: Setup;

beforeAll(async () => {
  platform = await openPlatform(MODULES);
  const servers = loadInventory(platform.inventoryFile).hosts.map(({ name, privateIp }) => ({ name, privateIp }));
  hetzner = await startHetznerSandbox({ servers, onPower: platform.fleet.power.touch });
  setup = await platform.openSetup(hetzner, { everyMs: 150, only: ['lb'] });
  await setup.openBot();
});

afterAll(async () => {
  await setup.close();
  await hetzner.close();
  await platform.close();
});

it("alerts in Slack about somebody's rebuild but not about a run's reset, although lb is not deployed", async () => {
  await until('the first look', TIMEOUT_MS, async () => (await setup.engine.alerts.subject('hetzner')).watches.api);
  const run = await setup.run('operator', 'reboot crm-01 --hard');
  for (const person of ['approver', 'approver2']) await setup.decide(person, run, 'approve');
  expect(describeOutcome(await setup.when(run, hasStopped))).toMatch(/^ok/);
  hetzner.addAction('rebuild_server', { type: 'server', id: hetzner.server('backup-01').id });
  const headline = 'Rebuild of backup-01 at Hetzner, not by KeyBuzz. If it was planned';
  await until('the alert', TIMEOUT_MS, () => setup.slack.wire().includes(headline) || undefined);
  expect((await setup.type('olga', 'ack', 'hetzner')).exit).toBe(0);
  await until(
    'its end',
    TIMEOUT_MS,
    () => /Resolved after.*Rebuild of backup-01/.exec(setup.slack.wire()) ?? undefined,
  );
});
