import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { openAuditLog } from '../../../src/jobs/audit/audit-log.ts';
import { openBase } from '../../../src/jobs/engine.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import { firstBrokenEvent } from '../../../src/jobs/store/verify-chain.ts';
import { createBase } from '../../../src/modules/base/index.ts';
import { createInventory } from '../../../src/modules/inventory/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { ANDRE, OLGA } from '../../helpers/runs.ts';
import { openWorkerBench, type WorkerBench } from '../../helpers/worker-bench.ts';

const HOSTS = ['install-01', 'redis-01', 'redis-02', 'redis-03', 'haproxy-01', 'haproxy-02'];
const OF = [redis, createBase([redis]), createInventory([redis])];
const BASE = 'base/deploy-host.sh';
const SERVER = 'redis/deploy-server.sh';
const ALL = { verb: 'deploy', module: 'all' } as const;

describe('a freeze, on a real Redis and simulated hosts', () => {
  let server: PrivateRedis;
  let bench: WorkerBench;

  beforeAll(async () => {
    server = await startRedis();
  });
  beforeEach(async () => {
    bench = await openWorkerBench(server, HOSTS, OF, { isBare: true });
  });
  afterEach(() => bench.close());
  afterAll(() => server.stop());

  async function prompted(): Promise<RunState> {
    return bench.reached(await bench.start(ALL), 0, 'waiting-approval');
  }
  const touched = (state: RunState) => state.steps.flatMap(({ hosts }) => hosts.filter(({ attempt }) => attempt > 0));

  it('refuses an approved run that has changed nothing yet, and releases its locks', async () => {
    await bench.startWorker();
    const { runId, seq } = await prompted();
    await bench.engine.freeze(ANDRE, 'the site is dark', 'turn-1');
    await bench.approve(runId);
    const ended = await bench.reached(runId, seq, 'ended', 'paused');
    expect(ended.ending?.ending).toBe('refused');
    expect(ended.ending?.reason).toBe('André started a change freeze: the site is dark.');
    expect(ended.ending?.fix).toContain('Then start it again: `deploy all`.');
    expect(touched(ended).filter(({ changes }) => changes.length > 0)).toEqual([]);
    expect(await bench.engine.locks()).toEqual([]);
  });

  it('pauses a run after the work in progress; a resume continues it once the freeze is lifted', async () => {
    await bench.startWorker();
    const { runId, seq } = await prompted();
    const slow = bench.fleet.world.get('install-01');
    if (slow === undefined) throw new Error('no install-01');
    slow.pace = 0.5;
    await bench.approve(runId);
    await bench.until(() => bench.fleet.world.get('redis-01')?.deployed.has(BASE) === true);
    await bench.engine.freeze(OLGA, '', 'turn-2');
    const stopped = await bench.reached(runId, seq, 'ended', 'paused');
    expect(stopped.pause?.reason).toBe('Olga started a change freeze.');
    expect(stopped.pause?.fix).toContain(`resume ${runId}`);
    expect(touched(stopped).filter(({ status }) => status !== 'ok')).toEqual([]);
    expect(bench.fleet.world.get('redis-01')?.deployed.has(SERVER)).toBe(false);

    const early = await bench.resume(runId);
    const again = await bench.reached(runId, early.seq, 'paused');
    expect(again.pause?.reason).toBe('Olga started a change freeze.');
    await bench.engine.unfreeze(ANDRE, 'over', 'turn-3');
    const { seq: from } = await bench.resume(runId);
    const ended = await bench.reached(runId, from, 'ended', 'paused');
    expect([ended.ending?.ending, ended.pause]).toEqual(['ok', undefined]);
  });

  it('does not stop a break-glass run, which is listed until somebody else has reviewed it', async () => {
    await bench.startWorker();
    await bench.engine.freeze(ANDRE, '', 'turn-4');
    const runId = await bench.start(ALL, { reason: 'redis is away' });
    const ended = await bench.reached(runId, 0, 'ended', 'paused');
    expect(ended.ending?.ending).toBe('ok');
    expect(ended.approval).toBeUndefined();
    expect((await bench.engine.unreviewed()).map((run) => run.runId)).toEqual([runId]);

    const vote = { runId, via: 'slack', interaction: 'x', note: 'right so' };
    const own = { ...vote, interaction: 'y' };
    await expect(bench.engine.review({ ...own, person: OLGA })).rejects.toMatchObject({
      code: 'KEYBUZZ_SELF_APPROVAL',
    });
    const reviewed = await bench.engine.review({ ...vote, person: ANDRE });
    expect(reviewed.review).toMatchObject({ person: ANDRE, note: 'right so' });
    expect(await bench.engine.unreviewed()).toEqual([]);
    await expect(
      bench.engine.review({ ...vote, interaction: 'z', person: { id: 'ada', name: 'Ada' } }),
    ).rejects.toMatchObject({
      code: 'KEYBUZZ_DECIDED_ALREADY',
    });
    expect((await bench.engine.review({ ...vote, person: ANDRE })).seq).toBe(reviewed.seq);
  });
});

describe('the kill switch', () => {
  let server: PrivateRedis;
  beforeAll(async () => {
    server = await startRedis();
  });
  afterAll(() => server.stop());

  it('takes effect once, however many people use it at the same time, and each use is in the audit log', async () => {
    const bench = await openWorkerBench(server, HOSTS, OF);
    const { engine, prefix } = bench;
    const both = await Promise.all([engine.freeze(OLGA, 'one', 'turn-5'), engine.freeze(ANDRE, 'two', 'turn-6')]);
    expect(both[0]).toEqual(both[1]);
    expect(await engine.frozen()).toEqual(both[0]);
    await engine.lock('redis', { person: OLGA, reason: 'disk', interaction: 'lock-1' });
    await engine.lock('redis', { person: OLGA, reason: 'disk', interaction: 'lock-2' });
    await engine.unlock('redis', OLGA, 'unlock-1');
    const lifted = await Promise.allSettled([
      engine.unfreeze(OLGA, '', 'turn-7'),
      engine.unfreeze(ANDRE, '', 'turn-8'),
    ]);
    expect(lifted.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
    expect(await engine.frozen()).toBeUndefined();

    const endpoint = { kind: 'single', host: '127.0.0.1', port: server.port, db: 0, tls: false } as const;
    const nobody = { username: undefined, password: undefined };
    const base = openBase({ endpoint: { ...endpoint, ...nobody }, prefix, sweepMs: 1000, warn: () => undefined });
    const auditLog = openAuditLog(base.store);
    const types = (await auditLog.events()).map(({ body }) => body.type);
    expect(types).toEqual(['frozen', 'lock.held', 'lock.dropped', 'unfrozen']);
    const written: Record<string, unknown>[] = await auditLog.events();
    expect(firstBrokenEvent(written)).toBeUndefined();
    const changed = written.with(1, { ...written[1], at: '2020-01-01T00:00:00.000Z' });
    expect(firstBrokenEvent(changed)).toBe(2);
    await base.close();
    await bench.close();
  });
});
