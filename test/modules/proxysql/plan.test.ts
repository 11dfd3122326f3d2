import { describe, expect, it } from '@jest/globals';
import { parsePlatform } from '../../../src/inventory/index.ts';
import type { ScriptStep } from '../../../src/modules/contract/plan.ts';
import { proxysql } from '../../../src/modules/proxysql/index.ts';
import { planSteps } from '../operations.ts';
import { healthy, buildInventory, withFaults } from './cluster.ts';

const plan = (verb: string, inventory = buildInventory()) => planSteps(proxysql, verb, inventory);
const findScript = (verb: string, id: string) => plan(verb).find((step) => step.id === id) as ScriptStep;

describe('the plan of proxysql', () => {
  it('requires mariadb and locks it', () => {
    expect(proxysql.requires).toEqual(['base', 'mariadb']);
    expect(proxysql.locks).toEqual(['mariadb', 'proxysql']);
  });

  it('creates the monitoring user, deploys the proxies one by one, and ends when every check passes', () => {
    expect(plan('deploy').map(({ id }) => id)).toEqual(['account', 'proxies', 'checks']);
    expect(findScript('deploy', 'account').work).toMatchObject([{ host: 'maria-01' }]);
    expect(findScript('deploy', 'proxies')).toMatchObject({ order: 'one-by-one', gateSeconds: 60 });
  });

  it("uses the platform's settings in its scripts and checks", () => {
    const text = 'network: 172.20.0.0/22\nmariadb: { database: shop }';
    const inventory = { ...buildInventory(), platform: parsePlatform(text, 'platform.yaml') };
    const steps = (['deploy', 'validate', 'drill'] as const).flatMap((verb) => plan(verb, inventory));
    const work = steps.flatMap((step) => (step.kind === 'script' ? step.work : []));
    for (const { inputs } of [...work, ...proxysql.probes(inventory)]) {
      expect(inputs).toMatchObject({
        DATABASE: 'shop',
        NETWORK: '172.20.0.0/255.255.252.0',
        BALANCER_ADDRESS: '172.20.0.20',
      });
    }
    const faults = [{ balancer: 'absent' }, { balancer: 'silent' }, { 'balancer.node': '10.0.0.171' }];
    for (const answers of [healthy(), ...faults.map((facts) => withFaults(['proxysql-01', facts]))]) {
      const result = proxysql.assess(inventory, answers).find(({ check }) => check === 'load-balancer');
      expect(result?.text).toContain('172.20.0.20');
    }
  });

  it('only reads for validate', () => {
    expect(plan('validate')[0]).toMatchObject({ mode: 'read', risk: 'safe' });
  });

  it.each([
    ['a proxy is missing', 'proxysql-02', /2 hosts with role db_proxy, subrole proxysql \(it has 1\)/],
    ['a node is missing', 'maria-03', /3 hosts with role db, subrole mariadb \(it has 2\)/],
  ])('refuses an inventory in which %s', (_, name, message) => {
    expect(() =>
      plan(
        'deploy',
        buildInventory((host) => (host.name === name ? undefined : host)),
      ),
    ).toThrow(message);
  });

  it('moves the writer during test writes through both proxies, and always recovers', () => {
    expect(plan('failover').map(({ id }) => id)).toEqual([
      'before',
      'probe-start',
      'switch',
      'recover',
      'after',
      'probe-stop',
      'verdict',
    ]);
    expect(findScript('failover', 'probe-start').work[0]?.inputs).toMatchObject({
      ENDPOINTS: ['proxysql-01=10.0.0.173:3306', 'proxysql-02=10.0.0.174:3306'],
      OUTAGE_SECONDS: '5',
    });
  });

  it('also kills one proxy in a drill, and always starts it again', () => {
    expect(plan('drill').map(({ id }) => id)).toEqual([
      'before',
      'probe-start',
      'kill',
      'recover',
      'kill-proxy',
      'recover-proxy',
      'after',
      'probe-stop',
      'verdict',
    ]);
    const always = plan('drill').flatMap((step) => (step.kind === 'script' && step.always === true ? [step.id] : []));
    expect(always).toEqual(['recover', 'recover-proxy', 'probe-stop']);
  });

  it('removes as a destructive change', () => {
    expect(plan('remove').map((step) => [step.id, step.risk])).toEqual([['proxies', 'destructive']]);
  });
});
