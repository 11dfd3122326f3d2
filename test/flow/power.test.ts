import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { BASE_DEPLOYED } from '../../sandbox/fleet/base.ts';
import type { SimulatedHost } from '../../sandbox/fleet/world.ts';
import { startHetznerSandbox, type HetznerSandbox } from '../../sandbox/hetzner/index.ts';
import { loadInventory } from '../../src/inventory/index.ts';
import type { RunState } from '../../src/jobs/index.ts';
import { createBase } from '../../src/modules/base/index.ts';
import { createInventory } from '../../src/modules/inventory/index.ts';
import { postgresql } from '../../src/modules/postgresql/index.ts';
import { redis } from '../../src/modules/redis/index.ts';
import { until } from '../fleet/host/process.ts';
import { openPlatform, type Platform, type Setup } from '../helpers/platform.ts';
import { hasStopped, describeOutcome } from '../helpers/slack/runs.ts';

const SERVICES = [postgresql, redis];
const MODULES = [createInventory(SERVICES), createBase(SERVICES), ...SERVICES];
const TIMEOUT_MS = 60_000;

const HOST = 'redis-02';
const HARD = `reboot ${HOST} --hard`;
/** Longer than a new worker waits before it repeats a request that its predecessor may have sent. */
const SETTLING_MS = 1_500;

describe('a reboot of a host, from the slash command to its next boot', () => {
  let platform: Platform;
  let setup: Setup;
  let hetzner: HetznerSandbox;
  /** Called when a server's power state changes at Hetzner. */
  let touch: Platform['fleet']['power']['touch'];

  beforeAll(async () => {
    platform = await openPlatform(MODULES);
  });

  afterAll(async () => {
    await platform.close();
  });

  beforeEach(async () => {
    touch = platform.fleet.power.touch;
    const servers = loadInventory(platform.inventoryFile).hosts.map(({ name, privateIp }) => ({ name, privateIp }));
    hetzner = await startHetznerSandbox({ servers, actionMs: 10, onPower: (...what) => touch(...what) });
    for (const one of platform.fleet.world.values()) one.deployed = new Set(BASE_DEPLOYED);
    setup = await platform.openSetup(hetzner);
    await setup.openBot();
  });

  afterEach(async () => {
    await setup.close();
    await hetzner.close();
  });

  /** Runs a command with these approvals, until it ends or pauses. */
  async function play(command: string, ...approvers: string[]): Promise<RunState> {
    const run = await setup.run('operator', command);
    for (const person of approvers) await setup.decide(person, run, 'approve');
    return setup.when(run, hasStopped);
  }

  function host(): SimulatedHost {
    const found = platform.fleet.world.get(HOST);
    if (found === undefined) throw new Error(`no ${HOST}`);
    return found;
  }

  const downs = () => platform.fleet.power.downs.get(HOST) ?? 0;
  const powerRequests = () => hetzner.exchanges.filter(({ method }) => method === 'POST').map(({ path }) => path);

  it('goes over SSH, holds the locks of the clusters, and ends when the same checks pass as before', async () => {
    const [before, downsBefore] = [host().bootId, downs()];
    const done = await play(`reboot ${HOST}`, 'approver');
    expect(describeOutcome(done)).toMatch(/^ok/);
    expect([host().bootId === before, downs() - downsBefore]).toEqual([false, 1]);
    expect(powerRequests()).toEqual([]);
    const events = await setup.engine.events(done.runId);
    const fences = events.flatMap(({ body }) => (body.type === 'locks.taken' ? body.fences : []));
    expect(fences.map(({ lock }) => lock)).toEqual(['base', ...redis.locks].sort());
  });

  it('resets only once although the answer is lost, the server is locked and the worker is replaced', async () => {
    const downsBefore = downs();
    hetzner.fault({ kind: '423', method: 'POST', path: 'reset', times: 2 });
    hetzner.fault({ kind: 'lost', method: 'POST', path: 'reset' });
    const done = play(HARD, 'approver', 'approver2');
    await until('the third request', TIMEOUT_MS, () => powerRequests().length >= 3 || undefined);
    await setup.replaceWorker();
    expect(describeOutcome(await done)).toMatch(/^ok/);
    expect([downs() - downsBefore, powerRequests().length]).toEqual([1, 3]);
  });

  it('says what to do if the host does not come back, and continues without a second reboot when it does', async () => {
    const downsBefore = downs();
    host().isStuck = true;
    const stopped = await play(`reboot ${HOST}`, 'approver');
    expect(describeOutcome(stopped)).toMatch(/^paused: redis-02 .*If the host comes back, resume/);
    host().isStuck = false;
    platform.fleet.power.touch(HOST, 'on');
    await setup.decide('operator', stopped, 'resume');
    expect(describeOutcome(await setup.when(stopped, hasStopped))).toMatch(/^ok/);
    expect([downs() - downsBefore, powerRequests().length]).toEqual([1, 0]);
  });

  it('refuses an orderly reboot of a host that hangs, and resets it after two approvals', async () => {
    const downsBefore = downs();
    await platform.fleet.lines.get(HOST)?.refuse();
    expect(describeOutcome(await play(`reboot ${HOST}`))).toMatch(/^refused: .*reboot redis-02 --hard/);
    const done = await play(HARD, 'approver', 'approver2');
    expect(describeOutcome(done)).toMatch(/^ok/);
    expect(JSON.stringify(done.preview)).toMatch(/hard reset.*unreachable over SSH.*redis-02 is part of redis/);
    expect(setup.slack.wire()).toMatch(/Approve hard reset of redis-02.*data that is not on its disk yet is lost/);
    expect([downs() - downsBefore, powerRequests()]).toEqual([
      1,
      [`/servers/${hetzner.server(HOST).id}/actions/reset`],
    ]);
  });

  async function turnOff(): Promise<void> {
    hetzner.server(HOST).status = 'off';
    platform.fleet.power.touch(HOST, 'off');
    await platform.fleet.power.settled();
  }

  it('powers on a host that is off, and does not reset it when the worker is replaced', async () => {
    await turnOff();
    const downsBefore = downs();
    // A slow boot: until it is up, only the run log tells the next worker that the host was powered on.
    touch = () => undefined;
    const playing = play(HARD, 'approver', 'approver2');
    await until('power', TIMEOUT_MS, () => hetzner.server(HOST).status === 'running' || undefined);
    await setup.replaceWorker();
    await delay(SETTLING_MS);
    platform.fleet.power.touch(HOST, 'on');
    const done = await playing;
    expect(describeOutcome(done)).toMatch(/^ok/);
    expect(JSON.stringify(done.preview)).toMatch(/power on .*off/);
    expect([downs() - downsBefore, powerRequests()]).toEqual([
      0,
      [`/servers/${hetzner.server(HOST).id}/actions/poweron`],
    ]);
  });

  it('refuses to reset a server that was powered on since the approval, and plans again when it is resumed', async () => {
    await turnOff();
    const run = await setup.when(await setup.run('operator', HARD), hasStopped);
    let requests = 0;
    hetzner.disturb(({ method, path }) => {
      // The first request belongs to the preview under the locks.
      if (method === 'GET' && path === '/servers' && ++requests === 2) hetzner.server(HOST).status = 'running';
      return undefined;
    });
    const approve = async () => {
      for (const person of ['approver', 'approver2']) await setup.decide(person, run, 'approve');
      return setup.when(run, hasStopped);
    };
    expect(describeOutcome(await approve())).toMatch(/^paused: .*has changed since the approval.*hard reset/);
    expect(powerRequests()).toEqual([]);
    platform.fleet.power.touch(HOST, 'on');
    await platform.fleet.power.settled();
    const { bootId } = host();
    await setup.decide('operator', run, 'resume');
    const done = await approve();
    expect(describeOutcome(done)).toMatch(/^ok/);
    expect(JSON.stringify(done.preview)).toMatch(new RegExp(`hard reset.*boot ${bootId}`));
  });
});
