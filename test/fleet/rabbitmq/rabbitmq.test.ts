import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { hasStopped, describeOutcome } from '../../helpers/slack/runs.ts';
import { filesWithCanary, watchedWhile } from '../canary.ts';
import { expectNoHangingConnection } from '../cut-off.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { describeFaults } from '../injected.ts';
import { isLong, itLong } from '../../long/options.ts';
import { command, interrupt, runFailover, resume, type FailoverResult } from '../operator.ts';
import { previewWith } from '../preview-with.ts';
import { CANARIES, readLeaders, on, PROXIES, listRunning, servers, UNITS, PROBE_HOST } from './cluster.ts';
import { SINGLE_COPY, RABBITMQ_TABLE } from './faults.ts';

const deployed = [...servers, ...Object.keys(PROXIES)];

const HEALTHY = 'ok: 14 pass, 1 warn';

describe('rabbitmq, driven by Slack messages alone, on real hosts', () => {
  let real: LiveDeployment;

  beforeAll(async () => {
    real = await openLiveDeployment({ empty: ['rabbitmq'] });
  });

  afterAll(async () => {
    await real.close();
  });

  async function listChanges(run: RunState): Promise<string[]> {
    const events = await real.events(run);
    const finished = events.flatMap((event) => (event.type === 'host.finished' ? event.changes : []));
    return finished.map(({ kind, target }) => `${kind} ${target}`);
  }

  const status = () => command(real, 'status rabbitmq');

  async function untilHealthy(): Promise<void> {
    await until('a healthy cluster', 600_000, async () => {
      const results = await real.ask(rabbitmq);
      return results.every(({ check, answer }) => answer === 'pass' || check === 'cluster-ports') || undefined;
    });
  }

  it('is deployed without showing a credential (in long runs, despite a broken host)', async () => {
    const seen = await watchedWhile(real.fleet, deployed, async () => {
      if (isLong) {
        await on(real, 'queue-02', 'mv /etc/apt/sources.list /etc/apt/sources.list.aside');
        const run = await command(real, 'deploy rabbitmq');
        expect(describeOutcome(run)).toMatch(/queue-02: Could not install rabbitmq-server/);
        expect((await real.fleet.exec('queue-03', 'command -v rabbitmqctl')).stdout).toBe('');
        await on(real, 'queue-02', 'mv /etc/apt/sources.list.aside /etc/apt/sources.list');
        expect(describeOutcome(await resume(real, run))).toBe(HEALTHY);
      } else {
        expect(describeOutcome(await command(real, 'deploy rabbitmq'))).toBe(HEALTHY);
      }
    });
    expect(seen).toEqual([]);
    expect(await listRunning(real, 'queue-03')).toEqual(servers);
  });

  it('changes and restarts nothing on a second deploy, and needs no approval', async () => {
    const before = await real.starts(deployed, UNITS);
    const again = await command(real, 'deploy rabbitmq');
    expect(describeOutcome(again)).toBe('ok: Nothing to change.');
    expect((await real.events(again)).filter(({ type }) => type === 'host.started')).toEqual([]);
    expect(await real.starts(deployed, UNITS)).toEqual(before);
  });

  it.each([
    ['cluster: other', /can't be renamed/, 'rabbitmq.cluster to keybuzz-queue in platform.yaml'],
    ['vhost: other', /queues would stay behind/, 'rabbitmq.vhost to keybuzz in platform.yaml'],
  ])('refuses to deploy with %s', async (settings, reason, fix) => {
    const platform = `rabbitmq: { ${settings} }`;
    const { exitCode, facts } = await previewWith(real.fleet, rabbitmq, platform, CANARIES);
    expect([exitCode, facts.reason, facts.fix]).toEqual([
      69,
      expect.stringMatching(reason),
      expect.stringContaining(fix),
    ]);
  });

  it('has its credentials only in the files that the module lists, unreadable for others', async () => {
    const listed = rabbitmq.credentials.flatMap((credential) => credential.files);
    for (const host of deployed) {
      const found = (await filesWithCanary(real.fleet, host)).map((line) => line.split(' '));
      expect(found.filter(([, path]) => !listed.includes(path ?? ''))).toEqual([]);
      expect(found.filter(([mode]) => (parseInt(mode ?? '7777', 8) & 0o137) !== 0)).toEqual([]);
    }
    const modes = await on(real, 'haproxy-01', 'stat -c "%a %U:%G" /etc/haproxy/conf.d/50-rabbitmq.cfg');
    expect(modes).toBe('640 root:haproxy\n');
  });

  it('passes status and validate, and leaves no queue behind', async () => {
    expect(describeOutcome(await status())).toBe(HEALTHY);
    expect(describeOutcome(await command(real, 'validate rabbitmq'))).toBe(HEALTHY);
    expect([...(await readLeaders(real, 'queue-01')).keys()]).toEqual(['keybuzz.dead-letters']);
  });

  describeFaults(RABBITMQ_TABLE, {
    inCi: ['a HAProxy stopped', 'new queues that are classic by default'],
    open: () => ({ fleet: real.fleet, ask: () => real.ask(rabbitmq), resolveHost }),
  });

  /** A node that currently leads no queue. */
  async function resolveHost(name: string): Promise<string> {
    if (name !== 'follower') return name;
    const leaders = [...(await readLeaders(real, 'queue-01')).values()];
    return servers.find((host) => !leaders.includes(host)) ?? name;
  }

  itLong('warns of a file that a deploy has changed, until the node is restarted', async () => {
    await on(real, 'queue-03', "echo '# Added by hand.' >>/etc/rabbitmq/rabbitmq-env.conf");
    await command(real, 'deploy rabbitmq');
    const readAnswer = async () => (await real.ask(rabbitmq)).find(({ check }) => check === 'current-settings')?.answer;
    expect(describeOutcome(await command(real, 'deploy rabbitmq'))).toBe('ok: Nothing to change.');
    expect(await readAnswer()).toBe('warn');
    expect(describeOutcome(await command(real, 'restart queue-03 rabbitmq-server'))).toMatch(/^ok/);
    expect(await readAnswer()).toBe('pass');
  });

  itLong('repairs drift without a restart', async () => {
    const before = await real.starts(servers, UNITS);
    const drift = [
      'rabbitmqctl -q update_vhost_metadata keybuzz --default-queue-type classic',
      'rabbitmqctl -q clear_policy -p keybuzz keybuzz',
      'rabbitmqctl -q change_password keybuzz something-else',
      'rabbitmqctl -q add_user guest guest',
    ];
    await on(real, 'queue-03', drift.join(' && '));
    const done = await command(real, 'deploy rabbitmq');
    expect(describeOutcome(done)).toBe(HEALTHY);
    const changes = ['vhost keybuzz', 'user keybuzz', 'user guest', 'policy keybuzz:keybuzz'];
    expect((await listChanges(done)).sort()).toEqual(changes.sort());
    expect(await real.starts(servers, UNITS)).toEqual(before);
  });

  /** After every failover or drill: no message lost, the node back, no other restarted, nothing left over. */
  async function expectFailedOver(moved: FailoverResult, chosen: string, before: string[]): Promise<void> {
    expect(moved.outcome).toMatch(/^ok/);
    expect(moved.checks).toMatchObject({ outage: 'pass', 'lost-writes': 'pass' });
    expect(moved.facts).toMatchObject({ node: chosen, lost: '0' });
    expect(Number(moved.facts.acknowledged)).toBeGreaterThan(100);
    const after = await real.starts(servers, UNITS);
    expect(servers.filter((_, index) => after[index] !== before[index])).toEqual([chosen]);
    expect(await listRunning(real, chosen)).toEqual(servers);
    const left = await on(real, chosen, 'ls -A /run/systemd/system; systemctl show -p Restart --value rabbitmq-server');
    expect(left).toBe('on-failure\n');
    const probe = 'keybuzz-probe-rabbitmq';
    const state = await real.fleet.exec(PROBE_HOST, `ls -d /run/${probe}; systemctl is-active ${probe}`);
    expect(state.stdout).toBe('inactive\n');
    expect([...(await readLeaders(real, chosen)).keys()]).toEqual(['keybuzz.dead-letters']);
  }

  const chosenNode = async () => (await readLeaders(real, 'queue-01')).get('keybuzz.dead-letters') ?? '';

  itLong('takes one node out and back in without losing a confirmed message', async () => {
    const [chosen, before] = [await chosenNode(), await real.starts(servers, UNITS)];
    const moved = await runFailover(real, 'failover', 'rabbitmq');
    await expectFailedOver(moved, chosen, before);
    expect(moved.checks).toMatchObject({ leave: 'pass' });
    expect(await chosenNode()).not.toBe(chosen);
    process.stdout.write(
      `failover: ${moved.facts['outage-seconds']} s without a confirmation, ${moved.facts.lost} lost\n`,
    );
  });

  itLong('drains a node before it reboots its host, and loses no confirmed message', async () => {
    const chosen = await chosenNode();
    await interrupt(real, 'rabbitmq', `reboot ${chosen}`);
    expect(await chosenNode()).not.toBe(chosen);
  });

  itLong(
    'starts a killed node again without losing a confirmed message, though the worker dies while it is down',
    async () => {
      const [chosen, before] = [await chosenNode(), await real.starts(servers, UNITS)];
      const moving = runFailover(real, 'drill', 'rabbitmq');
      // Blocks on the host: polling from here would start several processes 20 times a second.
      await on(real, chosen, 'tail -f -s 0.05 --pid "$(systemctl show -p MainPID --value rabbitmq-server)" /dev/null');
      await real.worker.end('SIGKILL');
      await real.start('worker');
      const moved = await moving;
      await expectFailedOver(moved, chosen, before);
      expect(moved.checks).toMatchObject({ takeover: 'pass' });
      process.stdout.write(
        `drill: ${moved.facts['outage-seconds']} s without a confirmation, ${moved.facts.lost} lost\n`,
      );
    },
  );

  itLong.each([
    ['another is down', 'queue-03', 'systemctl stop rabbitmq-server', 'systemctl start rabbitmq-server'],
    ['it has the only copy of a queue', 'queue-02', SINGLE_COPY.make, SINGLE_COPY.undo],
  ])('refuses to take a node out while %s: queues would lose their majority', async (_, host, begin, end) => {
    await untilHealthy();
    await on(real, host, begin);
    const refused = await real.when(await real.run('operator', 'drill rabbitmq'), hasStopped);
    expect(describeOutcome(refused)).toMatch(/would lose their majority/);
    const types = (await real.events(refused)).map(({ type }) => type);
    expect(types).not.toContain('approval.requested');
    await on(real, host, end);
    await untilHealthy();
  });

  itLong('lets a node that lost its data join again, and its queues get their copies back', async () => {
    await on(real, 'queue-02', 'systemctl stop rabbitmq-server; rm -rf /opt/keybuzz/rabbitmq/data');
    const done = await command(real, 'deploy rabbitmq');
    expect(describeOutcome(done)).toBe(HEALTHY);
    expect((await listChanges(done)).filter((change) => change === 'node rabbit@queue-02')).toHaveLength(2);
    expect(await listRunning(real, 'queue-02')).toEqual(servers);
  });

  itLong('leaves no client hanging that connects while HAProxy loses a node', async () => {
    await expectNoHangingConnection(real.fleet, 'queue-02', 5672);
  });

  itLong('removes the module after two approvals, keeps the data, and has nothing to do a second time', async () => {
    const other = 'frontend other from keybuzz-tcp\\n  bind 127.0.0.1:6380\\n';
    await on(real, 'haproxy-01', `printf "${other}" >/etc/haproxy/conf.d/60-other.cfg`);
    expect(describeOutcome(await command(real, 'remove rabbitmq'))).toMatch(/^ok/);
    for (const host of servers) {
      const look = 'ls /opt/keybuzz/rabbitmq /etc/rabbitmq; systemctl is-enabled rabbitmq-server; ss -Hltn';
      const left = (await real.fleet.exec(host, look)).stdout;
      expect(left).toMatch(/data\.removed-\d{8}T\d{6}Z/);
      expect(left).toMatch(/^disabled$/m);
      expect(left).not.toMatch(/rabbitmq\.conf$|:5672|:15672|:25672/m);
    }
    const left = await on(real, 'haproxy-01', 'ls /etc/haproxy/conf.d; systemctl is-active haproxy; ss -Hltn');
    expect(left).not.toMatch(/rabbitmq|:5672/);
    expect(left).toMatch(/^active$[^]*:6380/m);
    expect(describeOutcome(await command(real, 'remove rabbitmq'))).toBe('ok: Nothing to change.');
  });
});
