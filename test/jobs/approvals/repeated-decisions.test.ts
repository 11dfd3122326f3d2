import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { hashJson } from '../../../src/core/hash.ts';
import type { Engine, Base } from '../../../src/jobs/engine.ts';
import type { EventBody } from '../../../src/jobs/run/events.ts';
import { openLog } from '../../../src/jobs/store/run-log.ts';
import { startRedis, openBaseAndEngine, type PrivateRedis } from '../../helpers/redis.ts';
import { ADA, ANDRE, changeStep, OLGA, buildPlan } from '../../helpers/runs.ts';

const OVERTAKEN = { code: 'KEYBUZZ_OVERTAKEN' };

describe('an interaction that is repeated after newer decisions', () => {
  let server: PrivateRedis;
  let base: Base;
  let engine: Engine;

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

  const append = (runId: string, body: EventBody) => openLog(base.store, runId).append(() => body);

  /** Asks for an approval as a worker does, with this id. */
  async function prompt(runId: string, approval: string): Promise<void> {
    const expiresAt = new Date(Date.now() + 3_600_000).toISOString();
    await append(runId, { type: 'approval.requested', approval, previewHash: approval, expiresAt });
  }

  async function prompted(approvals: number): Promise<string> {
    const plan = buildPlan([changeStep('servers', ['redis-01'])]);
    const { state } = await engine.startRun({
      command: 'deploy redis',
      plan,
      planHash: hashJson(plan),
      person: OLGA,
      interaction: 'asked',
      gate: { approvals, risk: 'disruptive', expiresAfterSeconds: 3600 },
      origin: { via: 'slack', channel: 'C1' },
      previewOnly: false,
    });
    await prompt(state.runId, 'p1');
    return state.runId;
  }

  /** The second preview differs: the approval is voided, and a new one is requested. */
  async function outdated(runId: string): Promise<void> {
    await append(runId, { type: 'approval.voided', approval: 'p1', reason: 'another preview' });
    await prompt(runId, 'p2');
  }

  const typed = (runId: string, person: typeof ANDRE, interaction: string) => ({
    runId,
    person,
    via: 'slack',
    interaction,
  });

  it('does not approve a preview that the person has not seen', async () => {
    const runId = await prompted(1);
    await engine.approve(typed(runId, ANDRE, 'i1'));
    await outdated(runId);
    const { approval } = await engine.approve(typed(runId, ANDRE, 'i1'));
    expect(approval).toMatchObject({ id: 'p2', decision: 'pending', given: [] });
    expect((await engine.approve(typed(runId, ANDRE, 'i2'))).approval?.decision).toBe('approved');
  });

  it('does not count for a newer preview when two approvals are needed', async () => {
    const runId = await prompted(2);
    await engine.approve(typed(runId, ANDRE, 'i1'));
    await engine.approve(typed(runId, ADA, 'i2'));
    await outdated(runId);
    await engine.approve(typed(runId, ANDRE, 'i1'));
    await engine.approve(typed(runId, ADA, 'i2'));
    expect((await engine.run(runId)).approval).toMatchObject({ id: 'p2', decision: 'pending', given: [] });
  });

  it('decides nothing when it was refused the first time', async () => {
    const runId = await prompted(1);
    await append(runId, { type: 'approval.voided', approval: 'p1', reason: 'another preview' });
    const refused = { code: 'KEYBUZZ_APPROVAL_VOIDED' };
    await expect(engine.approve(typed(runId, ANDRE, 'i1'))).rejects.toMatchObject(refused);
    await expect(engine.reject({ ...typed(runId, ADA, 'i2'), reason: '' })).rejects.toMatchObject(refused);
    await prompt(runId, 'p2');
    await expect(engine.approve(typed(runId, ANDRE, 'i1'))).rejects.toMatchObject(OVERTAKEN);
    await expect(engine.reject({ ...typed(runId, ADA, 'i2'), reason: '' })).rejects.toMatchObject(OVERTAKEN);
    expect((await engine.run(runId)).approval).toMatchObject({ id: 'p2', decision: 'pending', given: [] });
  });

  it('does not reject a newer approval request', async () => {
    const runId = await prompted(1);
    await append(runId, { type: 'approval.rejected', approval: 'p1', person: ANDRE, reason: 'no', interaction: 'i1' });
    await prompt(runId, 'p2');
    const { approval } = await engine.reject({ ...typed(runId, ANDRE, 'i1'), reason: 'no' });
    expect(approval).toMatchObject({ id: 'p2', decision: 'pending' });
  });

  it('neither cancels nor resumes a later attempt', async () => {
    const runId = await prompted(1);
    await engine.cancel(typed(runId, OLGA, 'i1'));
    await append(runId, { type: 'run.paused', reason: 'cancelled', fix: '' });
    const { attempt } = await engine.resume(typed(runId, OLGA, 'i2'));
    expect(attempt).toBe(2);
    expect((await engine.cancel(typed(runId, OLGA, 'i1'))).cancel).toBeUndefined();
    await append(runId, { type: 'run.paused', reason: 'a host is down', fix: '' });
    expect((await engine.resume(typed(runId, OLGA, 'i2'))).status).toBe('paused');
  });
});
