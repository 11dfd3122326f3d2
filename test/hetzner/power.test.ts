import { randomUUID } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { Power } from '../../sandbox/hetzner/index.ts';
import {
  HetznerError,
  isLost,
  openHetzner,
  type Boot,
  type CloudChange,
  type PowerCheckpoint,
} from '../../src/hetzner/index.ts';
import type { PowerWork } from '../../src/modules/contract/cloud.ts';
import { startProject, until, type TestProject } from './project.ts';

const NEVER = new AbortController().signal;
const HARD: PowerWork = {
  do: 'power',
  host: 'redis-02',
  address: '10.0.0.124',
  partOf: ['redis-02 is part of redis'],
  bootScript: { script: 'base/boot-id.sh', scriptHash: '' },
};

/** Duration of a reboot. */
const DOWN_MS = 30;

let project: TestProject;
/** The machine behind redis-02. */
let machine: { boot: Boot | undefined; downs: number; isStuck: boolean };
/** Reported by the machine after a reboot. */
let uptimeSeconds: number;
/** Stored outside the workers. */
let memory: { checkpoint: PowerCheckpoint | undefined };

function simulatePower(server: string, what: Power): void {
  if (server !== 'redis-02') return;
  machine.downs += what === 'on' ? 0 : 1;
  machine.boot = undefined;
  if (machine.isStuck || what === 'off') return;
  setTimeout(() => {
    machine.boot = { id: randomUUID(), uptimeSeconds };
  }, DOWN_MS);
}

beforeEach(async () => {
  machine = { boot: { id: randomUUID(), uptimeSeconds: 5_000 }, downs: 0, isStuck: false };
  uptimeSeconds = 0;
  memory = { checkpoint: undefined };
  project = await startProject({ onPower: simulatePower });
});

afterEach(async () => {
  await project.sandbox.close();
});

const sent = () =>
  project.sandbox.exchanges.filter(({ method, path }) => method === 'POST' && path.includes('/servers/'));

/** One worker's attempt. */
function attempt(
  work: PowerWork = HARD,
  more: { signal?: AbortSignal; isApproved?: () => Promise<boolean>; timeoutMs?: number; silentMs?: number } = {},
): Promise<CloudChange[]> {
  const { signal = NEVER, isApproved = () => Promise.resolve(true), timeoutMs = 20_000, silentMs = 20_000 } = more;
  const preconditions = {
    isApproved,
    timeoutMs,
    silentMs,
    nowMs: Date.now,
    earlier: memory.checkpoint,
    boot: () => Promise.resolve(machine.boot),
    saveCheckpoint: async (own: PowerCheckpoint) => {
      const mayWrite = await isApproved();
      const isOurs = mayWrite && memory.checkpoint === undefined;
      if (isOurs) memory.checkpoint = own;
      return memory.checkpoint === undefined ? undefined : { checkpoint: memory.checkpoint, isOurs };
    },
  };
  return project.hetzner.power(work, preconditions, signal);
}

const preview = (work: PowerWork, boot = machine.boot) =>
  project.hetzner.previewPower(work, boot === undefined ? {} : { boot }, NEVER);

const server = () => project.sandbox.server('redis-02');

describe('the preview of a hard reboot', () => {
  it('shows server, address, status, boot and role, and changes nothing', async () => {
    const { changes, notes, obstacles } = await preview(HARD);
    const boot = machine.boot?.id ?? '';
    expect(changes).toEqual([
      {
        kind: 'reset',
        target: `server ${server().id}`,
        detail: `hard reset, data not yet on disk is lost (10.0.0.124, boot ${boot})`,
      },
    ]);
    expect(notes).toEqual([`Server ${server().id} (10.0.0.124) is running`, 'redis-02 is part of redis']);
    expect([obstacles, sent()]).toEqual([[], []]);
  });

  it('refuses an unknown server, and one with another name or address', async () => {
    server().privateNet = [];
    await expect(preview(HARD)).rejects.toThrow('redis-02 has no private address at Hetzner');
    server().name = 'redis-old';
    await expect(preview(HARD)).rejects.toThrow('redis-02 is not in the Hetzner project');
    await expect(attempt()).rejects.toThrow('redis-02 is not in the Hetzner project');
    expect(sent()).toEqual([]);
  });
});

describe('a hard reboot', () => {
  it('finishes when the host has rebooted, not already when the action succeeds', async () => {
    const before = machine.boot?.id;
    expect(await attempt()).toMatchObject([{ kind: 'reset' }]);
    expect(machine.boot?.id).not.toBe(before);
    expect([machine.downs, server().status]).toEqual([1, 'running']);
    expect(sent().map(({ path }) => path)).toEqual([`/servers/${server().id}/actions/reset`]);
  });

  it('is not requested again if only the response was lost', async () => {
    project.sandbox.fault({ kind: 'lost', method: 'POST', path: 'reset' });
    await attempt();
    expect([machine.downs, sent().length]).toEqual([1, 1]);
  });

  it.each(['cut', '502', '504'] as const)('is requested again if the request failed (%s)', async (kind) => {
    project.sandbox.fault({ kind, method: 'POST', path: 'reset' });
    await attempt();
    expect([machine.downs, sent().length]).toEqual([1, 2]);
  });

  it('waits for a locked server, and fails if it stays locked', async () => {
    project.sandbox.fault({ kind: '423', method: 'POST', path: 'reset', times: 2 });
    await attempt();
    expect(machine.downs).toBe(1);
    memory.checkpoint = undefined;
    project.sandbox.fault({ kind: '423', method: 'POST', path: 'reset', times: Infinity });
    await expect(attempt(HARD, { timeoutMs: 100 })).rejects.toThrow('423 locked');
    expect(machine.downs).toBe(1);
  });

  it('is continued by the next worker, wherever the first one crashed, and happens once', async () => {
    for (const path of ['/servers', 'actions?', 'actions/reset', '/actions/']) {
      memory.checkpoint = undefined;
      const [downs, stop] = [machine.downs, new AbortController()];
      const endFault = project.sandbox.disturb((asked) => {
        const isMeant = path === 'actions?' ? asked.path.endsWith('/actions') : asked.path.includes(path);
        if (isMeant) stop.abort(new Error('died'));
        return undefined;
      });
      await expect(attempt(HARD, { signal: stop.signal })).rejects.toThrow('died');
      endFault();
      await attempt();
      expect([path, machine.downs - downs]).toEqual([path, 1]);
    }
  });

  it('happens once if two workers continue it at the same time', async () => {
    // Long enough for the second worker to see the first one's action, even on a busy machine.
    project.hetzner = openHetzner({ ...project.settings, retryMs: 100 });
    await Promise.all([attempt(), attempt()]);
    expect(machine.downs).toBe(1);
  });

  it('sends no request if the host has rebooted by itself since the checkpoint', async () => {
    memory.checkpoint = { action: 'reset', newestAction: 0, boot: randomUUID(), atMs: Date.now() };
    expect(await attempt()).toEqual([]);
    expect(sent()).toEqual([]);
  });

  it('is refused if the host has changed since the approval', async () => {
    await expect(attempt(HARD, { isApproved: () => Promise.resolve(false) })).rejects.toThrow(
      'has changed since the approval',
    );
    // No checkpoint, so the next attempt starts over.
    expect([sent(), memory.checkpoint]).toEqual([[], undefined]);
  });

  it('fails if the host does not come back, and only waits when it is resumed', async () => {
    machine.isStuck = true;
    await expect(attempt(HARD, { silentMs: 100 })).rejects.toThrow(
      /redis-02 is still unreachable \d+ s after the reset\. Its server is running/,
    );
    machine.boot = { id: randomUUID(), uptimeSeconds: 1 };
    expect(await attempt()).toMatchObject([{ kind: 'reset' }]);
    expect(sent()).toHaveLength(1);
  });

  it('has an unknown outcome if no request gets through', async () => {
    project.sandbox.fault({ kind: 'cut', method: 'POST', path: 'reset', times: Infinity });
    const error: unknown = await attempt(HARD, { timeoutMs: 150 }).catch((one: unknown) => one);
    expect(error instanceof HetznerError && isLost(error)).toBe(true);
  });
});

describe('a hard reboot of a server that is off', () => {
  beforeEach(() => {
    server().status = 'off';
    machine.boot = undefined;
  });

  const paths = () => sent().map(({ path }) => path.split('/').at(-1));

  it('powers it on once, and accepts any boot as a new one', async () => {
    const { changes, obstacles } = await preview(HARD);
    expect(changes).toMatchObject([{ kind: 'poweron', detail: 'power on (10.0.0.124, off)' }]);
    expect(obstacles).toEqual([]);
    project.sandbox.fault({ kind: 'lost', method: 'POST', path: 'poweron' });
    // A container reports the uptime of its machine.
    uptimeSeconds = 1_000_000;
    expect(await attempt(HARD)).toEqual(changes);
    expect([server().status, paths()]).toEqual(['running', ['poweron']]);
    expect(machine).toMatchObject({ boot: { uptimeSeconds } });
  });

  it('does not reset it if the worker crashes between power on and boot', async () => {
    machine.isStuck = true;
    const stop = new AbortController();
    const first = expect(attempt(HARD, { signal: stop.signal })).rejects.toThrow('died');
    await until(() => server().status === 'running', 'it is turned on');
    stop.abort(new Error('died'));
    await first;
    machine.isStuck = false;
    simulatePower('redis-02', 'on');
    expect(await attempt(HARD)).toMatchObject([{ kind: 'poweron' }]);
    expect([machine.downs, paths()]).toEqual([0, ['poweron']]);
  });

  it('is refused if the host is reachable: that must be another server', async () => {
    const boot = { id: randomUUID(), uptimeSeconds: 1 };
    expect((await preview(HARD, boot)).obstacles).toMatchObject([{ fix: expect.stringContaining('status lb') }]);
  });
});

describe('a hard reboot of a running server', () => {
  it('resets an unreachable host, and recognizes the new boot by its uptime', async () => {
    machine.boot = undefined;
    const { changes } = await preview(HARD);
    const detail = 'hard reset, data not yet on disk is lost (10.0.0.124, unreachable over SSH)';
    expect(changes).toMatchObject([{ kind: 'reset', detail }]);
    expect(await attempt(HARD)).toEqual(changes);
    expect(machine.downs).toBe(1);
    expect(memory.checkpoint).toMatchObject({ action: 'reset', boot: '' });
  });

  it('does not mistake a host that was only unreachable for a rebooted one', async () => {
    machine.boot = undefined;
    machine.isStuck = true;
    const doing = attempt(HARD, { silentMs: 10_000, timeoutMs: 300 });
    await until(() => sent().length === 1, 'it is asked for');
    machine.boot = { id: randomUUID(), uptimeSeconds: 5_000 };
    await expect(doing).rejects.toThrow('redis-02 has not rebooted');
  });
});
