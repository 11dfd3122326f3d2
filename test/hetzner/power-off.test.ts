import { randomUUID } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import type { FaultKind } from '../../sandbox/hetzner/index.ts';
import { HetznerError, isLost, type Boot, type CloudChange } from '../../src/hetzner/index.ts';
import type { PowerOffWork } from '../../src/modules/contract/cloud.ts';
import { startProject, type TestProject } from './project.ts';

const NEVER = new AbortController().signal;
const HOST = 'db-master-01';
const POWER_OFF: PowerOffWork = {
  do: 'fence',
  host: HOST,
  address: '10.0.0.120',
  ports: [5432],
  partOf: [`${HOST} is part of postgresql`],
  bootScript: { script: 'base/boot-id.sh', scriptHash: '' },
  instead: 'failover postgresql',
};

let project: TestProject;
/** The real machine. `isElsewhere`: another one uses its address, whatever Hetzner says. */
let machine: { isOn: boolean; isElsewhere: boolean };

beforeEach(async () => {
  machine = { isOn: true, isElsewhere: false };
  project = await startProject({
    onPower: (name, what) => {
      if (name === HOST) machine.isOn = what !== 'off';
    },
  });
});

afterEach(async () => {
  await project.sandbox.close();
});

const server = () => project.sandbox.server(HOST);
const sent = () => project.sandbox.exchanges.filter(({ method }) => method === 'POST').map(({ path }) => path);

interface More {
  isApproved?: () => Promise<boolean>;
  timeoutMs?: number;
  openPorts?: () => Promise<number[]>;
  signal?: AbortSignal;
}

function powerOff(more: More = {}): Promise<CloudChange[]> {
  const { signal = NEVER, ...others } = more;
  const preconditions = {
    isApproved: () => Promise.resolve(true),
    timeoutMs: 20_000,
    openPorts: () => Promise.resolve(machine.isOn || machine.isElsewhere ? [22, 5432] : []),
    ...others,
  };
  return project.hetzner.powerOff(POWER_OFF, preconditions, signal);
}

const preview = (boot?: Boot) => project.hetzner.previewPowerOff(POWER_OFF, boot, NEVER);

describe('the preview of a power-off', () => {
  it('shows the server, its address and its role, and changes nothing', async () => {
    const { changes, notes, obstacles } = await preview();
    const detail = 'power off and keep off, data not yet on disk is lost (10.0.0.120)';
    expect(changes).toEqual([{ kind: 'poweroff', target: `server ${server().id}`, detail }]);
    expect(notes).toEqual([`Server ${server().id} (10.0.0.120) is running`, `${HOST} is part of postgresql`]);
    expect([obstacles, sent()]).toEqual([[], []]);
  });

  it('refuses a reachable host, and says what to do instead', async () => {
    const { obstacles } = await preview({ id: randomUUID(), uptimeSeconds: 5 });
    const reason = `${HOST} is reachable over SSH, so it is not lost`;
    expect(obstacles).toEqual([{ reason, fix: 'failover postgresql' }]);
  });

  it('shows no change if the server is off, and refuses one that is being migrated', async () => {
    server().status = 'off';
    expect(await preview()).toMatchObject({ changes: [], obstacles: [] });
    Object.assign(server(), { status: 'migrating' });
    expect((await preview()).obstacles).toMatchObject([{ reason: expect.stringContaining('is migrating') }]);
  });

  it('refuses a server with another address', async () => {
    server().privateNet = [];
    await expect(preview()).rejects.toThrow(`${HOST} has no private address at Hetzner`);
    await expect(powerOff()).rejects.toThrow(`${HOST} has no private address at Hetzner`);
    expect(sent()).toEqual([]);
  });
});

describe('a power-off', () => {
  it('succeeds once the action has finished, the status is off and the address is unreachable', async () => {
    expect(await powerOff()).toMatchObject([{ kind: 'poweroff', target: `server ${server().id}` }]);
    expect([server().status, machine.isOn]).toEqual(['off', false]);
    expect(sent()).toEqual([`/servers/${server().id}/actions/poweroff`]);
  });

  it('sends no request if the server is off, but still checks its address', async () => {
    server().status = 'off';
    machine.isOn = false;
    expect(await powerOff()).toEqual([]);
    expect(sent()).toEqual([]);
    machine.isElsewhere = true;
    await expect(powerOff({ timeoutMs: 50 })).rejects.toThrow('10.0.0.120 still accepts connections on port 22, 5432');
  });

  it('waits until the address is unreachable', async () => {
    const answers = [[22, 5432], [5432], []];
    await powerOff({ openPorts: () => Promise.resolve(answers.shift() ?? []) });
    expect(answers).toEqual([]);
  });

  it('fails if the server is turned on again during the check', async () => {
    const openPorts = () => {
      server().status = 'running';
      return Promise.resolve([]);
    };
    await expect(powerOff({ openPorts })).rejects.toThrow('was started again (it is running)');
  });

  it('is refused if the server has changed since the approval', async () => {
    const isApproved = () => Promise.resolve(false);
    await expect(powerOff({ isApproved })).rejects.toThrow('has changed since the approval');
    expect([sent(), machine.isOn]).toEqual([[], true]);
  });

  it('is retried after a failed action, and fails if that keeps happening', async () => {
    project.sandbox.fault({ kind: 'action-error', method: 'POST', path: 'poweroff' });
    await powerOff();
    expect([sent().length, machine.isOn]).toEqual([2, false]);
    server().status = 'running';
    project.sandbox.fault({ kind: 'action-error', method: 'POST', path: 'poweroff', times: Infinity });
    await expect(powerOff({ timeoutMs: 1 })).rejects.toThrow("Hetzner's action stop_server failed");
  });

  it('has an unknown outcome if no request gets through', async () => {
    project.sandbox.fault({ kind: 'cut', method: 'POST', path: 'poweroff', times: Infinity });
    const error: unknown = await powerOff({ timeoutMs: 1 }).catch((one: unknown) => one);
    expect(error instanceof HetznerError && isLost(error)).toBe(true);
    expect(machine.isOn).toBe(true);
  });

  it('is continued by the next worker, wherever the first one crashed', async () => {
    for (const path of ['/servers', '/actions', 'poweroff']) {
      server().status = 'running';
      machine.isOn = true;
      const stop = new AbortController();
      const endFault = project.sandbox.disturb((asked) => {
        if (asked.path.includes(path)) stop.abort(new Error('died'));
        return undefined;
      });
      await expect(powerOff({ signal: stop.signal })).rejects.toThrow('died');
      endFault();
      await powerOff();
      expect([path, server().status, machine.isOn]).toEqual([path, 'off', false]);
    }
  });

  it('never succeeds before the machine is off, whatever goes wrong', async () => {
    const problem = fc.array(
      fc.constantFrom<FaultKind | 'none'>('lost', 'cut', '423', '409', '429', '502', '504', 'slow', 'none'),
      {
        maxLength: 6,
      },
    );
    await fc.assert(
      fc.asyncProperty(problem, fc.boolean(), async (kinds, isElsewhere) => {
        server().status = 'running';
        machine = { isOn: true, isElsewhere };
        const left = [...kinds];
        const endFault = project.sandbox.disturb(({ path }) => {
          const kind = path.endsWith('/actions/poweroff') ? left.shift() : undefined;
          return kind === 'none' ? undefined : kind;
        });
        const outcome = await powerOff({ timeoutMs: isElsewhere ? 40 : 20_000 }).then(
          () => 'ok',
          () => 'not ok',
        );
        endFault();
        expect(outcome === 'ok' && (machine.isOn || machine.isElsewhere || server().status !== 'off')).toBe(false);
        if (!isElsewhere) expect(outcome).toBe('ok');
      }),
      { numRuns: 60 },
    );
  });
});
