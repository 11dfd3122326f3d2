import { describe, expect, it } from '@jest/globals';
import { ConfigError } from '../../../src/core/errors.ts';
import { parsePlatform } from '../../../src/inventory/index.ts';
import type { ScriptStep, Step } from '../../../src/modules/contract/plan.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { planSteps } from '../operations.ts';
import { listOwnChecks } from '../answers.ts';
import { buildInventory } from './cluster.ts';

const plan = (verb: string, inventory = buildInventory()): Step[] => planSteps(postgresql, verb, inventory);
const withPlatform = (yaml: string) => ({ ...buildInventory(), platform: parsePlatform(yaml, 'platform.yaml') });

describe('the plan of postgresql', () => {
  it('deploys the store, servers one by one, then shared settings, then proxies, and ends when every check passes', () => {
    const [store, servers, cluster, proxies, checks] = plan('deploy') as ScriptStep[];
    expect(store).toMatchObject({ order: 'together', risk: 'safe' });
    expect(servers).toMatchObject({ order: 'one-by-one', risk: 'disruptive', mode: 'change', gateSeconds: 60 });
    expect(servers?.work.map((work) => work.host)).toEqual(['db-master-01', 'db-slave-01', 'db-slave-02']);
    expect(cluster?.work.map((work) => work.host)).toEqual(['db-master-01', 'db-slave-01', 'db-slave-02']);
    expect(proxies).toMatchObject({ order: 'one-by-one' });
    const must = listOwnChecks(postgresql);
    expect(checks).toMatchObject({ kind: 'checks', must, deadlineSeconds: 60 });
  });

  it("gives the platform's settings to its scripts and checks", () => {
    const inventory = withPlatform(`
      network: 172.20.0.0/20
      postgresql: { cluster: shop-pg, database: shop, version: 16, synchronous: false }`);
    const steps = (['deploy', 'validate', 'failover', 'migrate'] as const).flatMap((verb) => plan(verb, inventory));
    const work = steps.flatMap((step) => (step.kind === 'script' ? step.work : []));
    for (const { inputs } of [...work, ...postgresql.probes(inventory)]) {
      expect(inputs).toMatchObject({
        NETWORK: '172.20.0.0/20',
        CLUSTER: 'shop-pg',
        DATABASE: 'shop',
        VERSION: '16',
        SYNCHRONOUS: 'false',
      });
    }
    const result = postgresql.assess(inventory, []).find(({ check }) => check === 'synchronous-replica');
    expect(result).toMatchObject({ answer: 'pass', value: 'off' });
  });

  it('migrates the primary first, always resumes Patroni, and only then cleans up', () => {
    const steps = plan('migrate');
    expect(steps.map(({ id }) => id)).toEqual([
      'before',
      'store',
      'probe-start',
      'pause',
      'primary-swap',
      'replica-swap',
      'resume',
      'after',
      'clean',
      'probe-stop',
      'verdict',
    ]);
    const always = steps.filter((step) => step.kind === 'script' && step.always === true);
    expect(always.map(({ id }) => id)).toEqual(['resume', 'probe-stop']);
    const swaps = steps.filter((step): step is ScriptStep => step.kind === 'script' && step.id.endsWith('-swap'));
    for (const swap of swaps) expect(swap).toMatchObject({ order: 'one-by-one', onlyChanged: true });
    expect(swaps.map(({ work }) => work[1]?.inputs.PART)).toEqual(['primary', 'replica']);
    // A check that fails after half a migration must not keep it from being finished.
    const [before] = steps;
    expect(before?.kind === 'checks' && before.must).not.toContain('dcs-quorum');
  });

  it('ignores PostgreSQL hosts that belong to no cluster', () => {
    const hosts = postgresql.hosts(buildInventory()).map((host) => host.name);
    expect(hosts).not.toContain('temporal-db-01');
    expect(hosts).not.toContain('api-gateway-01');
  });

  it('only reads for validate', () => {
    expect(plan('validate')[0]).toMatchObject({ mode: 'read', risk: 'safe', order: 'together' });
  });

  it.each([
    ['a server is missing', { name: 'db-slave-02', stack: undefined }, /3 hosts with stack patroni-node \(it has 2\)/],
    ['a proxy is missing', { name: 'haproxy-02', stack: undefined }, /2 hosts with role lb/],
    ['another host has the stack', { name: 'temporal-db-01', stack: 'patroni-node' }, /\(it has 4\)/],
  ])('refuses an inventory in which %s', (_, { name, stack }, message) => {
    const inventory = buildInventory((host) => {
      if (host.name !== name) return host;
      return stack === undefined ? undefined : { ...host, stack };
    });
    expect(() => plan('deploy', inventory)).toThrow(ConfigError);
    expect(() => postgresql.probes(inventory)).toThrow(message);
  });

  it.each(['failover', 'drill'] as const)('runs the checks before and after a %s, and reports the outage', (verb) => {
    const steps = plan(verb);
    const must = [
      'one-primary',
      'members-agree',
      'replicas',
      'replication-lag',
      'synchronous-replica',
      'not-paused',
      'dcs-quorum',
    ];
    expect(steps[0]).toMatchObject({ kind: 'checks', must: expect.arrayContaining(must), deadlineSeconds: 0 });
    const ids = steps.map((step) => step.id);
    expect(ids.slice(-4)).toEqual(['recover', 'after', 'probe-stop', 'verdict']);
    expect(steps.find((step) => step.id === 'after')).toMatchObject({ must: expect.arrayContaining(must) });
  });

  it('only acts on the primary of the approved preview, and always cleans up', () => {
    const scripts = (verb: string) => plan(verb).filter((step) => step.kind === 'script');
    const idsWith = (verb: string, key: 'always' | 'onlyChanged') =>
      scripts(verb).flatMap((step) => (step[key] === true ? [step.id] : []));
    expect(idsWith('failover', 'onlyChanged')).toEqual(['switch']);
    expect(idsWith('drill', 'onlyChanged')).toEqual(['kill']);
    expect(idsWith('failover', 'always')).toEqual(['recover', 'probe-stop']);
    expect(idsWith('drill', 'always')).toEqual(['recover', 'probe-stop']);
  });

  it('writes through HAProxy and PgBouncer of each proxy meanwhile, and refuses without an orchestrator', () => {
    const start = plan('drill').find((step) => step.id === 'probe-start') as ScriptStep;
    expect(start.work).toMatchObject([
      {
        host: 'install-01',
        inputs: {
          OUTAGE_SECONDS: '35',
          ENDPOINTS: [
            'haproxy-01-5432=10.0.0.11:5432',
            'haproxy-01-6432=10.0.0.11:6432',
            'haproxy-02-5432=10.0.0.12:5432',
            'haproxy-02-6432=10.0.0.12:6432',
          ],
        },
      },
    ]);
    const without = buildInventory((host) => (host.role === 'orchestrator' ? undefined : host));
    expect(() => plan('drill', without)).toThrow(/postgresql needs 1 host with role orchestrator/);
    expect(plan('validate', without)).toHaveLength(2);
  });

  it('removes the proxies first, as a destructive change', () => {
    expect(plan('remove').map((step) => [step.id, step.risk])).toEqual([
      ['proxies', 'destructive'],
      ['servers', 'destructive'],
      ['store', 'destructive'],
    ]);
  });
});
