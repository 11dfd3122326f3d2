import { describe, expect, it } from '@jest/globals';
import { ConfigError } from '../../../src/core/errors.ts';
import { parsePlatform } from '../../../src/inventory/index.ts';
import type { ScriptStep } from '../../../src/modules/contract/plan.ts';
import { listSecrets } from '../../../src/modules/contract/secrets.ts';
import { assembleScript } from '../../../src/modules/index.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { planSteps } from '../operations.ts';
import { listOwnChecks } from '../answers.ts';
import { buildInventory } from './cluster.ts';

const plan = (verb: string, inventory = buildInventory()) => planSteps(rabbitmq, verb, inventory);

describe('the plan of rabbitmq', () => {
  it('starts one node with the users, joins the others one by one, and ends when every check passes', () => {
    const steps = plan('deploy');
    const ids = ['seed', 'bootstrap', 'servers', 'complete', 'proxies', 'checks'];
    expect(steps.map(({ id }) => id)).toEqual(ids);
    const [seed, bootstrap, servers, complete, proxies, checks] = steps as ScriptStep[];
    expect(seed?.work).toMatchObject([{ host: 'queue-01' }]);
    expect(servers).toMatchObject({ order: 'one-by-one', risk: 'disruptive', mode: 'change', gateSeconds: 60 });
    expect(servers?.work.map(({ host }) => host)).toEqual(['queue-02', 'queue-03']);
    expect(bootstrap?.work).toMatchObject([{ host: 'queue-01', inputs: { PART: 'bootstrap' } }]);
    expect(complete?.work).toMatchObject([{ host: 'queue-01', inputs: { PART: 'complete' } }]);
    expect(proxies).toMatchObject({ order: 'one-by-one' });
    expect(checks).toMatchObject({ kind: 'checks', must: listOwnChecks(rabbitmq), deadlineSeconds: 60 });
  });

  it("gives the platform's settings to its scripts", () => {
    const platform = parsePlatform('rabbitmq: { cluster: shop-queue, vhost: shop }', 'platform.yaml');
    const inventory = { ...buildInventory(), platform };
    const steps = (['deploy', 'validate', 'failover'] as const).flatMap((verb) => plan(verb, inventory));
    const work = steps.flatMap((step) => (step.kind === 'script' ? step.work : []));
    for (const { inputs } of [...work, ...rabbitmq.probes(inventory)]) {
      expect(inputs).toMatchObject({ CLUSTER: 'shop-queue', VHOST: 'shop' });
    }
  });

  it('only gives the Erlang cookie to the servers', () => {
    const getsCookie = ({ script }: ScriptStep) =>
      listSecrets(assembleScript(script).text).some(({ name }) => name === 'ERLANG_COOKIE');
    const withCookie = (['deploy', 'failover', 'drill', 'validate', 'remove'] as const).flatMap((verb) =>
      plan(verb).flatMap((step) => (step.kind === 'script' && getsCookie(step) ? [step.script] : [])),
    );
    expect(new Set(withCookie)).toEqual(new Set(['rabbitmq/deploy-server.sh']));
  });

  it('only reads for validate', () => {
    expect(plan('validate')[0]).toMatchObject({ mode: 'read', risk: 'safe', order: 'together' });
  });

  it.each([
    ['a server is missing', 'queue-03', undefined, /3 hosts with role queue, subrole rabbitmq \(it has 2\)/],
    ['a proxy is missing', 'haproxy-02', undefined, /2 hosts with role lb/],
    ['another host has the role', 'api-gateway-01', { role: 'queue', subrole: 'rabbitmq' }, /\(it has 4\)/],
  ])('refuses an inventory in which %s', (_, name, roles, message) => {
    const inventory = buildInventory((host) => {
      if (host.name !== name) return host;
      return roles === undefined ? undefined : { ...host, ...roles };
    });
    expect(() => plan('deploy', inventory)).toThrow(ConfigError);
    expect(() => rabbitmq.probes(inventory)).toThrow(message);
  });

  it.each(['failover', 'drill'] as const)(
    'runs the checks before and after a %s, and always restarts what it stopped',
    (verb) => {
      const steps = plan(verb);
      const must = ['nodes-agree', 'partitions', 'in-service', 'alarms', 'quorum-critical', 'queue-members', 'entry'];
      expect(steps[0]).toMatchObject({ kind: 'checks', must: expect.arrayContaining(must), deadlineSeconds: 0 });
      const ids = steps.map(({ id }) => id);
      const move = verb === 'drill' ? 'kill' : 'switch';
      expect(ids).toEqual(['before', 'probe-start', move, 'recover', 'after', 'probe-stop', 'verdict']);
      const scripts = steps.filter((step) => step.kind === 'script');
      expect(scripts.flatMap(({ id, always }) => (always === true ? [id] : []))).toEqual(['recover', 'probe-stop']);
      expect(scripts.flatMap(({ id, onlyChanged }) => (onlyChanged === true ? [id] : []))).toEqual([move]);
    },
  );

  it('publishes through each HAProxy meanwhile, and refuses without an orchestrator', () => {
    const start = plan('drill').find(({ id }) => id === 'probe-start') as ScriptStep;
    const inputs = { OUTAGE_SECONDS: '10', ENDPOINTS: ['haproxy-01=10.0.0.11', 'haproxy-02=10.0.0.12'] };
    expect(start.work).toMatchObject([{ host: 'install-01', inputs }]);
    const without = buildInventory((host) => (host.role === 'orchestrator' ? undefined : host));
    expect(() => plan('drill', without)).toThrow(/rabbitmq needs 1 host with role orchestrator/);
    expect(plan('validate', without)).toHaveLength(2);
  });

  it('removes the proxies first, as a destructive change', () => {
    expect(plan('remove').map((step) => [step.id, step.risk])).toEqual([
      ['proxies', 'destructive'],
      ['servers', 'destructive'],
    ]);
  });
});
