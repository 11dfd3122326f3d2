import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { createExecute } from '../../../src/commands/index.ts';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { POLICY_VERBS } from '../../../src/commands/verbs/index.ts';
import { openAuditLog } from '../../../src/jobs/audit/audit-log.ts';
import type { Base } from '../../../src/jobs/engine.ts';
import type { MonitoredEngine } from '../../../src/monitoring/index.ts';
import { createKeys } from '../../../src/jobs/store/keys.ts';
import { hashScript, inventory, modules } from '../../commands/fakes.ts';
import { until } from '../../fleet/host/process.ts';
import { startRedis, openBaseAndEngine, type PrivateRedis } from '../../helpers/redis.ts';
import { ANDRE, OLGA } from '../../helpers/runs.ts';
import { report } from '../../monitoring/report.ts';

const POLICY = parsePolicy(
  `people: { ada: { name: Ada, slack: [U0ADA] } }
rules: [{ who: [ada], verbs: ['*'] }]
approvals: { disruptive: { approvals: 1, by: [ada] }, destructive: { approvals: 1, by: [ada] } }
`,
  'policy.yaml',
  { modules: ['redis'], hosts: [], verbs: POLICY_VERBS },
);
const OVERTAKEN = { code: 'KEYBUZZ_OVERTAKEN' };

describe('a repeated command about a freeze, a lock, an alert or a code', () => {
  let server: PrivateRedis;
  let base: Base;
  let engine: MonitoredEngine;

  beforeAll(async () => {
    server = await startRedis();
  });
  afterAll(() => server.stop());
  beforeEach(() => {
    [base, engine] = openBaseAndEngine(server);
  });
  afterEach(async () => {
    await Promise.all([engine.close(), base.close()]);
  });

  const entries = async () => (await openAuditLog(base.store).events()).map(({ body }) => body.type);
  const alarming = (key: string) => ({
    key,
    answer: 'fail' as const,
    value: '',
    text: '',
    severity: 'critical' as const,
  });
  const alarms = (...keys: string[]) => report(engine.alerts, 'redis', keys.map(alarming));

  it('lifts no newer freeze', async () => {
    await engine.freeze(OLGA, 'first', 'i0');
    await engine.unfreeze(OLGA, 'over', 'i1');
    const newer = await engine.freeze(ANDRE, 'second', 'i2');
    await expect(engine.unfreeze(OLGA, 'over', 'i1')).rejects.toMatchObject(OVERTAKEN);
    expect(await engine.frozen()).toEqual(newer);
    await engine.unfreeze(OLGA, 'over', 'i3');
    expect(await engine.frozen()).toBeUndefined();
    expect(await entries()).toEqual(['frozen', 'unfrozen', 'frozen', 'unfrozen']);
  });

  it('lifts no freeze that began after its refusal, and restores none that was lifted', async () => {
    await expect(engine.unfreeze(OLGA, '', 'i1')).rejects.toMatchObject({ code: 'KEYBUZZ_NOT_FROZEN' });
    await engine.freeze(ANDRE, '', 'i2');
    await expect(engine.unfreeze(OLGA, '', 'i1')).rejects.toMatchObject(OVERTAKEN);
    await engine.freeze(OLGA, '', 'i3');
    await engine.unfreeze(ANDRE, '', 'i4');
    await expect(engine.freeze(ANDRE, '', 'i2')).rejects.toMatchObject(OVERTAKEN);
    await expect(engine.freeze(OLGA, '', 'i3')).rejects.toMatchObject(OVERTAKEN);
    expect(await engine.frozen()).toBeUndefined();
  });

  it('gets the same answer as long as nothing newer was decided', async () => {
    const freeze = await engine.freeze(OLGA, '', 'i1');
    expect(await engine.freeze(OLGA, '', 'i1')).toEqual(freeze);
    await engine.unfreeze(OLGA, '', 'i2');
    await engine.unfreeze(OLGA, '', 'i2');
    const lock = await engine.lock('redis', { person: OLGA, reason: 'disk', interaction: 'i3' });
    expect(await engine.lock('redis', { person: OLGA, reason: 'disk', interaction: 'i3' })).toEqual(lock);
    await engine.unlock('redis', OLGA, 'i4');
    await engine.unlock('redis', OLGA, 'i4');
    expect(await entries()).toEqual(['frozen', 'unfrozen', 'lock.held', 'lock.dropped']);
  });

  it('takes effect once when two bots carry it out at the same time', async () => {
    const [otherBase, other] = openBaseAndEngine(server, base.store.prefix);
    await engine.freeze(OLGA, 'first', 'i0');
    // Both read before either writes.
    const { redis } = base.store;
    await redis.client('PAUSE', 60_000, 'WRITE');
    const both = Promise.allSettled([engine, other].map((one) => one.unfreeze(OLGA, '', 'i1')));
    await until('both wait', 15_000, async () => {
      const clients = String(await redis.client('LIST')).split('\n');
      return (
        clients.filter((line) => / flags=\S*b/.test(line) && line.includes(' cmd=eval ')).length === 2 || undefined
      );
    });
    await redis.client('UNPAUSE');
    expect((await both).map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled']);
    expect(await entries()).toEqual(['frozen', 'unfrozen']);
    await Promise.all([other.close(), otherBase.close()]);
  });

  it('releases no newer lock, and does not retake one that was released', async () => {
    const why = { person: OLGA, reason: 'disk' };
    await engine.lock('redis', { ...why, interaction: 'i1' });
    await engine.unlock('redis', OLGA, 'i2');
    await expect(engine.lock('redis', { ...why, interaction: 'i1' })).rejects.toMatchObject(OVERTAKEN);
    expect(await engine.locks()).toEqual([]);
    await engine.lock('redis', { ...why, interaction: 'i3' });
    await expect(engine.unlock('redis', OLGA, 'i2')).rejects.toMatchObject(OVERTAKEN);
    expect(await engine.locks()).toMatchObject([{ lock: 'redis', ownerId: 'olga' }]);
    expect(await entries()).toEqual(['lock.held', 'lock.dropped', 'lock.held']);
  });

  it('releases no lock that was taken after the first try', async () => {
    await engine.unlock('redis', OLGA, 'i1');
    await engine.lock('redis', { person: ANDRE, reason: 'disk', interaction: 'i2' });
    await expect(engine.unlock('redis', OLGA, 'i3')).rejects.toMatchObject({ code: 'KEYBUZZ_LOCK_HELD' });
    await engine.unlock('redis', ANDRE, 'i4');
    await engine.lock('redis', { person: OLGA, reason: 'disk', interaction: 'i5' });
    await expect(engine.unlock('redis', OLGA, 'i1')).rejects.toMatchObject(OVERTAKEN);
    await expect(engine.unlock('redis', OLGA, 'i3')).rejects.toMatchObject(OVERTAKEN);
    expect(await engine.locks()).toHaveLength(1);
  });

  it('acknowledges no check that joined the alert later', async () => {
    const word = { person: OLGA, interaction: 'i1' };
    await alarms('one-primary');
    expect((await engine.alerts.acknowledge('redis', word)).alert?.acknowledged?.person).toEqual(OLGA);
    expect((await engine.alerts.acknowledge('redis', word)).alert?.acknowledged?.person).toEqual(OLGA);
    await alarms('replicas');
    await expect(engine.alerts.acknowledge('redis', word)).rejects.toMatchObject(OVERTAKEN);
    expect((await engine.alerts.subject('redis')).alert?.acknowledged).toBeUndefined();
  });

  it('acknowledges no check that joined later, even if somebody else had acknowledged the alert first', async () => {
    await alarms('one-primary');
    await engine.alerts.acknowledge('redis', { person: ANDRE, interaction: 'i1' });
    await engine.alerts.acknowledge('redis', { person: OLGA, interaction: 'i2' });
    await alarms('replicas');
    const again = engine.alerts.acknowledge('redis', { person: OLGA, interaction: 'i2' });
    await expect(again).rejects.toMatchObject(OVERTAKEN);
  });

  it('acknowledges no alert that opened after its refusal', async () => {
    const word = { person: OLGA, interaction: 'i1' };
    await expect(engine.alerts.acknowledge('redis', word)).rejects.toMatchObject({ code: 'KEYBUZZ_ALERT_UNKNOWN' });
    await alarms('one-primary');
    await expect(engine.alerts.acknowledge('redis', word)).rejects.toMatchObject(OVERTAKEN);
  });

  it('neither renews a silence nor replaces or ends a newer one', async () => {
    const { alerts } = engine;
    const silence = (interaction: string, seconds: number) =>
      alerts.silence('redis', { person: OLGA, interaction, seconds, reason: '', mayBeQuiet: true });
    await silence('i1', 3600);
    await alerts.unsilence('redis', { person: ANDRE, interaction: 'i2' });
    await expect(silence('i1', 3600)).rejects.toMatchObject(OVERTAKEN);
    expect((await alerts.unsilence('redis', { person: ANDRE, interaction: 'i2' })).silence).toBeUndefined();
    const { silence: newer } = await silence('i3', 60);
    expect((await silence('i1', 3600)).silence).toEqual(newer);
    await expect(alerts.unsilence('redis', { person: ANDRE, interaction: 'i2' })).rejects.toMatchObject(OVERTAKEN);
    expect((await alerts.subject('redis')).silence).toEqual(newer);
  });

  it('ends no silence that began after its refusal', async () => {
    const word = { person: OLGA, interaction: 'i1' };
    await expect(engine.alerts.unsilence('redis', word)).rejects.toMatchObject({ code: 'KEYBUZZ_NOT_SILENCED' });
    const why = { person: ANDRE, interaction: 'i2', seconds: 60, reason: '', mayBeQuiet: true };
    const { silence } = await engine.alerts.silence('redis', why);
    await expect(engine.alerts.unsilence('redis', word)).rejects.toMatchObject(OVERTAKEN);
    expect((await engine.alerts.subject('redis')).silence).toEqual(silence);
  });

  it('is recognised by its interaction, whatever the command', async () => {
    const execute = createExecute({ engine, inventory, policy: () => POLICY, modules, hashScript });
    const identity = { via: 'slack', userId: 'U0ADA', teamId: 'T0' } as const;
    const typed = (text: string, interaction: string) => execute(text, { identity, channel: 'C0OPS', interaction });
    const pairs = [
      ['freeze the site is dark', 'unfreeze'],
      ['lock redis disk', 'unlock redis'],
      ['silence redis 1h', 'unsilence redis'],
    ] as const;
    for (const [doing, undoing] of pairs) {
      await typed(doing, `${doing} 1`);
      await typed(undoing, `${undoing} 1`);
      await expect(typed(doing, `${doing} 1`)).rejects.toMatchObject(OVERTAKEN);
      await typed(doing, `${doing} 2`);
      await expect(typed(undoing, `${undoing} 1`)).rejects.toMatchObject(OVERTAKEN);
    }
    await alarms('one-primary');
    await typed('ack redis', 'ack 1');
    await alarms('replicas');
    await expect(typed('ack redis', 'ack 1')).rejects.toMatchObject(OVERTAKEN);
  });

  it('deletes no secret that was enrolled later', async () => {
    const key = createKeys(base.store.prefix).totp;
    await base.store.redis.hset(key, OLGA.id, 'sealed');
    await engine.totp.forget(OLGA, ANDRE, 'i1');
    await engine.totp.forget(OLGA, ANDRE, 'i1');
    await base.store.redis.hset(key, OLGA.id, 'sealed anew');
    await expect(engine.totp.forget(OLGA, ANDRE, 'i1')).rejects.toMatchObject(OVERTAKEN);
    expect(await base.store.redis.hget(key, OLGA.id)).toBe('sealed anew');
  });
});
