import { readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { startRunningFleet } from '../../sandbox/demo/running-fleet.ts';
import { viewRun } from '../../src/commands/index.ts';
import { MODULES } from '../../src/modules/index.ts';
import { progressLines } from '../../src/terminal/follow.ts';
import { openPlatform, type Platform, type Setup } from '../helpers/platform.ts';
import { findMessages, readable } from '../helpers/slack/messages.ts';
import { hasStopped } from '../helpers/slack/runs.ts';

const TERMINAL = {
  style: { columns: 100, isColour: false, timeZone: 'UTC' },
  approvers: { mention: [], isSelfAllowed: false, isAlone: false, needsCode: false },
  withChecks: false,
  withDiff: false,
};

describe('adopt all, on a running fleet without MinIO', () => {
  let platform: Platform;
  let setup: Setup;
  beforeAll(async () => {
    platform = await openPlatform(MODULES);
    startRunningFleet(platform.fleet.world, platform.site);
    for (const host of platform.fleet.world.values()) {
      if (host.name.startsWith('minio-')) Object.assign(host, { deployed: new Set(), containers: [] });
    }
    setup = await platform.openSetup();
    await setup.openBot();
  });
  afterAll(async () => {
    await setup.close();
    await platform.close();
  });

  const type = (text: string) => setup.type('olga', ...text.split(' '));
  const approved = async (text: string) => setup.type('anne', 'approve', (await type(text)).runId);
  const listAdopted = async () => (await setup.engine.adopted()).sort();

  /** Takes a file of credentials away until the returned function is called. */
  function hide(name: string): () => void {
    const file = join(platform.site.importDirectory, name);
    renameSync(file, `${file}.away`);
    return () => renameSync(`${file}.away`, file);
  }

  it('adopts with one approval what it could both before and after it, and names the rest', async () => {
    const restoreRabbitmq = hide('rabbitmq.env');
    const run = await setup.when(await setup.run('operator', 'adopt all'), hasStopped);
    expect(await listAdopted()).toEqual([]);
    restoreRabbitmq();
    const restoreRedis = hide('redis.env');
    await setup.when(await setup.decide('approver', run, 'approve'), hasStopped);
    restoreRedis();

    expect(await listAdopted()).toEqual(['apps', 'k3s', 'mariadb', 'postgresql', 'proxysql']);
    expect(readdirSync(platform.site.credentialsDirectory)).not.toContain('rabbitmq.env');
    expect(platform.fleet.world.get('haproxy-01')?.inherited?.adoptedPorts).not.toContain(6379);
    expect(await setup.engine.locks()).toEqual([]);
    expect(readable(await setup.reportedInFull(run.runId))).toMatch(
      /Adopted postgresql, mariadb, proxysql, k3s, apps.*redis: .*REDIS_PASSWORD.*rabbitmq: .*minio: Not installed/s,
    );
    expect(findMessages(setup.slack, run.runId).map(readable).join()).toMatch(
      /Plan.*only records.*Left out.*What is wrong/s,
    );
  });

  it('exits 1 if it has to leave out a module that runs, though the others are healthy', async () => {
    await approved('adopt k3s --undo');
    expect(await listAdopted()).not.toContain('k3s');
    const restores = ['redis.env', 'rabbitmq.env'].map(hide);
    expect(await approved('adopt all')).toMatchObject({ exit: 1, reply: { state: { ending: { ending: 'ok' } } } });
    for (const restore of restores) restore();
  });

  it('adopts the rest later, under their own locks only', async () => {
    const { runId } = await approved('adopt all');
    const locks = (await setup.engine.events(runId)).flatMap(({ body }) =>
      body.type === 'locks.taken' ? [body.fences.map(({ lock }) => lock)] : [],
    );
    expect(locks).toEqual([
      ['haproxy', 'redis'],
      ['haproxy', 'rabbitmq'],
    ]);
    expect(readable(await setup.reportedInFull(runId))).toMatch(/`deploy redis` to repair.*apps: Already managed/s);
    expect(findMessages(setup.slack, runId).map(readable).join()).toMatch(
      /What is wrong.*allkeys-lru.*`maxmemory-policy noeviction`.*can't follow a failover.*type `deploy redis`/s,
    );
  });

  it('exits 0 if all that it leaves out is not installed', async () => {
    await approved('adopt k3s --undo');
    expect(await approved('adopt all')).toMatchObject({ exit: 0 });
  });

  it('names what it has adopted if a changed plan for the rest is rejected', async () => {
    for (const module of ['redis', 'rabbitmq']) await approved(`adopt ${module} --undo`);
    const { runId } = await type('adopt all');
    Object.assign(platform.fleet.world.get('queue-02')?.containers?.[0] ?? {}, { image: 'rabbitmq:4' });
    const before = await setup.engine.run(runId);
    await setup.type('anne', 'approve', runId);
    expect(progressLines(before, viewRun(await setup.engine.run(runId)), TERMINAL).join('\n')).toMatch(
      /image rabbitmq:4.*The plan has changed.*Modules +rabbitmq/s,
    );
    await setup.type('anne', 'reject', runId, 'later');
    expect(readable(await setup.reportedInFull(runId))).toContain('Adopted: redis. Not adopted: rabbitmq.');
    await approved('adopt all');
  });

  it('is refused when nothing else runs', async () => {
    const { exit, runId } = await type('adopt all');
    expect(exit).toBe(4);
    expect(readable(await setup.reportedInFull(runId))).toContain('minio: Not installed');
  });
});
