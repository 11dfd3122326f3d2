import { describe, expect, it } from '@jest/globals';
import { createExecute } from '../../../src/commands/index.ts';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { fakeEngine, hashScript, inventory, known } from '../fakes.ts';

const POLICY = `
people:
  olga: { name: Olga, slack: [U0OLGA] }
  dave: { name: Dave, slack: [U0DAVE] }
rules:
  - { who: [olga], verbs: ['*'] }
  - { who: [dave], verbs: ['*'], namespaces: [dev] }
approvals:
  disruptive: { approvals: 1, by: [everyone] }
  destructive: { approvals: 2, by: [everyone] }
  overrides: [{ risk: disruptive, namespaces: [dev], approvals: 0 }]`;

const APPS = ['shop/api', 'dev/api', 'dev/mailer', 'shop/redis', 'shop/redis-01', 'shop/postgres', 'shop/image-proxy'];

/** The run that a command starts. */
async function start(text: string, userId = 'U0OLGA') {
  const engine = { ...fakeEngine(), knownNames: () => Promise.resolve(APPS) };
  const policy = () => parsePolicy(POLICY, 'policy.yaml', known);
  const execute = createExecute({ engine, inventory, policy, modules: MODULES, hashScript });
  await execute(text, { identity: { via: 'slack', userId, teamId: 'T0' }, channel: 'C0', interaction: 'one' });
  return engine.started[0];
}

describe('a command on an app', () => {
  it.each([
    ['status postgres', 'status shop/postgres'],
    ['status Shop/Redis', 'status shop/redis'],
    ['logs image-proxy', 'logs shop/image-proxy'],
    ['restart mailer', 'restart dev/mailer'],
    ['status brand-new', 'status brand-new'],
    ['release mailer V1.9-RC_1', 'release dev/mailer V1.9-RC_1'],
    ['status redis', 'status redis'],
    ['logs redis-01 redis', 'logs redis-01 redis'],
    ['status k8s', 'status k3s'],
    ['adopt Kubernetes', 'adopt k3s'],
  ])('reads "%s" as "%s"', async (text, title) => {
    expect((await start(text))?.plan.title).toBe(title);
  });

  it.each([
    ['status reids', 'Unknown module or host `reids`.'],
    ['release api other/api:1.9', 'is not a valid tag'],
    ['release api 1.9@sha256:abc', 'is not a valid tag'],
    ['logs ../secrets/x', 'is not the name of an app'],
  ])('refuses "%s"', async (text, reason) => {
    await expect(start(text)).rejects.toThrow(reason);
  });

  it.each([
    ['release dev/api 1.9', 0, 'dev'],
    ['rollback mailer', 0, 'dev'],
    ['release shop/api 1.9', 1, 'shop'],
    ['release api 1.9', 1, ''],
    ['restart brand-new', 1, ''],
  ])('"%s" needs %i approvals, and is bound to the namespace "%s"', async (text, approvals, namespace) => {
    const run = await start(text);
    expect(run?.gate.approvals).toBe(approvals);
    expect(run?.plan.steps[0]).toHaveProperty('work.0.inputs.APP_NAMESPACE', namespace);
  });

  it('does not lend the override of a namespace to other commands', async () => {
    expect((await start('deploy apps'))?.gate.approvals).toBe(1);
  });

  it.each(['release mailer 1.9', 'logs dev/api', 'status dev/api'])('allows "%s" by a rule for dev', async (text) => {
    expect(await start(text, 'U0DAVE')).toBeDefined();
  });

  it.each(['release shop/api 1.9', 'logs api', 'logs brand-new', 'apps', 'remove apps', 'restart redis', 'audit'])(
    'does not allow "%s" by that rule',
    async (text) => {
      await expect(start(text, 'U0DAVE')).rejects.toThrow("You can't");
    },
  );
});
