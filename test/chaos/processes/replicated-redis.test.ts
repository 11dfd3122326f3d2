import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { openMonitoredEngine, type MonitoredEngine } from '../../../src/monitoring/index.ts';
import { countReplicas } from '../../../src/jobs/store/redis.ts';
import { until } from '../../fleet/host/process.ts';
import { freshPrefix } from '../../helpers/redis.ts';
import { changeDelivery } from '../../helpers/slack/delivery.ts';
import { startSentinelRedis, type SentinelRedis } from '../../helpers/sentinel.ts';
import { observation } from '../../helpers/played-alerts.ts';
import { report } from '../../monitoring/report.ts';

const NOT_REPLICATED = { code: 'KEYBUZZ_REDIS_NOT_REPLICATED' };
const CLICK = { userId: 'U0OPERATOR', teamId: 'T0', channel: 'C0OPS', text: 'runs' };

describe('behind Sentinel', () => {
  let guarded: SentinelRedis;
  let engine: MonitoredEngine;
  let thaw: () => void = () => undefined;

  beforeAll(async () => {
    guarded = await startSentinelRedis();
    const endpoint = parseRedisUrl(guarded.url);
    engine = openMonitoredEngine({ endpoint, prefix: freshPrefix(), sweepMs: 1_000, warn: () => undefined });
    await engine.ping();
  });

  // A stopped process can't be ended.
  afterEach(() => thaw());

  afterAll(async () => {
    await engine.close();
    await guarded.stop();
  });

  it('no write succeeds until a replica confirms it: interactions, alerts, message refs, locks', async () => {
    const person = { id: 'olga', name: 'Olga Operator' };
    const writes: ((key: string) => Promise<unknown>)[] = [
      (key) => engine.persistInteraction({ ...CLICK, key }),
      () => report(engine.alerts, 'am-disk', [observation('full', 'fail')]),
      () => changeDelivery(engine.messageRefs, 'lusab-babad'),
      () => changeDelivery(engine.alerts.messageRefs, 'am-disk-1'),
      (reason) =>
        engine
          .lock('redis', { person, reason, interaction: `lock ${reason}` })
          .then(() => engine.unlock('redis', person, `unlock ${reason}`)),
    ];
    for (const write of writes) await write('before');
    thaw = guarded.freezeReplicas();
    const outcomes = await Promise.allSettled(writes.map((write) => write('while')));
    expect(outcomes).toEqual(
      writes.map(() => ({ status: 'rejected', reason: expect.objectContaining(NOT_REPLICATED) })),
    );
  });

  it('no write succeeds until both replicas confirm it, since Sentinel may promote either; one that hangs does not count', async () => {
    const save = () => changeDelivery(engine.messageRefs, 'lusab-babad');
    const master = new Redis({ port: guarded.port });
    await until('both follow again', 30_000, async () => {
      return countReplicas(await master.info('replication')) === 2 || undefined;
    });
    master.disconnect();
    thaw = guarded.freezeReplicas(1);
    await expect(save()).rejects.toMatchObject(NOT_REPLICATED);
    await until(
      'it does not count',
      30_000,
      async () =>
        await save().then(
          () => true,
          () => undefined,
        ),
    );
  });
});

describe('connected replicas', () => {
  const info = (...replicas: string[]) =>
    ['# Replication', 'role:master', ...replicas, 'master_repl_offset:9'].join('\r\n');
  const replica = (at: number, state: string, lag: number) =>
    `slave${at}:ip=10.0.0.${at},port=6379,state=${state},offset=9,lag=${lag},type=replica`;

  it.each([
    ['none', info(), 0],
    ['two', info(replica(0, 'online', 0), replica(1, 'online', 1)), 2],
    ['one in its initial sync', info(replica(0, 'send_bulk', 0), replica(1, 'online', 1)), 1],
    ['one that hangs', info(replica(0, 'online', 6), replica(1, 'online', 5)), 1],
  ])('are counted from INFO replication: %s', (_, info, count) => {
    expect(countReplicas(info)).toBe(count);
  });
});
