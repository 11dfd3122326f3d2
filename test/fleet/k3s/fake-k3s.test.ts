import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { loadInventory } from '../../../src/inventory/index.ts';
import { k3s } from '../../../src/modules/k3s/index.ts';
import { hasStopped, isOver, describeOutcome } from '../../helpers/slack/runs.ts';
import { filesWithCanary, watchedWhile } from '../canary.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { describeFaults } from '../injected.ts';
import { itLong } from '../../long/options.ts';
import { runStatus, command, runFailover, resume, type FailoverResult } from '../operator.ts';
import { shell } from '../shell.ts';
import { runScript } from '../run-script.ts';
import { listMade, roll } from '../update/results.ts';
import { planSteps } from '../../modules/operations.ts';
import { CANARIES, kubectl, MASTERS, NODES, UNITS, WORKERS, IS_FAKE } from './cluster.ts';
import { K3S_TABLE } from './faults.ts';

const HEALTHY = 'ok: 11 pass, 1 warn';

const WHAT = IS_FAKE ? 'fake-k3s' : 'K3s itself';

describe(`k3s on real hosts that run ${WHAT}, driven by Slack messages alone`, () => {
  let real: LiveDeployment;

  beforeAll(async () => {
    real = await openLiveDeployment({ empty: ['k3s'] });
  });

  afterAll(async () => {
    await real.close();
  });

  const whole = () =>
    until('a whole cluster', 600_000, async () => {
      return describeOutcome(await command(real, 'status k3s')) === HEALTHY || undefined;
    });

  itLong('refuses a host that has another route to the pod network, names it, and changes nothing', async () => {
    await shell(
      real.fleet,
      'k8s-worker-02',
      'ip address add 10.42.7.1/24 dev lo && ip route add 10.43.9.0/24 via 10.0.0.1',
    );
    const refused = await real.when(await real.run('operator', 'deploy k3s'), hasStopped);
    expect(describeOutcome(refused)).toMatch(
      /k8s-worker-02: This host reaches 10\.43\.9\.0\/24 over \S+, which overlaps with 10\.43\.0\.0\/16/,
    );
    for (const host of NODES)
      expect(await shell(real.fleet, host, 'ls /usr/local/bin /etc/rancher 2>/dev/null || true')).not.toContain('k3s');
    await shell(real.fleet, 'k8s-worker-02', 'ip address del 10.42.7.1/24 dev lo && ip route del 10.43.9.0/24');
  });

  itLong('pauses at a node that never becomes Ready, and quotes its condition', async () => {
    await shell(real.fleet, 'k8s-worker-02', 'mkdir -p /etc/fake-k3s && touch /etc/fake-k3s/not-ready');
    const run = await command(real, 'deploy k3s');
    expect(describeOutcome(run)).toMatch(
      /k8s-worker-02: The node is not ready 60 s after k3s-agent\.service started: KubeletNotReady \(.*cni/s,
    );
    await shell(real.fleet, 'k8s-worker-02', 'rm /etc/fake-k3s/not-ready');
    await real.decide('operator', run, 'abandon');
    await real.when(run, isOver);
  });

  it('is deployed, and shows no credential meanwhile', async () => {
    const seen = await watchedWhile(real.fleet, NODES, async () => {
      expect(describeOutcome(await command(real, 'deploy k3s'))).toBe(HEALTHY);
    });
    expect(seen).toEqual([]);
  });

  it('changes and restarts nothing on a second deploy, and needs no approval', async () => {
    const before = await real.starts(NODES, UNITS);
    const again = await command(real, 'deploy k3s');
    expect(describeOutcome(again)).toBe('ok: Nothing to change.');
    const worked = (await real.events(again)).filter((event) => event.type === 'host.started');
    expect(worked).toEqual([]);
    expect(await real.starts(NODES, UNITS)).toEqual(before);
  });

  it.each([
    ['pods', '10.42.0.0/16'],
    ['services', '10.43.0.0/16'],
  ])('refuses another network for its %s', async (key, current) => {
    const inventory = loadInventory(real.buildEnvironment('worker').KEYBUZZ_INVENTORY ?? '');
    const platform = { ...inventory.platform, k3s: { ...inventory.platform.k3s, [key]: '10.50.0.0/16' } };
    const step = planSteps(k3s, 'deploy', { ...inventory, platform })[0];
    if (step?.kind !== 'script') throw new Error('The first step of a deploy is no longer a script.');
    const seed = { address: '10.0.0.100', script: step.script, inputs: step.work[0]?.inputs ?? {}, secrets: CANARIES };
    expect(await runScript(real.fleet, seed, 'check')).toEqual({
      exitCode: 69,
      changes: [],
      facts: {
        reason: `The cluster was created with the network ${current}, not 10.50.0.0/16, and K3s can't change its networks.`,
        fix: `Set k3s.${key} in platform.yaml back to ${current}.`,
      },
    });
  });

  it('has its tokens only in the files that the module lists, unreadable for others; workers have only the agent token', async () => {
    const [server = [], agent = []] = k3s.credentials.map(({ files }) => files);
    for (const host of NODES) {
      const found = (await filesWithCanary(real.fleet, host)).map((line) => line.split(' '));
      const listed = WORKERS.includes(host) ? agent : [...server, ...agent];
      expect(found.filter(([, path]) => !listed.includes(path ?? ''))).toEqual([]);
      expect(found.filter(([mode]) => (parseInt(mode ?? '7777', 8) & 0o077) !== 0)).toEqual([]);
      expect(found).not.toEqual([]);
    }
    for (const token of Object.values(CANARIES)) expect(real.logs()).not.toContain(token);
  });

  it('passes validate, and leaves nothing behind', async () => {
    expect(describeOutcome(await command(real, 'validate k3s'))).toBe(HEALTHY);
    expect(await kubectl(real, 'get --raw /api/v1/namespaces/default/configmaps')).not.toContain('keybuzz-probe');
  });

  async function expectFailedOver(moved: FailoverResult, master: string): Promise<void> {
    expect(moved.outcome).toMatch(/^ok/);
    expect(moved.checks).toMatchObject({ outage: 'pass', 'lost-writes': 'pass' });
    expect(moved.facts).toMatchObject({ lost: '0', 'lost-by-all': '0', node: master });
    expect(Number(moved.facts.acknowledged)).toBeGreaterThan(50);
    for (const host of MASTERS) expect(await shell(real.fleet, host, 'ls -A /run/systemd/system')).toBe('');
    expect(await kubectl(real, 'get --raw /api/v1/namespaces/default/configmaps')).not.toContain('keybuzz-probe');
  }

  it('keeps serving without a killed master, whose node is NotReady until it is back', async () => {
    const others = NODES.filter((host) => host !== 'k8s-master-02');
    const before = await real.starts(others, UNITS);
    const moved = await runFailover(real, 'drill', 'k3s');
    await expectFailedOver(moved, 'k8s-master-02');
    expect(moved.checks).toMatchObject({ takeover: 'pass', rejoin: 'pass' });
    expect(await real.starts(others, UNITS)).toEqual(before);
    process.stdout.write(`drill: ${moved.facts['outage-seconds']} s without a write, ${moved.facts.lost} lost\n`);
  });

  async function expectDrainedForReboot(host: string): Promise<void> {
    await whole();
    const run = await command(real, `reboot ${host}`);
    expect(describeOutcome(run)).toMatch(/^ok/);
    const changes = run.steps.flatMap(({ hosts }) => hosts.flatMap((one) => one.changes));
    expect(changes.filter(({ target }) => target === host).map(({ detail }) => detail)).toEqual([
      'cordoned and drained, then uncordoned',
      'rebooted',
      'uncordoned',
    ]);
    expect(await kubectl(real, 'get --raw /api/v1/nodes')).not.toMatch(/"unschedulable": ?true/);
  }

  it('drains a worker before it reboots it, and uncordons it', () => expectDrainedForReboot('k8s-worker-02'));

  itLong('does the same for the first master', () => expectDrainedForReboot('k8s-master-01'));

  itLong('drains, restarts and uncordons another master without losing a write', async () => {
    await whole();
    // The containers of a real K3s stay in its control group when it stops.
    const group = '/sys/fs/cgroup$(systemctl show -P ControlGroup k3s)';
    await shell(
      real.fleet,
      'k8s-master-03',
      `setsid sleep 600 &>/dev/null </dev/null & echo $! >${group}/cgroup.procs`,
    );
    const moved = await runFailover(real, 'failover', 'k3s');
    await expectFailedOver(moved, 'k8s-master-03');
    expect(moved.checks).toMatchObject({ leave: 'pass', rejoin: 'pass' });
    process.stdout.write(`failover: ${moved.facts['outage-seconds']} s without a write, ${moved.facts.lost} lost\n`);
  });

  itLong(
    'fails a drill whose killed master does not start again, says which, and has it back when it is resumed',
    async () => {
      await whole();
      const broken = '/etc/systemd/system/k3s.service.d/broken.conf';
      const drill = command(real, 'drill k3s');
      const killed = await until('a killed master', 600_000, async () => {
        const states = await Promise.all(MASTERS.map((host) => real.fleet.exec(host, 'systemctl is-failed k3s')));
        return MASTERS.find((_, at) => states[at]?.stdout.trim() === 'failed');
      });
      const unit = '[Service]\\nExecStartPre=/bin/false\\n';
      await shell(real.fleet, killed, `mkdir -p $(dirname ${broken}) && printf '${unit}' >${broken}`);
      const stopped = await drill;
      expect(describeOutcome(stopped)).toContain(`${killed}: k3s.service did not start`);
      await shell(real.fleet, killed, `rm -r $(dirname ${broken}) && systemctl daemon-reload`);
      expect(describeOutcome(await resume(real, stopped))).toMatch(/^ok/);
      await whole();
    },
  );

  itLong('drains, restarts and uncordons each node once in a restart of the module', async () => {
    await whole();
    const made = listMade(await roll(real, 'restart k3s'));
    expect(made.filter((change) => /^service k3s(-agent)?.service restart$/.test(change))).toHaveLength(NODES.length);
    expect(made.filter((change) => change.includes('drained'))).toHaveLength(NODES.length);
    expect(await kubectl(real, 'get --raw /api/v1/nodes')).not.toMatch(/"unschedulable": ?true/);
  });

  describeFaults(K3S_TABLE, {
    open: () => ({ fleet: real.fleet, ask: () => runStatus(real, 'k3s') }),
  });

  itLong('removes K3s and all its tokens after two approvals', async () => {
    await whole();
    expect(describeOutcome(await command(real, 'remove k3s'))).toMatch(/^ok/);
    for (const host of NODES) {
      expect(await shell(real.fleet, host, 'systemctl is-enabled k3s k3s-agent 2>&1 || true; ss -Hltn')).not.toMatch(
        /^enabled|:6443/m,
      );
    }
    expect(describeOutcome(await command(real, 'remove k3s'))).toBe('ok: Nothing to change.');
  });
});
