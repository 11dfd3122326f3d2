import { describe, expect, it } from '@jest/globals';
import { ConfigError } from '../../../src/core/errors.ts';
import type { ScriptStep } from '../../../src/modules/contract/plan.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { planSteps } from '../operations.ts';
import { listOwnChecks } from '../answers.ts';
import { buildInventory } from './cluster.ts';

const plan = (verb: string, inventory = buildInventory()) => planSteps(redis, verb, inventory);

describe('the plan of redis', () => {
  it('deploys servers one by one, the seed first, then proxies, and ends when every check passes', () => {
    const [servers, proxies, checks] = plan('deploy') as [ScriptStep, ScriptStep, unknown];
    expect(servers).toMatchObject({ order: 'one-by-one', risk: 'disruptive', mode: 'change', gateSeconds: 60 });
    expect(servers.work.map((work) => work.host)).toEqual(['redis-01', 'redis-02', 'redis-03']);
    expect(proxies.order).toBe('one-by-one');
    expect(checks).toMatchObject({ kind: 'checks', must: listOwnChecks(redis), deadlineSeconds: 60 });
  });

  it('takes the seed from SUBROLE, not from the order of the file', () => {
    const inventory = buildInventory((host) =>
      host.role === 'redis' ? { ...host, subrole: host.name === 'redis-03' ? 'master' : 'replica' } : host,
    );
    const [servers] = plan('deploy', inventory) as [ScriptStep];
    expect(servers.work.map((work) => work.host)).toEqual(['redis-03', 'redis-01', 'redis-02']);
    expect(servers.work[1]?.inputs.SERVER_ADDRESSES).toEqual(['10.0.0.125', '10.0.0.123', '10.0.0.124']);
  });

  it('only reads for validate, and ignores the API gateway', () => {
    expect(plan('validate')[0]).toMatchObject({ mode: 'read', risk: 'safe', order: 'together' });
    expect(redis.hosts(buildInventory()).map((host) => host.name)).not.toContain('api-gateway-01');
  });

  it.each([
    ['a server is missing', { name: 'redis-03', subrole: undefined }, /3 hosts with role redis \(it has 2\)/],
    ['a proxy is missing', { name: 'haproxy-02', subrole: undefined }, /2 hosts with role lb/],
    ['no host is the seed', { name: 'redis-01', subrole: 'replica' }, /subrole master \(it has 0\)/],
    ['two hosts are the seed', { name: 'redis-02', subrole: 'master' }, /subrole master \(it has 2\)/],
  ])('refuses an inventory in which %s', (_, { name, subrole }, message) => {
    const inventory = buildInventory((host) => {
      if (host.name !== name) return host;
      return subrole === undefined ? undefined : { ...host, subrole };
    });
    expect(() => plan('deploy', inventory)).toThrow(ConfigError);
    expect(() => redis.probes(inventory)).toThrow(message);
  });

  it.each(['failover', 'drill'] as const)('runs the checks before and after a %s, and reports the outage', (verb) => {
    const steps = plan(verb);
    const ids = steps.map((step) => step.id);
    const must = ['one-primary', 'sentinels-agree', 'ckquorum', 'tilt', 'settled', 'replica-links', 'replication-lag'];
    expect(steps[0]).toMatchObject({ kind: 'checks', must: expect.arrayContaining(must), deadlineSeconds: 0 });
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
    const recover = scripts('drill').find((step) => step.id === 'recover');
    expect(recover?.work.map(({ host }) => host)).toEqual(['redis-01', 'redis-02', 'redis-03']);
  });

  it('writes from the orchestrator through both HAProxy meanwhile, and refuses without one', () => {
    const start = plan('drill').find((step) => step.id === 'probe-start') as ScriptStep;
    expect(start.work).toMatchObject([
      { host: 'install-01', inputs: { ENDPOINTS: ['haproxy-01=10.0.0.11', 'haproxy-02=10.0.0.12'] } },
    ]);
    const without = buildInventory((host) => (host.role === 'orchestrator' ? undefined : host));
    expect(() => plan('drill', without)).toThrow(/1 host with role orchestrator/);
    expect(plan('validate', without)).toHaveLength(2);
  });

  it('removes the proxies first, as a destructive change', () => {
    expect(plan('remove').map((step) => [step.id, step.risk])).toEqual([
      ['proxies', 'destructive'],
      ['servers', 'destructive'],
    ]);
  });
});
