import { randomUUID } from 'node:crypto';
import { afterEach, describe, expect, it } from '@jest/globals';
import { validateId, openApiSession } from '../../../src/hetzner/client.ts';
import type { Boot, CloudChange, PowerCheckpoint } from '../../../src/hetzner/index.ts';
import { ServerResponse } from '../../../src/hetzner/schemas.ts';
import type { PowerOffWork, PowerWork, ProjectWork } from '../../../src/modules/contract/cloud.ts';
import { pauseProcess } from '../../helpers/process-pause.ts';
import { desiredCloud, buildReconcileWork, startProject, type TestProject } from '../../hetzner/project.ts';

const NEVER = new AbortController().signal;
/** More than all requests before the pause take on a busy machine. */
const LIMIT_MS = 1_000;
const PROCESS_PAUSE_MS = 1_500;
const HOST = { host: 'redis-02', address: '10.0.0.124', partOf: [] };
const BOOT_SCRIPT = { script: 'base/boot-id.sh', scriptHash: '' };
const REBOOT: PowerWork = { do: 'power', ...HOST, bootScript: BOOT_SCRIPT };
const POWER_OFF: PowerOffWork = { do: 'fence', ...HOST, ports: [], bootScript: BOOT_SCRIPT, instead: '' };

let project: TestProject;
afterEach(async () => {
  await project.sandbox.close();
});

const isApproved = () => Promise.resolve(true);

/** Pauses the process during the first matching request, which then fails. Returns a function that counts requests. */
function loseFirst(method: string, path: string): () => number {
  let asked = 0;
  project.sandbox.disturb((request) => {
    if (request.method !== method || !request.path.includes(path)) return undefined;
    asked += 1;
    if (asked > 1) return undefined;
    pauseProcess(PROCESS_PAUSE_MS);
    return 'cut';
  });
  return () => asked;
}

/** `boots`: the host's successive replies; the last one is repeated. */
function reboot(
  boots: (() => Boot | undefined)[],
  { silentMs = 60_000, timeoutMs = LIMIT_MS },
): Promise<CloudChange[]> {
  const preconditions = {
    isApproved,
    timeoutMs,
    silentMs,
    nowMs: Date.now,
    earlier: undefined,
    boot: () => Promise.resolve((boots.length > 1 ? boots.shift() : boots[0])?.()),
    saveCheckpoint: (checkpoint: PowerCheckpoint) => Promise.resolve({ checkpoint, isOurs: true }),
  };
  return project.hetzner.power(REBOOT, preconditions, NEVER);
}

const apply = (what: ProjectWork) => project.hetzner.apply(what, { isApproved, timeoutMs: LIMIT_MS }, NEVER);

describe('after a pause of the process during a request, there is one more attempt', () => {
  const before = { id: randomUUID(), uptimeSeconds: 5_000 };
  const after = { id: randomUUID(), uptimeSeconds: 1 };

  it.each([
    ['is unreachable', { said: undefined, limits: { silentMs: LIMIT_MS, timeoutMs: 60_000 } }],
    ['has not rebooted yet', { said: before, limits: {} }],
  ])('for a host that %s when the timeout ends, and is back afterwards', async (_, { said, limits }) => {
    project = await startProject();
    const late = (): Boot | undefined => {
      pauseProcess(PROCESS_PAUSE_MS);
      return said;
    };
    // The first two replies come before the checkpoint and before the request.
    expect(await reboot([() => before, () => before, late, () => after], limits)).toMatchObject([{ kind: 'reset' }]);
  });

  it('but a host that does not come back is still given up', async () => {
    project = await startProject();
    const silent = reboot([() => before, () => before, () => undefined], { silentMs: 50 });
    await expect(silent).rejects.toThrow('is still unreachable');
  });

  it('to read', async () => {
    project = await startProject();
    const asked = loseFirst('GET', '/servers');
    const api = openApiSession({ ...project.settings, apiTimeoutMs: LIMIT_MS }, { rateLimit: undefined }, NEVER);
    expect((await api.list('/servers', 'servers', ServerResponse)).length).toBeGreaterThan(0);
    expect(asked()).toBeGreaterThan(1);
  });

  it('to poll an action', async () => {
    project = await startProject({ actionMs: 3_200 });
    let asked = 0;
    project.sandbox.disturb(({ method, path }) => {
      if (method === 'GET' && path.startsWith('/actions/') && ++asked === 1) pauseProcess(2_000);
      return undefined;
    });
    // The first response comes after 2.5 s, while the action is still running; the second one 0.75 s later.
    const pace = { pollMs: 500, apiTimeoutMs: 2_000 };
    const api = openApiSession({ ...project.settings, ...pace }, { rateLimit: undefined }, NEVER);
    const { id } = project.sandbox.server('redis-02');
    await api.act(({ servers }) => servers.actions.reset(validateId(id)));
    expect(asked).toBeGreaterThan(0);
  });

  it('to reset', async () => {
    project = await startProject();
    const asked = loseFirst('POST', 'actions/reset');
    let said = 0;
    // Reboots only after the second request.
    const boot = () => ((said += 1), asked() < 2 ? before : after);
    expect(await reboot([boot], {})).toMatchObject([{ kind: 'reset' }]);
    expect([asked(), said > 2]).toEqual([2, true]);
  });

  it('to power a server off', async () => {
    project = await startProject();
    const asked = loseFirst('POST', 'poweroff');
    const preconditions = { isApproved, timeoutMs: LIMIT_MS, openPorts: () => Promise.resolve([]) };
    expect(await project.hetzner.powerOff(POWER_OFF, preconditions, NEVER)).toMatchObject([{ kind: 'poweroff' }]);
    expect(asked()).toBe(2);
  });

  it('to check that a powered-off server accepts no connections', async () => {
    project = await startProject();
    project.sandbox.server('redis-02').status = 'off';
    const answers = [[22], []];
    const openPorts = () => {
      if (answers.length === 2) pauseProcess(PROCESS_PAUSE_MS);
      return Promise.resolve(answers.shift() ?? []);
    };
    expect(await project.hetzner.powerOff(POWER_OFF, { isApproved, timeoutMs: LIMIT_MS, openPorts }, NEVER)).toEqual(
      [],
    );
  });

  it('to create a load balancer', async () => {
    project = await startProject();
    const asked = loseFirst('POST', '/load_balancers');
    expect(await apply(buildReconcileWork('lb-mariadb'))).not.toEqual([]);
    expect(asked()).toBeGreaterThan(1);
  });

  it('to create a DNS record', async () => {
    project = await startProject();
    const asked = loseFirst('POST', '/rrsets');
    expect(await apply({ do: 'records', zone: 'keybuzz.io', records: desiredCloud.records })).not.toEqual([]);
    expect(asked()).toBeGreaterThan(1);
  });
});
