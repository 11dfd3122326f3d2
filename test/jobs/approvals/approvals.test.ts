import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { hashJson } from '../../../src/core/hash.ts';
import { approvalEvent, rejectionEvent } from '../../../src/jobs/approvals/decisions.ts';
import { type Engine, openBase, openEngine, type Base, type EngineOptions } from '../../../src/jobs/engine.ts';
import { openLog } from '../../../src/jobs/store/run-log.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { deploy } from '../../helpers/run-simulator.ts';
import { ADA, ANDRE, changeStep, OLGA, buildPlan } from '../../helpers/runs.ts';

describe('two approvals that both read the pending request before either is written', () => {
  let server: PrivateRedis;
  let base: Base;
  let engines: [Engine, Engine];

  beforeAll(async () => {
    server = await startRedis();
  });
  afterAll(async () => {
    await server.stop();
  });
  beforeEach(() => {
    const { port } = server;
    const shared = { db: 0, tls: false, username: undefined, password: undefined };
    const endpoint = { kind: 'single' as const, host: '127.0.0.1', port, ...shared };
    const options: EngineOptions = { endpoint, prefix: freshPrefix(), sweepMs: 200, warn: () => undefined };
    base = openBase(options);
    engines = [openEngine(options), openEngine(options)];
  });
  afterEach(async () => {
    await Promise.all([...engines, base].map((one) => one.close()));
  });

  async function prompted(approvals: number): Promise<string> {
    const plan = buildPlan([changeStep('servers', ['redis-01'])]);
    const { state } = await engines[0].startRun({
      command: 'deploy redis',
      plan,
      planHash: hashJson(plan),
      gate: { approvals, risk: 'disruptive', expiresAfterSeconds: 3600 },
      person: OLGA,
      origin: { via: 'slack', channel: 'C1' },
      interaction: 'trigger-1',
      previewOnly: false,
    });
    await openLog(base.store, state.runId).append(() => {
      const expiresAt = new Date(Date.now() + 3_600_000).toISOString();
      return { type: 'approval.requested', approval: `${state.runId}-1`, previewHash: '', expiresAt };
    });
    return state.runId;
  }

  /** Appends that Redis has received and holds back. */
  async function held(): Promise<number> {
    const clients = String(await base.store.redis.client('LIST'));
    return clients.split('\n').filter((line) => / flags=\S*b/.test(line) && line.includes(' cmd=eval ')).length;
  }

  /** Lets both read, blocks both writes in Redis until they have arrived, and then releases them together. */
  async function together(runId: string) {
    const { redis } = base.store;
    await redis.client('PAUSE', 60_000, 'WRITE');
    const both = Promise.allSettled(
      [ANDRE, ADA].map((person, index) =>
        engines[index === 0 ? 0 : 1].approve({ runId, person, via: 'slack', interaction: `click-${person.id}` }),
      ),
    );
    const giveUpMs = Date.now() + 15_000;
    while ((await held()) < 2) expect(Date.now()).toBeLessThan(giveUpMs);
    await redis.client('UNPAUSE');
    return both;
  }

  const listVotes = async (runId: string) =>
    (await engines[0].events(runId)).filter(({ body }) => body.type === 'approval.given');

  it('count once: one is written, and the other person learns who was first', async () => {
    const runId = await prompted(1);
    const ended = await together(runId);
    const [vote, ...more] = await listVotes(runId);
    expect(more).toEqual([]);
    const first = vote?.body.type === 'approval.given' ? vote.body.person.name : '';
    const refused = ended.flatMap((one) => (one.status === 'rejected' ? [one.reason as unknown] : []));
    const message = `${first} has already approved this run.`;
    expect(refused).toMatchObject([{ code: 'KEYBUZZ_DECIDED_ALREADY', message }]);
  });

  it('both count when two are needed', async () => {
    const runId = await prompted(2);
    expect((await together(runId)).map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled']);
    expect(await listVotes(runId)).toHaveLength(2);
    expect((await engines[0].run(runId)).approval).toMatchObject({ decision: 'approved' });
  });
});

describe('a decision', () => {
  const waiting = () => {
    const run = deploy();
    run.preview();
    run.settle();
    return run;
  };
  const by = (person: typeof ANDRE) => ({ runId: 'lusab-babad', person, via: 'slack', interaction: 'i' });

  it('is accepted until the last millisecond and refused once the approval expires', () => {
    const { state } = waiting();
    const expiresMs = Date.parse(state.approval?.expiresAt ?? '');
    const rejected = { ...by(ANDRE), reason: 'no' };
    expect(approvalEvent(state, by(ANDRE), expiresMs - 1)).toMatchObject({ type: 'approval.given' });
    expect(rejectionEvent(state, rejected, expiresMs - 1)).toMatchObject({ type: 'approval.rejected' });
    const expired = expect.objectContaining({ code: 'KEYBUZZ_APPROVAL_EXPIRED' });
    expect(() => approvalEvent(state, by(ANDRE), expiresMs)).toThrow(expired);
    expect(() => rejectionEvent(state, rejected, expiresMs)).toThrow(expired);
  });

  it('is final: later ones in the log change nothing', () => {
    const decisions = [
      { type: 'approval.given', person: ANDRE, via: 'slack', interaction: 'a' },
      { type: 'approval.rejected', person: ANDRE, reason: 'no', interaction: 'a' },
      { type: 'approval.expired' },
      { type: 'approval.voided', reason: 'the plan changed' },
    ] as const;
    for (const first of decisions) {
      const run = waiting();
      const approval = run.state.approval?.id ?? '';
      run.append({ ...first, approval });
      const { approval: decided, status } = run.state;
      expect(decided?.decision).not.toBe('pending');
      run.append({ type: 'approval.given', approval, person: ADA, via: 'slack', interaction: 'b' });
      run.append({ type: 'approval.rejected', approval, person: ADA, reason: 'late', interaction: 'b' });
      expect(run.state).toMatchObject({ approval: decided, status });
    }
  });

  it('counts once per Slack account, under whatever ids the policy knows it', () => {
    const renamed = (person: typeof ANDRE) => ({ ...person, id: `slack:${person.slack ?? ''}` });
    const run = waiting();
    const approval = run.state.approval?.id ?? '';
    const own = { ...by(renamed(OLGA)) };
    expect(() => approvalEvent(run.state, own, 0)).toThrow(expect.objectContaining({ code: 'KEYBUZZ_SELF_APPROVAL' }));
    run.append({ type: 'approval.given', approval, person: renamed(OLGA), via: 'slack', interaction: 'a' });
    expect(run.state.approval?.given).toEqual([]);
    run.append({ type: 'approval.given', approval, person: ANDRE, via: 'slack', interaction: 'b' });
    expect(approvalEvent(run.state, by(renamed(ANDRE)), 0)).toBeUndefined();
    run.append({ type: 'approval.given', approval, person: renamed(ANDRE), via: 'slack', interaction: 'c' });
    expect(run.state.approval?.given).toHaveLength(1);
  });

  it('counts only for the approval request it names', () => {
    const run = waiting();
    const { approval: open } = run.state;
    run.append({ type: 'approval.given', approval: 'lusab-babad-0', person: ANDRE, via: 'slack', interaction: 'a' });
    run.append({ type: 'approval.rejected', approval: 'lusab-babad-0', person: ADA, reason: 'no', interaction: 'b' });
    expect(run.state.approval).toEqual(open);
  });
});
