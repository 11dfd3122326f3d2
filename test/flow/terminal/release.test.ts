import { randomUUID } from 'node:crypto';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { preinstall } from '../../../sandbox/demo/running-fleet.ts';
import { addShop, getApps } from '../../../sandbox/fleet/apps/cluster.ts';
import { createExecute, POLICY_VERBS, viewRun } from '../../../src/commands/index.ts';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { findApprovers } from '../../../src/commands/visibility.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import { findStep } from '../../../src/jobs/run/state.ts';
import { nameVersion } from '../../../src/modules/contract/apps.ts';
import { assembleScript, MODULES } from '../../../src/modules/index.ts';
import { k3s } from '../../../src/modules/k3s/index.ts';
import { toCommand } from '../../../src/presenters/message/actions.ts';
import { resultMessage } from '../../../src/presenters/run/messages.ts';
import { EXIT } from '../../../src/terminal/exit-code.ts';
import { runTerminal } from '../../../src/terminal/main.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { openWorkerBench, type WorkerBench } from '../../helpers/worker-bench.ts';

const [FIRST, SECOND] = ['k8s-master-01', 'k8s-master-02'];
const HOSTS = [FIRST, SECOND, 'k8s-master-03', 'k8s-worker-01'];
const POLICY = parsePolicy(
  `people: { olga: { name: Olga, logins: [olga] }, anne: { name: Anne, logins: [anne] }, aldo: { name: Aldo, logins: [aldo] } }
rules: [{ who: [olga, anne], verbs: ['*'] }]
approvals:
  disruptive: { approvals: 1, by: [everyone] }
  destructive: { approvals: 1, by: [everyone] }
  overrides: [{ risk: disruptive, namespaces: [dev], approvals: 0 }]`,
  'policy.yaml',
  { modules: [], hosts: HOSTS, verbs: POLICY_VERBS },
);

let server: PrivateRedis;
let bench: WorkerBench;

beforeAll(async () => {
  server = await startRedis();
  bench = await openWorkerBench(server, HOSTS, MODULES);
  preinstall(bench.fleet.world, k3s);
  addShop(bench.fleet.world);
  await bench.startWorker();
  await type('adopt apps');
  await approve();
});
afterAll(async () => {
  await bench.close();
  await server.stop();
});
beforeEach(() => addShop(bench.fleet.world));
afterEach(async () => {
  changeFirst({ isKilled: false, held: undefined });
  await power('on');
  expect(await type('lock')).toEqual(printed(EXIT.ok, /No locks/));
});

async function type(line: string, login = 'olga') {
  const hashScript = (script: string) => assembleScript(script).hash;
  const execute = createExecute({ ...bench, modules: MODULES, policy: () => POLICY, hashScript });
  let output = '';
  const write = (text: string) => void (output += text);
  const exit = await runTerminal(line.split(' '), {
    execute: (text) => execute(text, { identity: { via: 'terminal', login }, channel: '', interaction: randomUUID() }),
    engine: bench.engine,
    findApprovers: (state) => findApprovers(POLICY, state),
    write,
    writeError: write,
    style: { columns: 160, isColour: false, timeZone: 'UTC' },
    signal: new AbortController().signal,
  });
  return { exit, output };
}

async function readNewestRun(): Promise<RunState> {
  const [run] = await bench.engine.runs({ limit: 1, openOnly: false });
  if (run === undefined) throw new Error('no run');
  return run;
}

const approve = async () => type(`approve ${(await readNewestRun()).runId}`, 'anne');
const printed = (exit: number, text: RegExp) => ({ exit, output: expect.stringMatching(text) });
const getVersion = (app: string) => nameVersion(getApps(bench.fleet.world).get(app)?.image ?? '');
const changeFirst = (state: object) => void Object.assign(bench.fleet.world.get(FIRST) ?? {}, state);

function power(what: 'on' | 'off'): Promise<void> {
  bench.fleet.power.touch(FIRST, what);
  return bench.fleet.power.settled();
}

/** Releases dev/api, and holds its rollout while `disturb` runs. */
async function releaseDuring(tag: string, disturb: (run: RunState) => Promise<unknown>) {
  const held = new AbortController();
  changeFirst({ held: held.signal });
  const result = type(`release dev/api ${tag}`);
  await bench.until(() => getVersion('dev/api') === tag);
  await disturb(await readNewestRun());
  held.abort();
  return result;
}

describe('a release', () => {
  it('shows both digests, waits for approval, and has a button that rolls it back once', async () => {
    expect(await type('release shop/api 1.9')).toEqual(
      printed(EXIT.waiting, /From 1\.8 · sha256.*\n.*To 1\.9 · sha256/),
    );
    expect(getVersion('shop/api')).toBe('1.8');
    expect(await approve()).toEqual(printed(EXIT.ok, /Released shop\/api 1\.9.*keybuzz rollback shop\/api/s));
    expect(getVersion('shop/api')).toBe('1.9');
    const { actions = [] } = resultMessage(viewRun(await readNewestRun()));
    const [button = ''] = actions.map((action) => toCommand(action));
    await type(button);
    expect(await approve()).toEqual(printed(EXIT.ok, /Rolled back shop\/api to 1\.8/));
    expect(await type(button)).toEqual(printed(EXIT.refused, /api runs 1\.8 now/));
  });

  it('that crashes ends as failed, not paused, with its cause and log', async () => {
    const result = /failed and was rolled back: 1\.8 is running.*keeps crashing.*column "currency"/s;
    expect(await type('release dev/api 2.0')).toEqual(printed(EXIT.failed, result));
    expect(await readNewestRun()).toMatchObject({ status: 'ended', ending: { ending: 'failed' } });
  });

  it('that crashes hides its log from an approver who may not use `logs`', async () => {
    await type('release shop/api 2.0');
    const { runId } = await readNewestRun();
    for (const options of ['', ' --json', ' --json --detach']) {
      const { output } = await type(`approve ${runId}${options}`, 'aldo');
      expect(output).toContain('keeps crashing');
      expect(output).not.toContain('currency');
    }
    expect((await type(`runs ${runId} --json`)).output).toContain('currency');
  });

  it.each([
    ['dev/api 1.8', EXIT.ok, /Nothing to change/],
    ['dev/api 7', EXIT.refused, /api has no tag 7/],
    ['api 1.9', EXIT.refused, /Several namespaces/],
    ['metabase 1.9', EXIT.refused, /Helm manages metabase/],
  ])('of %s ends before any change', async (words, exit, text) => {
    expect(await type(`release ${words}`)).toEqual(printed(exit, text));
  });

  it('has nothing to change when another run has released the same during its approval', async () => {
    await type('release shop/api 1.9');
    const { runId } = await readNewestRun();
    await type('release shop/api 1.9');
    await approve();
    expect(await type(`approve ${runId}`, 'anne')).toEqual(printed(EXIT.ok, /Nothing to change/));
  });

  it('is paused when no master can tell what runs, and rolled back when it is resumed', async () => {
    const setOthers = (isKilled: boolean) => {
      for (const host of HOSTS.slice(1, 3)) Object.assign(bench.fleet.world.get(host) ?? {}, { isKilled });
    };
    setOthers(true);
    const result = await releaseDuring('1.9', () => power('off'));
    setOthers(false);
    expect(result).toEqual(printed(EXIT.failed, /is paused/));
    expect(await type(`resume ${(await readNewestRun()).runId}`)).toEqual(
      printed(EXIT.failed, /rolled back: 1\.8 is running/),
    );
  });

  it('is rolled back through another master when its own is lost', async () => {
    const result = await releaseDuring('1.9', () => power('off'));
    expect(result).toEqual(printed(EXIT.failed, /failed and was rolled back: 1\.8 is running/));
    const tried = findStep(await readNewestRun(), 'recover')?.hosts.filter(({ attempt }) => attempt > 0);
    expect(tried).toMatchObject([{ host: SECOND, status: 'ok' }]);
    expect(getVersion('dev/api')).toBe('1.8');
  });

  it.each([
    ['1.9', '1.9', /Released dev\/api 1\.9.*too late to cancel/s],
    ['2.0', '1.8', /failed and was rolled back: 1\.8 is running/],
  ])('of %s that is cancelled during its rollout leaves %s running', async (tag, version, text) => {
    const result = await releaseDuring(tag, ({ runId }) => type(`cancel ${runId} --detach`));
    expect(result).toEqual(printed(EXIT.failed, text));
    expect(getVersion('dev/api')).toBe(version);
  });
});

it.each([
  ['is unreachable', () => power('off')],
  ['has no API', () => changeFirst({ isKilled: true })],
])('uses another master when the first %s', async (_, disturb) => {
  await disturb();
  expect((await type('apps')).output).toContain('5 apps in 3 namespaces');
  expect(await type('status dev/api')).toEqual(printed(EXIT.ok, /dev\/api is healthy/));
  expect(await type('logs dev/api')).toEqual(printed(EXIT.ok, /Starting api 1\.8/));
  expect(await type('release dev/api 1.9')).toEqual(printed(EXIT.ok, /Released dev\/api 1\.9/));
});

it('reports a crashing pod until a restart replaces it', async () => {
  Object.assign(getApps(bench.fleet.world).get('dev/api') ?? {}, { isCrashing: true });
  for (const line of ['apps', 'status dev/api'])
    expect(await type(line)).toEqual(printed(EXIT.failed, /keeps crashing/));
  expect(await type('restart dev/api')).toEqual(printed(EXIT.ok, /Restarted dev\/api/));
  expect(await type('apps')).toEqual(printed(EXIT.ok, /dev\/api +1 of 1 ready +1\.8/));
});
