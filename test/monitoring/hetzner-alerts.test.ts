import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { Secret } from '../../src/core/secret.ts';
import { openHetzner } from '../../src/hetzner/index.ts';
import { alarming } from '../../src/monitoring/alerts/state.ts';
import { feed } from '../../src/monitoring/alerts/feed.ts';
import { lb } from '../../src/modules/lb/index.ts';
import type { WorkerContext } from '../../src/jobs/steps/worker-context.ts';
import { hetznerSource } from '../../src/monitoring/sources/hetzner.ts';
import { saveActionRequest } from '../../src/jobs/audit/hetzner-requests.ts';
import { causeOfAlert } from '../../src/presenters/alert-messages.ts';
import { startRedis, type PrivateRedis } from '../helpers/redis.ts';
import { OLGA } from '../helpers/runs.ts';
import { inventory, startProject, type TestProject } from '../hetzner/project.ts';
import { openTimeline, type Timeline } from '../jobs/retention/timeline.ts';

const NEVER = new AbortController().signal;

let redis: PrivateRedis;
let time: Timeline;
let project: TestProject;

const act = (command: string, host: string) =>
  project.sandbox.addAction(command, { type: 'server', id: project.sandbox.server(host).id });

/** One round of the monitor. Returns what alarms. */
async function poll(more: Partial<WorkerContext> = {}): Promise<string[]> {
  const { alerts, store } = time;
  const context = { store, hetzner: project.hetzner, inventory, ...more };
  const { alert } = await feed(alerts, hetznerSource, { context, alerts, module: lb, signal: NEVER });
  return alert === undefined ? [] : alarming(alert).map(([key]) => key);
}

beforeAll(async () => {
  redis = await startRedis();
});
afterAll(() => redis.stop());
beforeEach(async () => {
  time = openTimeline(redis);
  project = await startProject();
  project.sandbox.world.firewalls.set(7, { id: 7, name: 'internal' });
  act('rebuild_server', 'crm-01');
  await poll();
});
afterEach(() => Promise.all([time.close(), project.sandbox.close()]));

describe('actions at Hetzner', () => {
  it('from before the first poll raise no alert, and a poll takes five requests', async () => {
    expect([await poll(), project.sandbox.exchanges.length]).toEqual([[], 10]);
  });

  it('that no run made alert at once, also unknown ones', async () => {
    for (const command of ['rebuild_server', 'enable_rescue', 'reset_password', 'stop_server', 'detach_volume'])
      act(command, 'backup-01');
    project.sandbox.addAction('set_firewall_rules', { type: 'firewall', id: 7 });
    expect(await poll()).toEqual([
      'Rebuild of backup-01',
      'Rescue system for backup-01',
      'Root password reset of backup-01',
      'Power-off of backup-01',
      'Action detach_volume on backup-01',
      'Rule change of firewall internal',
    ]);
  });

  it('alert on a deleted or renamed server without a listed action', async () => {
    const { world, server } = project.sandbox;
    world.servers.delete(server('backup-01').id);
    world.firewalls.clear();
    server('redis-01').name = 'test';
    expect(await poll()).toEqual([
      'Renaming of redis-01 to test',
      'Deletion of backup-01',
      'Deletion of firewall internal',
    ]);
  });

  it('that are routine neither alert nor hide another one', async () => {
    act('rebuild_server', 'backup-01');
    for (let image = 0; image < 120; image += 1) act('create_image', 'db-master-01');
    act('attach_volume', 'k8s-worker-01');
    act('reset_server', 'app-01');
    const otherHosts = inventory.hosts.filter(({ name }) => name === 'app-01');
    expect(await poll({ inventory: { ...inventory, otherHosts } })).toEqual(['Rebuild of backup-01']);
  });

  it('alert until somebody acknowledges them, and again when they are repeated', async () => {
    const acknowledge = () => time.alerts.apply('hetzner', { type: 'acknowledge', at: time.now(), person: OLGA });
    act('reset_password', 'backup-01');
    await poll();
    await time.passDays(40);
    expect(await poll()).toHaveLength(1);
    await acknowledge();
    act('reset_password', 'backup-01');
    expect(await poll()).toHaveLength(1);
    await acknowledge();
    expect(await poll()).toEqual([]);
  });

  it('of a run raise no alert even if the response is lost, but excuse no second one', async () => {
    const hetzner = openHetzner({ ...project.settings, announce: (request) => saveActionRequest(time.store, request) });
    const work = { host: 'db-master-01', address: '10.0.0.120', ports: [], partOf: [], instead: '' };
    project.sandbox.fault({ kind: '423', method: 'POST' });
    project.sandbox.fault({ kind: 'lost', method: 'POST' });
    await hetzner.powerOff(
      { do: 'fence', ...work, bootScript: { script: '', scriptHash: '' } },
      { isApproved: () => Promise.resolve(true), openPorts: () => Promise.resolve([]), timeoutMs: 20_000 },
      NEVER,
    );
    await time.passDays(1);
    expect(await poll()).toEqual([]);
    act('stop_server', 'db-master-01');
    expect(await poll()).toEqual(['Power-off of db-master-01']);
  });

  it('are not excused by a request for something else, or by one that never arrived', async () => {
    await saveActionRequest(time.store, {
      server: project.sandbox.server('redis-01').id,
      command: 'reset_server',
      after: 0,
    });
    act('reset_server', 'redis-02');
    act('stop_server', 'redis-01');
    await time.passDays(0.01);
    expect(await poll()).toHaveLength(2);
    act('reset_server', 'redis-01');
    expect(await poll()).toHaveLength(3);
  });

  it("alert when they can't be read, and none is missed meanwhile", async () => {
    const hetzner = openHetzner({ ...project.settings, token: new Secret('HCLOUD_TOKEN', 'revoked-by-somebody') });
    act('rebuild_server', 'backup-01');
    for (let round = 0; round < 3; round += 1) await poll({ hetzner });
    const { alert } = await time.alerts.subject('hetzner');
    expect(alert && causeOfAlert(alert).headline).toBe("Can't check the actions at Hetzner");
    expect(await poll()).toContain('Rebuild of backup-01');
  });
});
