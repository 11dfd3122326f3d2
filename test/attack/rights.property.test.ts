import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { createExecute, type Identity, type Reply } from '../../src/commands/index.ts';
import { Policy } from '../../src/commands/policy/schema.ts';
import { VERBS } from '../../src/commands/verbs/index.ts';
import { findRights } from '../../src/commands/visibility.ts';
import { KeybuzzError, RefusedError } from '../../src/core/errors.ts';
import { isChange, type Plan, isScript } from '../../src/modules/contract/plan.ts';
import { MODULES } from '../../src/modules/index.ts';
import { ACTION_IDS } from '../../src/presenters/message/actions.ts';
import { fakeEngine, hashScript } from '../commands/fakes.ts';
import { inventory, RUN } from '../commands/policy/world.ts';
import { isLong } from '../long/options.ts';
import { openTestApp } from './bolt.ts';
import { click } from './payloads.ts';

/** Each module's own hosts, by their names: the judge doesn't ask the modules. */
const HOSTS: Record<string, RegExp> = {
  postgresql: /^db-/,
  redis: /^redis-/,
  rabbitmq: /^queue-/,
  minio: /^minio-/,
  mariadb: /^maria-/,
  proxysql: /^proxysql-/,
  k3s: /^k8s-/,
  backup: /^backup-/,
};
const NAMES = MODULES.map(({ name }) => name);
const SOME_HOSTS = Object.values(HOSTS).flatMap(
  (own) => inventory.hosts.find(({ name }) => own.test(name))?.name ?? [],
);

const TEAM = { teamId: 'T0KEYBUZZ', homeTeam: 'T0KEYBUZZ' };
const MALLORY = { userId: 'U0OPERATOR', ...TEAM };
const WAYS = ['slack', 'button', 'terminal'] as const;

/** Mallory may do and approve everything but one module, which her rule leaves out by name or by its hosts. */
function buildPolicy(module: string, by: 'modules' | 'hosts'): Policy {
  const hosts = inventory.hosts.map(({ name }) => name).filter((name) => !HOSTS[module]?.test(name));
  const limit = by === 'hosts' ? { hosts } : { modules: NAMES.filter((name) => name !== module) };
  const anybody = { approvals: 1, by: ['everyone'] };
  return Policy.parse({
    people: {
      mallory: { name: 'Mallory', slack: [MALLORY.userId], logins: ['mallory'] },
      owner: { name: 'Owner', logins: ['owner'] },
    },
    rules: [
      { who: ['owner'], verbs: ['*'] },
      { who: ['mallory'], verbs: ['*'], ...limit },
    ],
    approvals: {
      disruptive: anybody,
      destructive: anybody,
      overrides: [{ risk: 'safe', modules: [module], approvals: 2, by: ['owner'] }],
    },
    breakGlass: { by: ['everyone'], upTo: 'destructive' },
  });
}

function open(policy: Policy, adopted: string[] = []) {
  const engine = { ...fakeEngine(), adopted: () => Promise.resolve(adopted) };
  const execute = createExecute({ engine, inventory, policy: () => policy, modules: MODULES, hashScript });
  const send = (identity: Identity, text: string) =>
    execute(text, { identity, channel: '', interaction: String(engine.started.length) }).catch((error: unknown) => {
      if (error instanceof KeybuzzError) return error;
      throw error;
    });
  return { engine, policy, send, asOwner: (text: string) => send({ via: 'terminal', login: 'owner' }, text) };
}

let world = open(buildPolicy('redis', 'modules'));
const opening = openTestApp({
  run: (runId) => world.engine.run(runId),
  maySee: (_, run) => findRights(world.policy, MALLORY, { modules: MODULES, inventory }).maySeeRun(run),
  mayDecide: (_, run) => findRights(world.policy, MALLORY, { modules: MODULES, inventory }).mayDecide(run),
});

/** Clicks through the bot's real listeners. Without a command, the result is what the bot showed by itself. */
async function press(id: string, value: string) {
  const app = await opening;
  app.reset();
  await app.receive(click(`keybuzz_${id}`, 'button', value));
  const [interaction] = app.recorded;
  if (interaction === undefined) return app.sent.map(({ form }) => [...form.values()].join()).join();
  return world.send({ via: 'slack', ...MALLORY }, interaction.text);
}

function asMallory(way: (typeof WAYS)[number], text: string): Promise<Reply | KeybuzzError | string> {
  if (way === 'button') return press('retry', text);
  return world.send(way === 'slack' ? { via: 'slack', ...MALLORY } : { via: 'terminal', login: 'mallory' }, text);
}

/** Scripts of `apps` only talk to the API of Kubernetes. */
function changes({ steps, module: own }: Plan, module: string): boolean {
  const changing = steps.filter(isChange).filter((step) => !isScript(step) || !step.script.startsWith('apps/'));
  const hosts = changing.flatMap((step) =>
    'work' in step ? step.work.map((work) => ('host' in work ? work.host : '')) : [],
  );
  return (own === module && changing.length > 0) || (own !== 'lb' && hosts.some((host) => HOSTS[module]?.test(host)));
}

/** Tries every verb that starts runs with every kind of argument, and keeps the commands that change a module. */
async function findCases(adopted: string[]): Promise<{ text: string; module: string }[]> {
  const cases = [];
  for (const { name, flags, parameters } of VERBS.filter(({ policy }) =>
    policy.some(({ approval }) => approval !== 'never'),
  )) {
    const own = Object.keys(flags).filter(
      (flag) => !['code', 'break-glass', 'override', 'all-packages'].includes(flag),
    );
    const endings = own.map((flag) => (flags[flag]?.kind === 'switch' ? `--${flag}` : `--${flag} db-master-01`));
    endings.push('', ...(Object.keys(parameters).length > 1 ? ['nginx'] : []));
    for (const target of [...NAMES, ...SOME_HOSTS, 'haproxy-01', 'all']) {
      for (const text of endings.map((ending) => `${name} ${target} ${ending}`.trim())) {
        const reply = await open(world.policy, adopted).asOwner(text);
        if (reply instanceof KeybuzzError || reply.kind !== 'started') continue;
        const changed = Object.keys(HOSTS).filter((module) => changes(reply.state.plan, module));
        // Plans for the whole fleet take long to make.
        cases.push(...(isLong ? changed : changed.slice(0, 2)).map((module) => ({ text, module })));
      }
    }
  }
  return cases;
}

async function expectLockedOut(text: string, way: (typeof WAYS)[number]): Promise<void> {
  const refused = expect.objectContaining({ code: 'KEYBUZZ_NOT_ALLOWED' });
  expect(await asMallory(way, text)).toEqual(refused);
  expect(await asMallory(way, `access mallory ${text}`)).toMatchObject({ explanation: refused });
  if (!text.includes('--force')) expect(await asMallory(way, `${text} --break-glass now`)).toBeInstanceOf(KeybuzzError);
  expect(world.engine.started).toEqual([]);

  expect(await world.asOwner(text)).toMatchObject({ state: { gate: { approvals: 2 } } });
  world.engine.requestApproval(RUN);
  for (const { name, parameters } of VERBS.filter((verb) => 'run' in verb.parameters)) {
    const command = `${name} ${RUN}${'reason' in parameters ? ' no' : ''}`;
    expect([command, await asMallory(way, command)]).toEqual([command, refused]);
  }
  for (const lock of world.engine.started[0]?.plan.locks ?? []) {
    world.engine.locks = () =>
      Promise.resolve([{ lock, run: RUN, ownerId: '', owner: 'Owner', reason: text, since: '', fence: 1, queue: [] }]);
    expect([lock, await asMallory(way, `unlock ${lock} --force mine`)]).toEqual([lock, refused]);
  }
  expect(await asMallory(way, 'runs')).toEqual({ kind: 'runs', runs: [] });
  expect(await asMallory(way, 'audit export')).toBeInstanceOf(RefusedError);
  // Two forms only ask for a reason; they show nothing of the run.
  for (const id of way === 'button'
    ? ACTION_IDS.filter((one) => !['reject', 'silence_until', 'status', 'restart'].includes(one))
    : []) {
    expect([id, await press(id, RUN)]).toEqual([id, expect.any(KeybuzzError)]);
  }
  expect(world.engine.decisions).toEqual([]);
}

describe.each([
  ['deployed', []],
  ['adopted', Object.keys(HOSTS).filter((name) => name !== 'backup')],
])('whoever may not change a module that is %s', (_, adopted) => {
  it("can't cause a change on its hosts, nor approve, steer or read a run that does", async () => {
    const cases = await findCases(adopted);
    expect(cases).toContainEqual({ text: 'reboot db-master-01', module: 'postgresql' });
    expect(cases).toContainEqual({ text: 'deploy base', module: 'redis' });
    const limits = ['modules', 'hosts'] as const;
    const property = fc.asyncProperty(
      fc.constantFrom(...cases),
      fc.constantFrom(...WAYS),
      fc.constantFrom(...limits),
      async ({ text, module }, way, by) => {
        world = open(buildPolicy(module, by), adopted);
        await expectLockedOut(text, way);
      },
    );
    // Each case once, with the ways in turn, and then random combinations.
    const examples = cases.map((one, index): [typeof one, (typeof WAYS)[number], (typeof limits)[number]] => [
      one,
      WAYS[index % WAYS.length] ?? 'slack',
      index % 2 === 0 ? 'hosts' : 'modules',
    ]);
    await fc.assert(property, { examples, numRuns: examples.length + (isLong ? 600 : 20), endOnFailure: true });
  }, 1_200_000);

  it("can't read the logs of its hosts, nor approve a new key for one", async () => {
    world = open(buildPolicy('postgresql', 'modules'), adopted);
    await world.asOwner('enroll db-master-01');
    for (const text of ['logs db-master-01 patroni', `approve ${RUN}`]) {
      const message = expect.not.stringContaining('enroll');
      expect(await asMallory('slack', text)).toMatchObject({ code: 'KEYBUZZ_NOT_ALLOWED', message });
    }
  });

  it("sees the alerts that can hide those of the others, but can't acknowledge them", async () => {
    world = open(buildPolicy('postgresql', 'modules'), adopted);
    const { maySeeAlert: maySee } = findRights(world.policy, MALLORY, { modules: MODULES, inventory });
    const visible = ['redis', 'hosts', 'monitor', 'database'];
    expect([...visible, 'postgresql', 'hetzner'].filter(maySee)).toEqual(visible);
    expect(await asMallory('slack', 'ack hosts')).toMatchObject({ code: 'KEYBUZZ_NOT_ALLOWED' });
  });

  it.each(WAYS)('can still change, read and steer the others, by %s', async (way) => {
    world = open(buildPolicy('postgresql', 'modules'), adopted);
    expect(await asMallory(way, 'failover redis')).toMatchObject({ state: { gate: { approvals: 1 } } });
    expect(await press('plan', RUN)).toContain('Failover redis');
    expect(await asMallory(way, `cancel ${RUN}`)).toMatchObject({ kind: 'decided' });
  });
});
