import { chmod } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import { createBase } from '../../../src/modules/base/index.ts';
import { createInventory } from '../../../src/modules/inventory/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { buildChecklist } from '../../../src/presenters/run/checklist.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { OLGA } from '../../helpers/runs.ts';
import { openWorkerBench, type WorkerBench } from '../../helpers/worker-bench.ts';

const HOSTS = ['redis-01', 'redis-02', 'redis-03', 'haproxy-01', 'haproxy-02', 'install-01'];
const MODULES = [redis, createBase([redis]), createInventory([redis])];
const BASE = 'base/deploy-host.sh';
const ALL = { verb: 'deploy', module: 'all' } as const;

const changedBy = (state: RunState, module: string) =>
  state.steps
    .filter(({ id }) => id.startsWith(`${module}-`))
    .flatMap(({ hosts }) => hosts.flatMap(({ changes }) => changes)).length;

const attempts = (state: RunState, module: string) =>
  state.steps.filter(({ id }) => id.startsWith(`${module}-`)).flatMap(({ hosts }) => hosts.map((one) => one.attempt));

describe('deploy all and validate, on a real Redis and simulated hosts', () => {
  let server: PrivateRedis;
  let bench: WorkerBench;

  beforeAll(async () => {
    server = await startRedis();
  });
  beforeEach(async () => {
    bench = await openWorkerBench(server, HOSTS, MODULES, { isBare: true });
  });
  afterEach(async () => {
    await bench.close();
  });
  afterAll(async () => {
    await server.stop();
  });

  const hostNamed = (name: string) => {
    const host = bench.fleet.world.get(name);
    if (host === undefined) throw new Error(`no ${name}`);
    return host;
  };

  async function prompted(): Promise<RunState> {
    const runId = await bench.start(ALL);
    return bench.reached(runId, 0, 'waiting-approval');
  }

  async function deployAll(): Promise<RunState> {
    const { runId, seq } = await prompted();
    await bench.approve(runId);
    return bench.reached(runId, seq, 'ended', 'paused');
  }

  it('deploys everything with one approval, and changes nothing the second time', async () => {
    await bench.startWorker();
    const asked = await prompted();
    const modules = asked.plan.stages?.map(({ module }) => module);
    expect(modules).toEqual(['inventory', 'base', 'redis']);
    const steps = new Set(asked.approval?.changes.map(({ step }) => step));
    expect([...steps].some((step) => step.startsWith('base-'))).toBe(true);
    expect([...steps].some((step) => step.startsWith('redis-'))).toBe(true);
    await bench.approve(asked.runId);
    const done = await bench.reached(asked.runId, asked.seq, 'ended', 'paused');
    expect([done.ending?.ending, done.pause]).toEqual(['ok', undefined]);
    const events = await bench.engine.events(done.runId);
    expect(events.filter(({ body }) => body.type === 'approval.requested')).toHaveLength(1);
    const taken = events.flatMap(({ body }) => (body.type === 'locks.taken' ? [body.fences.map((f) => f.lock)] : []));
    expect(taken).toEqual([
      ['base', 'haproxy', 'redis'],
      ['haproxy', 'redis'],
    ]);
    expect(await bench.engine.locks()).toEqual([]);
    const again = await bench.reached(await bench.start(ALL), 0, 'ended');
    expect(again.ending).toMatchObject({ ending: 'ok', reason: 'Nothing to change.' });
    expect(again.approval).toBeUndefined();
  });

  it('stops at the module that fails, and continues from there when resumed', async () => {
    await bench.startWorker();
    hostNamed('redis-02').isLockedOut = true;
    const stopped = await deployAll();
    expect(stopped.pause?.reason).toContain('redis-02');
    expect(changedBy(stopped, 'redis')).toBe(0);
    hostNamed('redis-02').isLockedOut = false;
    const { seq } = await bench.resume(stopped.runId);
    const ended = await bench.reached(stopped.runId, seq, 'ended', 'paused');
    expect([ended.ending?.ending, ended.pause]).toEqual(['ok', undefined]);
    expect(attempts(ended, 'base').filter((attempt) => attempt === 1).length).toBeGreaterThan(0);
    expect(changedBy(ended, 'redis')).toBeGreaterThan(0);
  });

  it('is continued by the next worker when the first one stops halfway through a module', async () => {
    const first = await bench.startWorker();
    const { runId, seq } = await prompted();
    hostNamed('redis-01').pace = 0.2;
    await bench.approve(runId);
    await bench.until(() => hostNamed('install-01').deployed.has(BASE));
    await first.close();
    await bench.startWorker();
    const ended = await bench.reached(runId, seq, 'ended', 'paused');
    expect(ended.ending?.ending).toBe('ok');
    const hosts = [...attempts(ended, 'base'), ...attempts(ended, 'redis')].filter((attempt) => attempt > 1);
    expect(hosts).toEqual([]);
  });

  it('is cancelled between modules: finished ones stay, and the next one does not start', async () => {
    await bench.startWorker();
    const { runId, seq } = await prompted();
    hostNamed('install-01').pace = 0.5;
    await bench.approve(runId);
    await bench.until(() => hostNamed('redis-01').deployed.has(BASE));
    await bench.engine.cancel({ runId, person: OLGA, via: 'slack', interaction: 'stop' });
    const ended = await bench.reached(runId, seq, 'ended');
    expect(ended.ending?.ending).toBe('cancelled');
    expect(changedBy(ended, 'redis')).toBe(0);
    expect(await bench.engine.locks()).toEqual([]);
  });

  it('asks for a new approval when a module has unapproved changes, and names them', async () => {
    await bench.startWorker();
    hostNamed('haproxy-01').deployed.add('redis/deploy-proxy.sh');
    const { runId, seq } = await prompted();
    await bench.approve(runId);
    hostNamed('haproxy-01').deployed.delete('redis/deploy-proxy.sh');
    const again = await bench.reached(runId, seq + 1, 'waiting-approval', 'ended', 'paused');
    expect(again.status).toBe('waiting-approval');
    const events = await bench.engine.events(runId);
    const voided = events.flatMap(({ body }) => (body.type === 'approval.voided' ? [body.reason] : []));
    expect(voided).toEqual([expect.stringMatching(/^The plan for redis has changed: .* on haproxy-01/)]);
    expect(again.approval?.changes.every(({ step }) => step.startsWith('redis-'))).toBe(true);
    await bench.approve(runId);
    const ended = await bench.reached(runId, again.seq, 'ended', 'paused');
    expect(ended.ending?.ending).toBe('ok');
  });

  it('refuses a module if base is invalid on its hosts, and names the next command; an override needs an approval', async () => {
    await bench.startWorker();
    await deployAll();
    hostNamed('redis-02').deployed.delete(BASE);
    hostNamed('haproxy-01').deployed.delete('redis/deploy-proxy.sh');
    const refused = await bench.reached(await bench.start({ verb: 'deploy', module: 'redis' }), 0, 'ended');
    expect(refused.ending).toMatchObject({
      ending: 'refused',
      reason: expect.stringMatching(/redis-02/) as unknown,
      fix: expect.stringContaining('Deploy base first.') as unknown,
    });
    expect(refused.preview).toBeUndefined();
    const override = { verb: 'deploy', module: 'redis', override: 'base follows tonight' } as const;
    const runId = await bench.start(override);
    const asked = await bench.reached(runId, 0, 'waiting-approval', 'ended', 'paused');
    expect(asked.plan.override).toEqual({ reason: 'base follows tonight' });
    await bench.approve(runId);
    const done = await bench.reached(runId, asked.seq, 'ended', 'paused');
    expect(done.ending?.ending).toBe('ok');
  });

  it('is paused when it is unknown whether base is valid, and checks again when resumed', async () => {
    await bench.startWorker();
    await deployAll();
    const undo = await bench.fleet.lines.get('redis-02')?.refuse();
    const runId = await bench.start({ verb: 'deploy', module: 'redis' });
    const stopped = await bench.reached(runId, 0, 'ended', 'paused');
    expect([stopped.status, stopped.preview]).toEqual(['paused', undefined]);
    await undo?.();
    const { seq } = await bench.resume(runId);
    expect((await bench.reached(runId, seq, 'ended', 'paused')).ending).toMatchObject({ ending: 'ok' });
  });

  it('runs the checklist and shows evidence for each line', async () => {
    await bench.startWorker();
    await deployAll();
    const moved = await bench.start({ verb: 'failover', module: 'redis' });
    const { seq } = await bench.reached(moved, 0, 'waiting-approval');
    await bench.approve(moved);
    expect((await bench.reached(moved, seq, 'ended', 'paused')).ending?.ending).toBe('ok');
    const readLine = async (section: string, title: string) => {
      const state = await bench.reached(await bench.start({ verb: 'validate', module: '' }), 0, 'ended', 'paused');
      const checklist = buildChecklist(state);
      return { checklist, line: checklist.lines.find((one) => one.section === section && one.title === title) };
    };
    const { checklist, line } = await readLine('Failovers tested', 'Redis');
    expect(line).toMatchObject({
      answer: 'pass',
      evidence: expect.stringMatching(new RegExp(`failover today: outage [\\d.]+s \\(run ${moved}\\)`)) as unknown,
    });
    const answers = Object.fromEntries(checklist.lines.map((one) => [`${one.section}/${one.title}`, one.answer]));
    expect(answers).toMatchObject({ 'Base/Base system on all hosts': 'pass', 'Stateful/Redis': 'pass' });
    expect(answers).toMatchObject({ 'Stateful/MinIO': 'unknown', 'Base/Credentials': 'pass' });
    expect([checklist.isComplete, checklist.blocking]).toEqual([false, []]);
    await chmod(join(bench.credentialsDirectory, 'redis.env'), 0o644);
    hostNamed('redis-02').deployed.delete(BASE);
    const broken = await readLine('Base', 'Credentials');
    expect(broken.line).toMatchObject({ answer: 'fail', evidence: expect.stringContaining('redis.env') as unknown });
    // The worker refuses credentials that others may read, so it can no longer check redis.
    expect(broken.checklist.blocking).toMatchObject([
      { module: 'base', checks: expect.arrayContaining(['firewall']) as unknown, blocks: ['redis'] },
      { module: 'redis', blocks: [] },
    ]);
  });
});
