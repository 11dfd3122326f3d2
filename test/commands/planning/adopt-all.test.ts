import { describe, expect, it } from '@jest/globals';
import { planAdoptAll } from '../../../src/commands/planning/adopt-all.ts';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { describeLeftOut } from '../../../src/jobs/run/left-out.ts';
import { listModules } from '../../../src/modules/contract/plan.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { inventory, known, POLICY } from '../fakes.ts';
import { catchError, open } from '../slack-and-terminal.ts';

describe('the plan of adopt all', () => {
  const policy = parsePolicy(POLICY.replace('[deploy, validate,', '[adopt,'), 'policy.yaml', known);
  const hosts = inventory.hosts.filter(({ name }) => /^(?:redis-|haproxy-|install-|queue-01)/.test(name));
  const sources = { inventory: { ...inventory, hosts }, modules: MODULES, isAllowed: () => true };

  it('leaves out the modules that lack some or all of their hosts', () => {
    const { plan } = planAdoptAll({ ...sources, managed: [] });
    expect(listModules(plan)).toEqual(['redis']);
    expect(describeLeftOut(plan.leftOut ?? [])).toEqual([
      expect.stringContaining('postgresql, minio, mariadb, proxysql, k3s, apps: Not in the inventory'),
      expect.stringContaining('rabbitmq needs 3 hosts'),
    ]);
    expect(plan.leftOut?.filter(({ isMissed }) => isMissed)).toMatchObject([{ module: 'rabbitmq' }]);
  });

  it('is refused when the others are managed', () => {
    expect(() => planAdoptAll({ ...sources, managed: ['redis'] })).toThrow('Nothing to adopt.');
  });

  it('is the first choice for `adopt`', async () => {
    const { engine, slack } = open(MODULES, policy);
    engine.management = () => Promise.resolve('unmanaged');
    expect(await catchError(slack('U0OLGA', 'adopt everything'))).toHaveProperty('choices.0.command', 'adopt all');
  });

  it('has only what the person may adopt, with the rights and approvals of adopting that by itself', async () => {
    const { engine, slack } = open(MODULES, policy);
    engine.management = () => Promise.resolve('unmanaged');
    for (const text of ['adopt all', 'adopt redis']) await slack('U0OLGA', text);
    const [all, redis] = engine.started.map(({ plan, gate }) => [plan.scopes, plan.locks, gate]);
    expect(all).toEqual(redis);
    expect(engine.started[0]?.plan.leftOut).toContainEqual(
      expect.objectContaining({ module: 'minio', isMissed: true }),
    );
    expect(await catchError(slack('U0RITA', 'adopt all'))).toMatchObject({ code: 'KEYBUZZ_NOT_ALLOWED' });
  });
});
