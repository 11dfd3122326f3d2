import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { BASE_DEPLOYED } from '../../sandbox/fleet/base.ts';
import { listNodes, setPrimary } from '../../sandbox/fleet/failover.ts';
import type { SimulatedHost } from '../../sandbox/fleet/world.ts';
import { startHetznerSandbox, type HetznerSandbox } from '../../sandbox/hetzner/index.ts';
import { loadInventory, select } from '../../src/inventory/index.ts';
import type { RunState } from '../../src/jobs/index.ts';
import { listTurns, type TurnStatus } from '../../src/jobs/run/turns.ts';
import { MODULES } from '../../src/modules/index.ts';
import { exitCodeOfRun } from '../../src/terminal/exit-code.ts';
import { listLosses } from '../fleet/operator.ts';
import { listMade } from '../fleet/update/results.ts';
import { openPlatform, type Platform, type Setup } from '../helpers/platform.ts';
import { findMessages, messageWith, readable } from '../helpers/slack/messages.ts';
import { describeOutcome, hasStopped } from '../helpers/slack/runs.ts';

const NODES = ['db-master-01', 'db-slave-01', 'db-slave-02'] as const;
const [PRIMARY, FIRST, SECOND] = NODES;
const SERVER = 'postgresql/deploy-server.sh';

const having = (run: RunState, wanted: TurnStatus) =>
  listTurns(run).flatMap(({ host, status }) => (status === wanted ? host : []));

describe('an update, from the slash command to its result', () => {
  let platform: Platform;
  let setup: Setup;
  let hetzner: HetznerSandbox;
  let downsBefore: ReadonlyMap<string, number>;

  function host(name: string): SimulatedHost {
    const found = platform.fleet.world.get(name);
    if (found === undefined) throw new Error(`no ${name}`);
    return found;
  }

  const offer = (...names: string[]) => names.forEach((name) => (host(name).updates = 'offered'));
  const countDowns = (name: string) => (platform.fleet.power.downs.get(name) ?? 0) - (downsBefore.get(name) ?? 0);
  const plan = async (text: string) => setup.when(await setup.run('operator', text), hasStopped);
  const decide = async (run: RunState, decision: 'approve' | 'resume', person = 'approver') =>
    setup.when(await setup.decide(person, run, decision), hasStopped);
  const play = async (text: string) => decide(await plan(text), 'approve');

  /** Updates PostgreSQL, and does something while its first replica has left and installs its packages. */
  async function disturb(meanwhile: (run: RunState) => unknown): Promise<RunState> {
    const held = new AbortController();
    host(FIRST).held = held.signal;
    const run = await setup.decide('approver', await plan('update postgresql'), 'approve');
    await setup.when(run, ({ steps }) =>
      steps.some(({ id, hosts }) => id.endsWith('install') && hosts[0]?.status === 'running'),
    );
    await meanwhile(run);
    held.abort();
    delete host(FIRST).held;
    return setup.when(run, hasStopped);
  }

  beforeAll(async () => {
    platform = await openPlatform(MODULES);
  });

  afterAll(async () => {
    await platform.close();
  });

  beforeEach(async () => {
    const { world, power } = platform.fleet;
    const servers = loadInventory(platform.inventoryFile).hosts.map(({ name, privateIp }) => ({ name, privateIp }));
    hetzner = await startHetznerSandbox({ servers, zones: ['keybuzz.io'], actionMs: 10, onPower: power.touch });
    for (const one of world.values()) {
      Object.assign(one, { deployed: new Set(BASE_DEPLOYED), isKilled: false, updates: undefined, ownSlot: undefined });
    }
    setPrimary(world, SERVER, host(PRIMARY));
    downsBefore = new Map(power.downs);
    setup = await platform.openSetup(hetzner);
    await setup.openBot();
    await play('deploy postgresql');
  });

  afterEach(async () => {
    await setup.close();
    await hetzner.close();
  });

  it('is one message, without an approval, when nothing is pending', async () => {
    const run = await plan('update all');
    const message = await setup.reportedInFull(run.runId);
    expect([message.text, setup.slack.wire().includes(`thread_ts=${message.ts}`), run.approval]).toEqual([
      'Nothing to update on 52 hosts',
      false,
      undefined,
    ]);
  });

  it('keeps its approval and fails over once when the primary has moved since the plan', async () => {
    offer(...NODES);
    const planned = await plan('update postgresql');
    setPrimary(platform.fleet.world, SERVER, host(FIRST));
    const run = await decide(planned, 'approve');
    const events = await setup.engine.events(run.runId);
    const order = events.flatMap(({ body }) =>
      body.type === 'turn.decided' && body.decision.is === 'started' ? body.host : [],
    );
    expect(order).toEqual([SECOND, PRIMARY, FIRST]);
    expect(listMade(run).filter((change) => change.startsWith('primary'))).toHaveLength(1);
    expect(setup.slack.wire()).toMatch(/Updated 3 hosts.*Test writes to postgresql: longest pause.*libssl3t64/);
  });

  describe('with a replication slot that only the primary has', () => {
    it.each(['update postgresql', 'failover postgresql', 'drill postgresql', `reboot ${PRIMARY}`])(
      '%s names the slot in its plan, its approval request and its result',
      async (text) => {
        offer(...NODES);
        host(PRIMARY).ownSlot = 'cdc';
        const run = await plan(text);
        expect(listLosses(run.approval?.changes)).toEqual([`${PRIMARY}: replication slot cdc`]);
        expect(readable(messageWith(setup.slack, run.runId, 'reject'))).toContain(
          `The new primary will lack the replication slot cdc of ${PRIMARY}`,
        );
        expect(describeOutcome(await decide(run, 'approve'))).toMatch(/^ok/);
        expect(findMessages(setup.slack, run.runId).map(readable).join()).toContain(
          `Not replicated from ${PRIMARY}: replication slot cdc`,
        );
      },
    );

    it('the reboot of a replica does not name the slot', async () => {
      host(PRIMARY).ownSlot = 'cdc';
      const { status, approval } = await plan(`reboot ${FIRST}`);
      expect([status, listLosses(approval?.changes)]).toEqual(['waiting-approval', []]);
    });

    it('a failover needs a new approval if the slot is newer than its plan', async () => {
      const planned = await plan('failover postgresql');
      host(PRIMARY).ownSlot = 'cdc';
      const { status, approval } = await decide(planned, 'approve');
      expect([status, listLosses(approval?.changes)]).toEqual([
        'waiting-approval',
        [`${PRIMARY}: replication slot cdc`],
      ]);
      expect(listNodes(platform.fleet, SERVER)[0]?.name).toBe(PRIMARY);
    });

    it('an update leaves the primary out if the slot is newer than its plan', async () => {
      offer(PRIMARY);
      const planned = await plan('update postgresql');
      host(PRIMARY).ownSlot = 'cdc';
      const run = await decide(planned, 'approve');
      expect(describeOutcome(run)).toMatch(/^refused: .*slot cdc.*The plan did not show that.*`update postgresql`/);
      expect(listNodes(platform.fleet, SERVER)[0]?.name).toBe(PRIMARY);
    });
  });

  it('leaves out and names the hosts of a degraded cluster, and updates the others', async () => {
    offer(...NODES, 'crm-01');
    host(SECOND).isKilled = true;
    const run = await play('update all');
    expect([having(run, 'done'), having(run, 'left-out'), exitCodeOfRun(run)]).toEqual([['crm-01'], NODES, 1]);
    expect(NODES.map((name) => host(name).updates)).toEqual(['offered', 'offered', 'offered']);
    expect(setup.slack.wire()).toContain('Updated crm-01, but not db-master-01, db-slave-01 and db-slave-02');
  });

  it('brings the node back without stopping it when a second one fails', async () => {
    offer(...NODES);
    const run = await disturb(() => (host(SECOND).isKilled = true));
    expect(describeOutcome(run)).toMatch(/^paused: .*down on db-slave-02.*db-slave-01 was not stopped/);
    expect(run.steps.filter(({ id, status }) => id.endsWith('rejoin-postgresql') && status === 'ok')).toHaveLength(1);
    expect(NODES.map(countDowns)).toEqual([0, 0, 0]);
    expect(listNodes(platform.fleet, SERVER)[0]?.name).toBe(PRIMARY);
  });

  it('brings the node back after a cancel, and does only the rest next time', async () => {
    offer(FIRST, SECOND);
    const run = await disturb(({ runId, person }) =>
      setup.engine.cancel({ runId, person, via: 'terminal', interaction: 'cancel' }),
    );
    expect([run.ending?.ending, having(run, 'unfinished'), having(run, 'waiting')]).toEqual([
      'cancelled',
      [FIRST],
      [SECOND],
    ]);
    expect(run.steps.filter(({ id, status }) => id.endsWith('rejoin-postgresql') && status === 'ok')).toHaveLength(1);
    const { changes = [] } = (await plan('plan update postgresql')).preview ?? {};
    const listHosts = (wanted: string) => [...new Set(changes.flatMap((one) => (one.kind === wanted ? one.host : [])))];
    expect([listHosts('update'), listHosts('host')]).toEqual([[SECOND], [FIRST, SECOND]]);
  });

  it('finishes the host and pauses in a change freeze', async () => {
    offer(FIRST, SECOND);
    const run = await disturb(() => setup.type('olga', 'freeze', 'an incident'));
    expect([run.status, having(run, 'done'), having(run, 'waiting')]).toEqual(['paused', [FIRST], [SECOND]]);
    await setup.type('olga', 'unfreeze');
    expect(having(await decide(run, 'resume', 'operator'), 'done')).toEqual([FIRST, SECOND]);
  });

  it.each(['update', 'reboot'])('takes a proxy out of its load balancer for its %s', async (verb) => {
    await play('deploy lb');
    offer('haproxy-01');
    const run = await play(`${verb} haproxy-01`);
    expect(listMade(run).filter((change) => !change.startsWith('update'))).toEqual([
      'target haproxy-01 target removed: its connections drop',
      'host haproxy-01 rebooted',
      'target haproxy-01 target added again',
    ]);
    expect([run.ending?.ending, hetzner.balancer('lb-haproxy')?.targets.length]).toEqual(['ok', 2]);
  });

  it('does not stop a node that has become the primary during its installation', async () => {
    offer(FIRST);
    const run = await disturb(() => setPrimary(platform.fleet.world, SERVER, host(FIRST)));
    expect([run.pause?.reason, countDowns(FIRST)]).toEqual([`${FIRST} has become the primary of PostgreSQL.`, 0]);
  });

  it('neither waits for a locked cluster nor takes its lock', async () => {
    offer(FIRST, 'crm-01');
    await setup.type('olga', 'lock', 'postgresql', 'by hand');
    const run = await play('update all');
    expect([having(run, 'done'), having(run, 'left-out')]).toEqual([['crm-01'], [FIRST]]);
  });

  it('brings back a proxy that an abandoned run has left out of its load balancer', async () => {
    await play('deploy lb');
    offer('haproxy-01');
    host('haproxy-01').isStuck = true;
    await setup.decide('operator', await play('update haproxy-01'), 'abandon');
    host('haproxy-01').isStuck = false;
    platform.fleet.power.touch('haproxy-01', 'on');
    await platform.fleet.power.settled();
    expect(listMade(await play('update haproxy-01'))).toEqual(['target haproxy-01 target added again']);
  });

  describe('behind a load balancer that also has the Kubernetes masters, for port 6443', () => {
    const WORKER = 'k8s-worker-01';
    const isTarget = () =>
      hetzner.balancer('lb-keybuzz-1')?.targets.some(({ serverId }) => serverId === hetzner.server(WORKER).id);

    beforeEach(async () => {
      for (const { name } of select(loadInventory(platform.inventoryFile), { role: 'k3s' })) {
        host(name).deployed.add(name.includes('master') ? 'k3s/deploy-server.sh' : 'k3s/deploy-worker.sh');
      }
      await play('deploy lb');
      const balancer = hetzner.balancer('lb-keybuzz-1');
      const [service] = balancer?.services ?? [];
      if (balancer === undefined || service === undefined) throw new Error('lb-keybuzz-1 was not deployed');
      const health_check = { ...service.health_check, port: 6443 };
      balancer.services.push({ ...service, listen_port: 6443, destination_port: 6443, health_check });
      balancer.targets.push({
        type: 'server',
        isPrivate: true,
        sinceMs: 0,
        serverId: hetzner.server('k8s-master-01').id,
      });
      hetzner.silence('k8s-master-01', [80, 443]);
      hetzner.silence(WORKER, [6443]);
    });

    it('a reboot of a worker waits only for the ports that were healthy before', async () => {
      const run = await play(`reboot ${WORKER}`);
      expect(describeOutcome(run)).toMatch(/^ok/);
      const left = run.steps.find(({ id }) => id === 'leave-lb')?.hosts.find(({ host }) => host === 'lb-keybuzz-1');
      expect([left?.checkpoint, isTarget()]).toEqual([{ healthyPorts: '80,443' }, true]);
    });

    it('a reboot of a worker does not end before these ports are healthy again', async () => {
      let readsSinceReturn: number | undefined;
      hetzner.disturb(({ path, method }) => {
        if (path.endsWith('/remove_target')) hetzner.silence(WORKER, [443, 6443]);
        if (path.endsWith('/add_target')) readsSinceReturn = 0;
        const isRead = method === 'GET' && path.startsWith('/load_balancers');
        if (isRead && readsSinceReturn !== undefined && (readsSinceReturn += 1) === 12) hetzner.silence(WORKER, [6443]);
        return undefined;
      });
      const run = await setup.decide('approver', await plan(`reboot ${WORKER}`), 'approve');
      await setup.when(run, ({ steps }) => steps.some(({ id, status }) => id === 'rejoin-lb' && status === 'ok'));
      expect(readsSinceReturn).toBeGreaterThanOrEqual(12);
      expect(describeOutcome(await setup.when(run, hasStopped))).toMatch(/^ok/);
    });

    it('deploy lb counts only the health of its own targets and ports', async () => {
      hetzner.balancer('lb-keybuzz-2')?.targets.pop();
      expect(describeOutcome(await play('deploy lb'))).toMatch(/^ok/);
    });
  });

  it('offers a hard reset of a host that does not come back, and never reboots it twice', async () => {
    offer(FIRST, SECOND);
    host(FIRST).isStuck = true;
    const paused = await play('update postgresql');
    expect([paused.status, having(paused, 'failed'), countDowns(SECOND)]).toEqual(['paused', [FIRST], 0]);
    expect(JSON.stringify(await setup.withButton(paused, 'resume'))).toContain(`Hard-reset ${FIRST}`);
    host(FIRST).isStuck = false;
    const reset = await decide(await play(`reboot ${FIRST} --hard`), 'approve', 'approver2');
    expect(reset.ending?.ending).toBe('ok');
    const run = await decide(paused, 'resume', 'operator');
    expect([having(run, 'done'), NODES.map(countDowns)]).toEqual([
      [FIRST, SECOND],
      [0, 1, 1],
    ]);
  });
});
