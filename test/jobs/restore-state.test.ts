import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Redis } from 'ioredis';
import { startPrivateRedis, type PrivateRedis } from '../../sandbox/redis.ts';
import { hashJson } from '../../src/core/hash.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { openEngine, type Engine } from '../../src/jobs/engine.ts';
import { openLocks } from '../../src/jobs/locks/locks.ts';
import { requireEmptyRedis, restoreState } from '../../src/jobs/restore-state.ts';
import { openRedis } from '../../src/jobs/store/redis.ts';
import { buildPlan, changeStep, OLGA } from '../helpers/runs.ts';

const prefix = 'own';
const plan = buildPlan([changeStep('servers', ['redis-01'])]);
const WHY = { owner: 'Olga', reason: 'deploy redis' };

describe("KeyBuzz's state after a restore", () => {
  const directory = mkdtempSync(join(tmpdir(), 'keybuzz-restore-'));
  const socket = join(directory, 'socket');
  let server: PrivateRedis;
  let engine: Engine;
  let redis: Redis;

  const locate = (database: number) => parseRedisUrl(`${server.url}/${database}`);
  const open = (database: number) =>
    openEngine({ endpoint: locate(database), prefix, sweepMs: 1000, warn: () => undefined });

  beforeAll(async () => {
    server = await startPrivateRedis(undefined, ['--unixsocket', socket]);
    const [old, oldRedis] = [open(2), openRedis(locate(2))];
    const gate = { approvals: 0, risk: 'disruptive', expiresAfterSeconds: 60 } as const;
    const request = { command: 'deploy redis', plan, planHash: hashJson(plan), gate, person: OLGA, previewOnly: false };
    for (const interaction of ['has the lock', 'waits for it']) {
      const { state } = await old.startRun({ ...request, origin: { via: 'terminal', channel: '' }, interaction });
      await openLocks(oldRedis, prefix).acquire(state.runId, plan.locks, WHY);
    }
    await openLocks(oldRedis, prefix).acquireForPerson('minio', { ...WHY, ownerId: 'olga', interaction: 'lock' });
    await oldRedis.lpush('{own}:interaction:wait', 'unfreeze');
    await old.close();
    oldRedis.disconnect();
    await restoreState({ socket, database: 2, prefix }, locate(0));
    [engine, redis] = [open(0), openRedis(locate(0))];
  });

  afterAll(async () => {
    redis.disconnect();
    await engine.close();
    await server.stop();
    rmSync(directory, { recursive: true });
  });

  it('is frozen, with an intact audit log', async () => {
    expect((await engine.frozen())?.reason).toContain('restored');
    expect(await engine.audit.verify()).toMatchObject({ runs: 2, faults: [] });
  });

  it('continues no run, and no waiting command', async () => {
    const runs = await engine.runs({ limit: 9, openOnly: false });
    expect(runs.map(({ ending }) => ending?.ending)).toEqual(['abandoned', 'abandoned']);
    expect(await redis.keys('*:interaction:*')).toEqual([]);
  });

  it("has freed the locks of runs, but not people's", async () => {
    const locks = openLocks(redis, prefix);
    expect(await locks.acquire('next', plan.locks, WHY)).toMatchObject({ taken: true });
    expect(await locks.acquire('next', ['minio'], WHY)).toMatchObject({ taken: false });
  });

  it('still expires what would have expired', async () => {
    expect(await redis.ttl('{own}:idempotency:lock')).toBeGreaterThan(0);
  });

  it('is not overwritten by another restore', async () => {
    await expect(requireEmptyRedis(locate(0))).rejects.toThrow('is not empty');
  });
});
