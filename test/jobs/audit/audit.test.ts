import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { enterEnds, openAuditLog } from '../../../src/jobs/audit/audit-log.ts';
import { openBase, type Base } from '../../../src/jobs/engine.ts';
import { openEngine, type Engine } from '../../../src/jobs/index.ts';
import { openLocks } from '../../../src/jobs/locks/locks.ts';
import type { WorkerContext } from '../../../src/jobs/steps/worker-context.ts';
import { createKeys } from '../../../src/jobs/store/keys.ts';
import { openRedis } from '../../../src/jobs/store/redis.ts';
import { openLog } from '../../../src/jobs/store/run-log.ts';
import { startAdvancing } from '../../../src/jobs/worker/worker.ts';
import { verifiedMessage } from '../../../src/presenters/audit-messages.ts';
import { plainText } from '../../../src/presenters/message/rich-text.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { ANDRE, changeStep, OLGA, buildPlan, requested } from '../../helpers/runs.ts';
import { stub } from '../../helpers/stub.ts';

const EVER = { sinceMs: 0, untilMs: Number.MAX_SAFE_INTEGER };

describe('the audit, on a real Redis', () => {
  let server: PrivateRedis;
  let redis: ReturnType<typeof openRedis>;
  let engine: Engine;
  let prefix: string;

  beforeAll(async () => {
    server = await startRedis();
    redis = openRedis(parseRedisUrl(server.url));
  });
  beforeEach(() => {
    prefix = freshPrefix();
    engine = openEngine({ endpoint: parseRedisUrl(server.url), prefix, sweepMs: 1000, warn: () => undefined });
  });
  afterEach(() => engine.close());
  afterAll(async () => {
    redis.disconnect();
    await server.stop();
  });

  let asked = 0;
  async function start(module: string): Promise<string> {
    const plan = buildPlan([changeStep('install', ['redis-01'])], { module, title: `deploy ${module}` });
    const { type, ...body } = requested(plan);
    expect(type).toBe('run.requested');
    return (await engine.startRun({ ...body, interaction: `asked-${(asked += 1)}` })).state.runId;
  }
  const cancel = (runId: string) =>
    engine.cancel({ runId, person: ANDRE, via: 'slack', interaction: `cancel ${runId}` });
  const whats = async (query: object, limit = 50) =>
    (await engine.audit.entries({ ...EVER, ...query }, limit)).entries.map(({ what, about }) => `${what} ${about}`);

  it('lists who decided what, newest first, filtered by person, module, verb and time', async () => {
    await cancel(await start('redis'));
    await start('postgresql');
    await engine.freeze(ANDRE, 'the site is dark', 'turn-1');
    expect(await whats({})).toEqual([
      'frozen ',
      'run.requested deploy postgresql',
      'cancel.requested deploy redis',
      'run.requested deploy redis',
    ]);
    expect(await whats({ isMeant: ({ id }: { id: string }) => id === OLGA.id })).toHaveLength(2);
    expect(await whats({ module: 'redis' })).toEqual(['cancel.requested deploy redis', 'run.requested deploy redis']);
    expect(await whats({ verb: 'freeze' })).toEqual(['frozen ']);
    expect(await whats({ sinceMs: engine.nowMs() + 60_000 })).toEqual([]);
    const bounded = await engine.audit.entries(EVER, 1);
    expect([bounded.entries.length, bounded.more]).toEqual([1, 3]);
  });

  it('exports whole logs as written, including the audit log, and respects the size limit', async () => {
    const run = await start('redis');
    await engine.lock('redis', { person: OLGA, reason: 'disk', interaction: 'lock-1' });
    const { lines, isCut } = await engine.audit.lines(EVER, 1_000_000);
    const events = lines.map((text) => JSON.parse(text) as Record<string, unknown>);
    expect(isCut).toBe(false);
    expect(events.map((event) => event.run ?? event.auditLog)).toEqual([run, true]);
    const [written] = await engine.events(run);
    expect(events[0]).toMatchObject({ seq: 1, hash: written?.hash, body: { type: 'run.requested' } });
    expect(await engine.audit.lines(EVER, 10)).toEqual({ lines: [], isCut: true });
  });

  it('verifies every chain, and finds events and logs that were changed, deleted or hidden', async () => {
    const keys = createKeys(prefix);
    const [whole, cut, changed, gone, hidden] = await Promise.all(
      ['redis', 'redis', 'redis', 'redis', 'redis'].map(start),
    );
    for (const run of [whole, cut, changed]) await cancel(run ?? '');
    await engine.freeze(OLGA, '', 'turn-2');
    await engine.unfreeze(OLGA, '', 'turn-3');
    const before = await engine.audit.verify();
    expect(before).toMatchObject({ runs: 5, events: 8, entries: 2, faults: [] });

    await redis.xdel(keys.log(cut ?? ''), '1-0');
    const [entry] = await redis.xrange(keys.log(changed ?? ''), '2-0', '2-0');
    await redis.xdel(keys.log(changed ?? ''), '2-0');
    const forged = (entry?.[1][1] ?? '').replace('"andre"', '"ada"');
    await redis.del(keys.log(gone ?? ''));
    await redis.zrem(keys.runs, hidden ?? '');
    await redis.eval("return redis.call('XSETID', KEYS[1], '1-0')", 1, keys.log(changed ?? ''));
    await redis.xadd(keys.log(changed ?? ''), '2-0', 'event', forged, 'hash', entry?.[1][3] ?? '');
    const newest = await redis.xrevrange(keys.auditLog, '+', '-', 'COUNT', 1);
    await redis.xdel(keys.auditLog, '1-0');
    const { faults, auditLogHead } = await engine.audit.verify();
    expect(auditLogHead).toBe(newest[0]?.[1][3]);
    const reported = faults.map(({ run, kind, text }) => `${run} ${kind} ${text}`).sort();
    expect(reported).toEqual(
      [
        `${cut} changed event 1 was changed, or the one before it is missing`,
        `${changed} changed event 2 was changed, or the one before it is missing`,
        `${gone} no-log its log is missing`,
        `${hidden} not-listed it has a log, but is missing from the list of runs`,
        ' changed entry 1 was changed, or the one before it is missing',
      ].sort(),
    );
  });

  it('does not call an empty database intact', async () => {
    expect(plainText(verifiedMessage(await engine.audit.verify()).title)).toBe('Audit log is empty');
  });

  describe('of runs that have ended', () => {
    let base: Base;
    beforeEach(() => {
      base = openBase({ endpoint: parseRedisUrl(server.url), prefix, sweepMs: 1000, warn: () => undefined });
    });
    afterEach(() => base.close());

    async function ended(): Promise<string> {
      const run = await start('redis');
      const log = openLog(base.store, run);
      await log.refresh();
      await log.append(() => ({ type: 'run.ended', ending: 'ok', reason: '', fix: '' }));
      return run;
    }
    const reported = async () =>
      (await engine.audit.verify()).faults.map(({ run, kind, text }) => `${run} ${kind}: ${text}`);
    const cutTail = async (run: string) => {
      const key = createKeys(prefix).log(run);
      await redis.xdel(key, '2-0');
      // A careful forger would do this, too.
      await redis.eval("return redis.call('XSETID', KEYS[1], '1-0')", 1, key);
    };

    it('finds a log that was cut at its end, and one that was deleted everywhere', async () => {
      const [, cut, gone] = [await ended(), await ended(), await ended()];
      await start('redis');
      await enterEnds(base.store);
      expect(await engine.audit.verify()).toMatchObject({ runs: 4, entries: 0, faults: [] });
      await cutTail(cut);
      await redis.del(createKeys(prefix).log(gone));
      await redis.zrem(createKeys(prefix).runs, gone);
      expect((await reported()).sort()).toEqual(
        [
          `${cut} cut: the end of its log is missing: 1 of 2 events are left`,
          `${gone} no-log: its log is missing, and so is its place in the list of runs`,
        ].sort(),
      );
    });

    it.each([[['2-0']], [['1-0', '2-0']]])('finds an audit log without its last entries %j', async (ids) => {
      await engine.freeze(OLGA, '', 'turn-5');
      await ended();
      expect(await reported()).toEqual([]);
      await enterEnds(base.store);
      await redis.xdel(createKeys(prefix).auditLog, ...ids);
      expect(await reported()).toEqual([' cut: entries are missing: it lacks the end of 1 run']);
    });

    it('enters each run once, even if several workers do so at the same time', async () => {
      const run = await ended();
      await Promise.all([enterEnds(base.store), enterEnds(base.store), enterEnds(base.store)]);
      const entries = await openAuditLog(base.store).events();
      const last = (await engine.events(run)).at(-1);
      expect(entries.map(({ body }) => body)).toEqual([
        { type: 'runs.ended', runs: [{ run, seq: 2, hash: last?.hash }] },
      ]);
      expect(await redis.smembers(createKeys(prefix).ends)).toEqual([]);
    });

    it('enters the others when one end is malformed', async () => {
      const run = await ended();
      await redis.sadd(createKeys(prefix).ends, 'whatever');
      await enterEnds(base.store);
      const [entry] = await openAuditLog(base.store).events();
      expect(entry?.body).toMatchObject({ runs: [{ run }] });
      expect(await redis.smembers(createKeys(prefix).ends)).toEqual([]);
    });

    it("are entered by a worker's sweep", async () => {
      const run = await ended();
      const locks = openLocks(redis, prefix);
      const context = stub<WorkerContext>({
        ...base,
        locks,
        modules: [],
        worker: 'w',
        leaseMs: 1000,
        warn: () => undefined,
      });
      const endpoint = parseRedisUrl(server.url);
      const stop = await startAdvancing(context, { endpoint, concurrency: 1, sweepMs: 50 });
      const entered = async () => (await openAuditLog(base.store).events()).length > 0;
      for (let round = 0; round < 400 && !(await entered()); round += 1) await delay(50);
      await stop();
      await cutTail(run);
      expect(await reported()).toHaveLength(1);
    });

    it('compares with the newest end of a log that continued after the first one', async () => {
      const run = await ended();
      const log = openLog(base.store, run);
      await log.refresh();
      await log.append(() => ({ type: 'locks.released' }));
      await enterEnds(base.store);
      const key = createKeys(prefix).log(run);
      await redis.xdel(key, '3-0');
      await redis.eval("return redis.call('XSETID', KEYS[1], '2-0')", 1, key);
      expect(await reported()).toEqual([`${run} cut: the end of its log is missing: 2 of 3 events are left`]);
    });

    it('finds an end in the audit log that was forged to match', async () => {
      const run = await ended();
      await enterEnds(base.store);
      await cutTail(run);
      const { auditLog } = createKeys(prefix);
      const [entry] = await redis.xrange(auditLog, '1-0', '1-0');
      const forged = (entry?.[1][1] ?? '').replace('"seq":2', '"seq":1');
      await redis.del(auditLog);
      await redis.xadd(auditLog, '1-0', 'event', forged, 'hash', entry?.[1][3] ?? '');
      expect(await reported()).toContain(' changed: entry 1 was changed, or the one before it is missing');
    });

    it('lists no ends from the audit log, but exports its whole chain', async () => {
      const run = await ended();
      await enterEnds(base.store);
      await engine.freeze(OLGA, '', 'turn-4');
      expect((await whats({})).sort()).toEqual(['frozen ', 'run.ended deploy redis', 'run.requested deploy redis']);
      const { lines } = await engine.audit.lines(EVER, 1_000_000);
      const events = lines.map((text) => JSON.parse(text) as Record<string, unknown>);
      expect(events.map((event) => event.run ?? event.seq)).toEqual([run, run, 1, 2]);
    });
  });
});
