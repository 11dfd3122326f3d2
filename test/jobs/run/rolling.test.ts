import { describe, expect, it } from '@jest/globals';
import { planRollingRestart, planUpdate } from '../../../src/commands/planning/rolling.ts';
import { withScopes } from '../../../src/commands/planning/scopes.ts';
import { select } from '../../../src/inventory/index.ts';
import type { NextAction } from '../../../src/jobs/run/decide.ts';
import { listPeers, listTurns } from '../../../src/jobs/run/turns.ts';
import { listStages, type Plan } from '../../../src/modules/contract/plan.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { proxysql, redis } from '../../../src/modules/services.ts';
import { inventory } from '../../commands/fakes.ts';
import { RunSimulator } from '../../helpers/run-simulator.ts';
import { OLGA, requested } from '../../helpers/runs.ts';

const SOURCES = { inventory, modules: MODULES };
const PRIMARIES = ['redis-01', 'db-slave-01'];

const listHosts = (plan: Plan) => listStages(plan).map(({ id }) => id);

function listChanges(host: string) {
  const kinds = PRIMARIES.includes(host) ? ['host', 'primary'] : ['host'];
  return kinds.map((kind) => ({ host, step: '', kind, target: host, detail: '' }));
}

function startUpdate(target: string): RunSimulator {
  const { plan } = planUpdate({ target }, SOURCES);
  const run = new RunSimulator(requested(plan));
  run.preview(listHosts(plan).flatMap(listChanges));
  run.settle();
  run.approve();
  return run;
}

function perform(run: RunSimulator, action: NextAction, failing: string): void {
  if (action.do === 'decide-turn') {
    const { host } = action;
    run.append({ type: 'turn.decided', host, decision: { is: 'started', changes: [], skipped: [], unmeasured: [] } });
  } else if (action.do === 'run-checks') {
    run.append({ type: 'step.finished', step: action.step, outcome: 'ok', reason: '', fix: '' });
  } else if (action.do === 'work') {
    for (const host of action.hosts) {
      run.start(action.step, host);
      run.finish(action.step, host, action.step === failing ? 'failed' : 'ok');
    }
  }
}

/** Advances the run until it waits. Returns the hosts that had their turn, moment by moment. */
function play(run: RunSimulator, failing = ''): string[][] {
  const moments = [];
  for (let next = run.settle(); next.do !== 'wait'; next = run.settle()) {
    if (next.do === 'acquire-locks') run.lock();
    if (next.do === 'release-locks') run.append({ type: 'locks.released' });
    if (next.do === 'together') for (const action of next.actions) perform(run, action, failing);
    moments.push(listTurns(run.state).flatMap(({ host, status }) => (status === 'running' ? host : [])));
  }
  return moments.filter((hosts) => hosts.length > 0);
}

describe('a rolling run', () => {
  it('is paused again if no worker has acted on a resume for three days, and goes on after a new resume', () => {
    const run = startUpdate('redis');
    play(run, '2-install');
    const resume = (interaction: string) => run.append({ type: 'resume.requested', person: OLGA, interaction });
    run.nowMs += 1000;
    resume('forgotten');
    run.nowMs += 3 * 24 * 3600_000;
    expect([play(run), run.state.pause?.reason]).toEqual([[], expect.stringContaining('waited too long')]);
    resume('fresh');
    play(run);
    expect(run.state.status).toBe('ended');
  });

  it('can be planned for a platform that has only Redis', () => {
    const hosts = redis.hosts(inventory);
    const { plan } = planUpdate({ target: 'all' }, { ...SOURCES, inventory: { ...inventory, hosts } });
    expect(listHosts(plan)).toHaveLength(hosts.length);
  });

  it('takes different clusters at once, but one host of each, with a trial first and primaries last', () => {
    const moments = play(startUpdate('all'));
    const order = [...new Set(moments.flat())];
    const most = (names: RegExp) =>
      Math.max(...moments.map((hosts) => hosts.filter((host) => names.test(host)).length));
    const clusters = [/redis|haproxy/, /^db-|haproxy/, /queue|haproxy/, /maria|proxysql/, /minio/, /k8s/, /mail-mx/];

    expect(clusters.map(most)).toEqual(clusters.map(() => 1));
    expect([most(/./), most(/redis|^db-|queue/), order.length]).toEqual([10, 3, 52]);
    expect([moments[0], moments.at(-1)]).toEqual([['app-01', 'builder-01'], ['install-01']]);
    expect([/redis/, /^db-/].map((names) => order.findLast((host) => names.test(host)))).toEqual(PRIMARIES);
  });

  it.each(['leave-redis', 'install', 'restart', 'reboot', 'boot', 'finish'])(
    'lets the node rejoin and starts no other when %s fails, until it is resumed',
    (step) => {
      const run = startUpdate('redis');
      expect([...new Set(play(run, `4-${step}`).flat())]).toEqual(['haproxy-01', 'haproxy-02', 'redis-02']);
      const rejoin = run.state.steps.find(({ id }) => id === '4-rejoin-redis');
      expect([run.state.status, rejoin?.status, run.state.fences]).toEqual(['paused', 'ok', []]);

      run.append({ type: 'resume.requested', person: run.state.person, interaction: 'resume' });
      expect([...new Set(play(run).flat())]).toEqual(['redis-02', 'redis-03', 'redis-01']);
      expect(
        run.events.filter(({ body }) => body.type === 'host.started' && body.step === '4-reboot').length,
      ).toBeLessThan(2);
    },
  );
});

describe('a rolling plan', () => {
  it("restarts only a module's own nodes", () => {
    const hosts = [redis, proxysql].map((module) => listHosts(planRollingRestart(module, SOURCES).plan).join());
    expect(hosts).toEqual(['redis-01,redis-02,redis-03', 'proxysql-01,proxysql-02']);
  });

  it('needs the permission of every cluster on a host', () => {
    const { scopes = [] } = withScopes(planUpdate({ target: 'haproxy-01' }, SOURCES).plan, SOURCES);
    expect(scopes.map(({ module }) => module)).toEqual(['postgresql', 'redis', 'rabbitmq', 'lb', 'services']);
  });

  it('lets hosts with the same role and subrole take turns, although no module knows them', () => {
    const [vault] = select(inventory, { name: 'vault-01' });
    if (vault === undefined) throw new Error('no vault-01');
    const hosts = [...inventory.hosts, { ...vault, name: 'vault-02' }, { ...vault, name: 'vault-03' }];
    const { plan } = planUpdate({ target: 'all' }, { ...SOURCES, inventory: { ...inventory, hosts } });
    const turns = listTurns(new RunSimulator(requested(plan)).state);
    const listPeerNames = (name: string) =>
      turns.filter(({ host }) => host === name).flatMap((turn) => listPeers(turn, turns).map(({ host }) => host));
    expect(listPeerNames('vault-01')).toEqual(['vault-02', 'vault-03']);
    expect(listPeerNames('mail-mx-01')).toEqual(['mail-mx-02']);
    expect(listPeerNames('crm-01')).toEqual([]);
  });

  it.each([
    ['all', 'none'],
    ['vault-01', 'outdated'],
  ])('of update %s restarts %s on a host that needs a person', (target, restarts) => {
    const platform = { ...inventory.platform, hosts: { ...inventory.platform.hosts, manualRestart: ['vault-01'] } };
    const { plan } = planUpdate({ target }, { ...SOURCES, inventory: { ...inventory, platform } });
    const work = plan.steps.flatMap((step) => (step.kind === 'script' ? step.work : []));
    expect(work.find(({ host }) => host === 'vault-01')?.inputs.RESTARTS).toBe(restarts);
  });
});
