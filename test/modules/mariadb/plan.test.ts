import { describe, expect, it } from '@jest/globals';
import { ConfigError } from '../../../src/core/errors.ts';
import { parsePlatform } from '../../../src/inventory/index.ts';
import type { ScriptStep } from '../../../src/modules/contract/plan.ts';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { planSteps } from '../operations.ts';
import { listOwnChecks } from '../answers.ts';
import { buildInventory } from './cluster.ts';

const plan = (verb: string, inventory = buildInventory()) => planSteps(mariadb, verb, inventory);
const findScript = (verb: string, id: string) => plan(verb).find((step) => step.id === id) as ScriptStep;

const HOSTS = ['maria-01', 'maria-02', 'maria-03'];

describe('the plan of mariadb', () => {
  it('installs everywhere, bootstraps after a check, joins one by one, and ends when every check passes', () => {
    const steps = plan('deploy');
    expect(steps.map(({ id }) => id)).toEqual([
      'install',
      'may-bootstrap',
      'bootstrap',
      'allowlist',
      'servers',
      'cluster',
      'checks',
    ]);
    expect(steps[1]).toMatchObject({ kind: 'checks', must: ['bootstrap'], deadlineSeconds: 0 });
    expect(findScript('deploy', 'servers')).toMatchObject({ order: 'one-by-one', risk: 'disruptive', gateSeconds: 60 });
    for (const id of ['install', 'bootstrap', 'servers']) {
      expect(findScript('deploy', id).work.map(({ host }) => host)).toEqual(HOSTS);
    }
    expect(steps.at(-1)).toMatchObject({ must: listOwnChecks(mariadb), deadlineSeconds: 60 });
  });

  it("gives its scripts the platform's settings", () => {
    const text = 'network: 172.20.0.0/22\nmariadb: { cluster: shop-galera, database: shop, gcache: 512M }';
    const inventory = { ...buildInventory(), platform: parsePlatform(text, 'platform.yaml') };
    const steps = (['deploy', 'validate', 'drill'] as const).flatMap((verb) => plan(verb, inventory));
    const work = steps.flatMap((step) => (step.kind === 'script' ? step.work : []));
    for (const { inputs } of [...work, ...mariadb.probes(inventory)]) {
      expect(inputs).toMatchObject({
        CLUSTER: 'shop-galera',
        DATABASE: 'shop',
        GCACHE: '512M',
        NETWORK: '172.20.0.0/255.255.252.0',
      });
    }
  });

  it('only reads for validate', () => {
    expect(plan('validate')[0]).toMatchObject({ mode: 'read', risk: 'safe' });
  });

  it.each([
    ['a server is missing', 'maria-02', { subrole: 'other' }, /3 hosts with role db, subrole mariadb \(it has 2\)/],
    ['there is an extra server', 'temporal-db-01', { subrole: 'mariadb' }, /\(it has 4\)/],
  ])('refuses an inventory in which %s', (_, name, roles, message) => {
    const inventory = buildInventory((host) => (host.name === name ? { ...host, ...roles } : host));
    expect(() => plan('deploy', inventory)).toThrow(ConfigError);
    expect(() => plan('deploy', inventory)).toThrow(message);
  });

  it.each(['failover', 'drill'] as const)('checks the cluster before and after a %s, and always recovers', (verb) => {
    const steps = plan(verb);
    expect(steps.map(({ id }) => id)).toEqual([
      'before',
      'probe-start',
      verb === 'drill' ? 'kill' : 'switch',
      'recover',
      'after',
      'probe-stop',
      'verdict',
    ]);
    const always = steps.flatMap((step) => (step.kind === 'script' && step.always === true ? [step.id] : []));
    expect(always).toEqual(['recover', 'probe-stop']);
    const [before] = steps;
    for (const check of ['primary', 'cluster-size', 'one-cluster', 'synced', 'ready']) {
      expect(before?.kind === 'checks' ? before.must : []).toContain(check);
    }
    expect(findScript(verb, verb === 'drill' ? 'kill' : 'switch')).toMatchObject({ onlyChanged: true });
  });

  it('runs the write probe on the orchestrator, and refuses without one', () => {
    const ENDPOINTS = ['maria-01=10.0.0.170:3306', 'maria-02=10.0.0.171:3306', 'maria-03=10.0.0.172:3306'];
    expect(findScript('drill', 'probe-start').work).toMatchObject([
      { host: 'install-01', inputs: { ENDPOINTS, OUTAGE_SECONDS: '10' } },
    ]);
    const without = buildInventory((host) => (host.role === 'orchestrator' ? undefined : host));
    expect(() => plan('drill', without)).toThrow(/mariadb needs 1 host with role orchestrator/);
    expect(plan('deploy', without)).toEqual(plan('deploy'));
  });

  it('removes as a destructive change, one by one', () => {
    expect(plan('remove').map((step) => [step.id, step.risk, 'order' in step && step.order])).toEqual([
      ['servers', 'destructive', 'one-by-one'],
    ]);
  });
});
