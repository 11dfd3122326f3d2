import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { BASE_DEPLOYED } from '../../sandbox/fleet/base.ts';
import { startHetznerSandbox, type HetznerSandbox } from '../../sandbox/hetzner/index.ts';
import { loadInventory } from '../../src/inventory/index.ts';
import type { RunState } from '../../src/jobs/index.ts';
import { openCredentials } from '../../src/jobs/steps/credentials.ts';
import { createBase } from '../../src/modules/base/index.ts';
import { createInventory } from '../../src/modules/inventory/index.ts';
import { postgresql } from '../../src/modules/postgresql/index.ts';
import { openPlatform, type Platform, type Setup } from '../helpers/platform.ts';
import { hasStopped, describeOutcome } from '../helpers/slack/runs.ts';

const MODULES = [createInventory([postgresql]), createBase([postgresql]), postgresql];

const LOST = 'db-master-01';
const COMMAND = `failover postgresql --emergency ${LOST}`;

describe('an emergency failover, from the slash command to the new leader', () => {
  let platform: Platform;
  let setup: Setup;
  let hetzner: HetznerSandbox;
  let reconnect: (() => Promise<void>) | undefined;

  beforeAll(async () => {
    platform = await openPlatform(MODULES);
    await openCredentials(platform.site.credentialsDirectory).save('postgresql', postgresql.credentials, 'generated');
  });

  afterAll(async () => {
    await platform.close();
  });

  beforeEach(async () => {
    const servers = loadInventory(platform.inventoryFile).hosts.map(({ name, privateIp }) => ({ name, privateIp }));
    hetzner = await startHetznerSandbox({ servers, actionMs: 10, onPower: platform.fleet.power.touch });
    const deployed = ['postgresql/deploy-server.sh', 'postgresql/deploy-cluster.sh', 'postgresql/deploy-proxy.sh'];
    for (const one of platform.fleet.world.values()) {
      const isServer = one.name === LOST || one.name.startsWith('db-slave-');
      one.deployed = new Set([...BASE_DEPLOYED, ...(isServer ? deployed.slice(0, 2) : deployed.slice(2))]);
    }
  });

  afterEach(async () => {
    await setup.close();
    await hetzner.close();
    await reconnect?.();
    reconnect = undefined;
  });

  async function open(token = hetzner.token): Promise<void> {
    setup = await platform.openSetup(token === '' ? undefined : { ...hetzner, token });
    await setup.openBot();
  }

  const disconnect = async () => (reconnect = await platform.fleet.lines.get(LOST)?.refuse());

  /** Runs the emergency failover with its two approvals, until it ends or pauses. */
  async function failOver(): Promise<RunState> {
    const run = await setup.run('operator', COMMAND);
    for (const person of ['approver', 'approver2']) await setup.decide(person, run, 'approve');
    return setup.when(run, hasStopped);
  }

  const powerRequests = () => hetzner.exchanges.filter(({ method }) => method === 'POST').map(({ path }) => path);

  async function listSteps({ runId }: RunState): Promise<string[]> {
    const events = await setup.engine.events(runId);
    return events.flatMap(({ body }) => (body.type === 'host.finished' ? [`${body.step} ${body.outcome}`] : []));
  }

  it('shows what may be lost, and after two approvals powers the lost host off before it promotes a replica', async () => {
    await open();
    await disconnect();
    const done = await failOver();
    expect(describeOutcome(done)).toMatch(/^ok/);
    expect(await listSteps(done)).toEqual(['fence ok', 'promote ok', 'promote ok', 'proxies ok', 'proxies ok']);
    expect(powerRequests()).toEqual([`/servers/${hetzner.server(LOST).id}/actions/poweroff`]);
    expect(hetzner.server(LOST).status).toBe('off');
    const plan = JSON.stringify(done.preview);
    expect(plan).toContain('0 bytes behind: no acknowledged write is lost');
    expect(plan).toContain('db-master-01 is part of postgresql');
    expect(JSON.stringify(done.steps)).toContain('reboot db-master-01 --hard');
  });

  it('promotes no replica if the lost host can not be powered off', async () => {
    await open(hetzner.readOnlyToken);
    await disconnect();
    const stopped = await failOver();
    expect(stopped.status).toBe('paused');
    expect(await listSteps(stopped)).toEqual(['fence failed']);
    expect(hetzner.server(LOST).status).toBe('running');
  });

  it('is refused before approval if the host is reachable or the worker has no token', async () => {
    await open();
    const refused = async () => setup.when(await setup.run('operator', COMMAND), hasStopped);
    expect(describeOutcome(await refused())).toMatch(/^paused: .*reachable over SSH/);
    await setup.close();
    await open('');
    await disconnect();
    expect(describeOutcome(await refused())).toMatch(/^paused: .*HCLOUD_TOKEN is not set/);
    expect(powerRequests()).toEqual([]);
  });
});
