import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { hasStopped, describeOutcome } from '../../helpers/slack/runs.ts';
import { onlySources, STORE, succeed } from '../backup/backups.ts';
import { expectDropUndone } from '../backup/point-in-time.ts';
import { filesWithCanary, watchedWhile } from '../canary.ts';
import { expectNoHangingConnection } from '../cut-off.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { describeFaults } from '../injected.ts';
import { isLong, itLong } from '../../long/options.ts';
import { command, runFailover, interrupt, resume, type FailoverResult } from '../operator.ts';
import { previewWith } from '../preview-with.ts';
import { planSteps } from '../../modules/operations.ts';
import { startStreams, stopStreams, STREAMS } from './barman.ts';
import {
  ask,
  askServer,
  CANARIES,
  resolveHost,
  findPrimary,
  PROXIES,
  SERVERS,
  streamingFrom,
  UNITS,
  PROBE_HOST,
} from './cluster.ts';
import { POSTGRESQL_TABLE } from './faults.ts';
import { describeRefusals } from './refusals.ts';

const servers = Object.keys(SERVERS) as (keyof typeof SERVERS)[];
const proxies = Object.entries(PROXIES);
const deployed = [...servers, ...Object.keys(PROXIES)];

/** Includes whatever a test or a write probe leaves behind. */
const OWN_TABLES = 'select count(*) from pg_tables where tableowner = current_user';

/** RAFT is deprecated, and nothing is backed up yet: the two checks that only ever warn here. */
const HEALTHY = 'ok: 22 pass, 2 warn';

/** The module with only this step in its plans. */
function onlyStep(id: string): Module {
  return {
    ...postgresql,
    operations: { deploy: (inventory) => planSteps(postgresql, 'deploy', inventory).filter((step) => step.id === id) },
  };
}

describe('postgresql, driven by Slack messages alone, on real hosts', () => {
  let real: LiveDeployment;

  beforeAll(async () => {
    real = await openLiveDeployment({ empty: ['postgresql'], hosts: [STORE], platform: onlySources('postgresql') });
  });

  afterAll(async () => {
    await real.close();
  });

  const on = async (host: string, shell: string) => (await real.fleet.exec(host, shell)).stdout;

  /** Runs a command that stops before it requests approval. */
  async function stopped(text: string): Promise<RunState> {
    return real.when(await real.run('operator', text), hasStopped);
  }

  /** Every check that can pass does. */
  async function untilHealthy(): Promise<void> {
    await until('a healthy cluster', 600_000, async () => {
      return describeOutcome(await command(real, 'status postgresql')) === HEALTHY || undefined;
    });
  }

  it('is deployed without showing a credential (in long runs, despite a broken host)', async () => {
    const seen = await watchedWhile(real.fleet, deployed, async () => {
      if (isLong) {
        await on('db-slave-01', 'mv /etc/apt/sources.list /etc/apt/sources.list.aside');
        const run = await command(real, 'deploy postgresql');
        expect(describeOutcome(run)).toMatch(/db-slave-01: Could not install postgresql-17\./);
        expect(await on('db-slave-02', 'command -v patroni')).toBe('');
        await on('db-slave-01', 'mv /etc/apt/sources.list.aside /etc/apt/sources.list');
        expect(describeOutcome(await resume(real, run))).toBe(HEALTHY);
      } else {
        expect(describeOutcome(await command(real, 'deploy postgresql'))).toBe(HEALTHY);
      }
    });
    expect(seen).toEqual([]);
  });

  it('leaves one primary with two replicas, which every endpoint routes to, and vectors that can be compared', async () => {
    const leader = await findPrimary(real);
    expect(await streamingFrom(real, leader)).toBe(servers.filter((host) => host !== leader).join(','));
    for (const [, address] of proxies) {
      for (const port of [5432, 6432]) {
        expect(await ask(real, address, port, 'select host(inet_server_addr())')).toBe(SERVERS[leader]);
      }
      expect(await ask(real, address, 5433, 'select pg_is_in_recovery()')).toBe('t');
    }
    expect(await ask(real, PROXIES['haproxy-01'], 6432, "select '[3,4]'::vector <-> '[0,0]'::vector")).toBe('5');
  });

  it('changes and restarts nothing on a second deploy, and needs no approval', async () => {
    const before = await real.starts(deployed, UNITS);
    const again = await command(real, 'deploy postgresql');
    expect(describeOutcome(again)).toBe('ok: Nothing to change.');
    expect((await real.events(again)).filter(({ type }) => type === 'host.started')).toEqual([]);
    expect(await real.starts(deployed, UNITS)).toEqual(before);
  });

  it.each([
    ['cluster: other', 'servers', /can't be renamed/, 'postgresql.cluster to keybuzz-pg in platform.yaml'],
    ['version: 16', 'servers', /can't upgrade it to 16/, 'postgresql.version to 17 in platform.yaml'],
    ['database: other', 'proxies', /data would stay behind/, 'postgresql.database to keybuzz in platform.yaml'],
  ])('refuses to deploy with %s', async (settings, step, reason, fix) => {
    const platform = `postgresql: { ${settings} }`;
    const { exitCode, facts } = await previewWith(real.fleet, onlyStep(step), platform, CANARIES);
    expect([exitCode, facts.reason, facts.fix]).toEqual([
      69,
      expect.stringMatching(reason),
      expect.stringContaining(fix),
    ]);
  });

  it.each(['store', 'servers'])('stays on RAFT in the step %s, whatever the setting', async (step) => {
    const preview = await previewWith(real.fleet, onlyStep(step), 'postgresql: { store: etcd3 }', CANARIES);
    expect(preview).toMatchObject({ exitCode: 0, changes: [] });
  });

  it('has its credentials only in the files that the module lists, unreadable for others', async () => {
    const listed = postgresql.credentials.flatMap((credential) => credential.files);
    for (const host of deployed) {
      const found = (await filesWithCanary(real.fleet, host)).map((line) => line.split(' '));
      expect(found.filter(([, path]) => !listed.includes(path ?? ''))).toEqual([]);
      expect(found.filter(([mode]) => (parseInt(mode ?? '7777', 8) & 0o137) !== 0)).toEqual([]);
      expect(found).not.toEqual([]);
    }
  });

  it('passes status and validate', async () => {
    expect(describeOutcome(await command(real, 'status postgresql'))).toBe(HEALTHY);
    expect(describeOutcome(await command(real, 'validate postgresql'))).toBe(HEALTHY);
    expect(await ask(real, PROXIES['haproxy-01'], 5432, OWN_TABLES)).toBe('0');
  });

  itLong("replaces Patroni's default timeouts and repairs a role, without a restart", async () => {
    const before = await real.starts(servers, UNITS);
    const leader = await findPrimary(real);
    await on(leader, "runuser -u postgres -- psql -c 'alter role keybuzz nologin'");
    await on(
      leader,
      'patronictl -c /etc/patroni/config.yml edit-config --force -s ttl=30 -s retry_timeout=10 </dev/null',
    );
    const done = await command(real, 'deploy postgresql');
    expect(describeOutcome(done)).toBe(HEALTHY);
    const changes = (await real.events(done)).flatMap((event) => (event.type === 'host.finished' ? event.changes : []));
    expect(changes.map(({ kind, target }) => `${kind} ${target}`)).toEqual([
      'setting patroni:ttl',
      'setting patroni:retry_timeout',
      'role keybuzz',
    ]);
    expect(await real.starts(servers, UNITS)).toEqual(before);
  });

  describe('with a loop_wait of one second', () => {
    /** Patroni's loop_wait, s: how long it takes to notice anything. */
    const look = async (seconds: number) =>
      on(
        servers[0] ?? '',
        `patronictl -c /etc/patroni/config.yml edit-config --force -s loop_wait=${seconds} </dev/null`,
      );

    beforeAll(() => look(1));
    afterAll(() => look(10));

    describeFaults(POSTGRESQL_TABLE, {
      inCi: ['synchronous replication off', 'a damaged page read on the primary'],
      open: () => ({
        fleet: real.fleet,
        ask: () => real.ask(postgresql),
        resolveHost: (host) => resolveHost(real, host),
      }),
    });

    describeRefusals(() => real, untilHealthy);
  });

  itLong("keeps another module's broken fragment from taking HAProxy down, and names it", async () => {
    await on('haproxy-01', 'printf "frontend x\\n  no-such-word\\n" >/etc/haproxy/conf.d/50-x.cfg');
    await on('haproxy-01', 'echo >>/etc/haproxy/conf.d/30-postgresql.cfg');
    expect(describeOutcome(await stopped('deploy postgresql'))).toMatch(/haproxy-01: .*50-x\.cfg/s);
    expect(await ask(real, PROXIES['haproxy-01'], 5432, 'select 1')).toBe('1');
    await on('haproxy-01', 'rm /etc/haproxy/conf.d/50-x.cfg');
    expect(describeOutcome(await command(real, 'deploy postgresql'))).toBe(HEALTHY);
  });

  /** After every failover or drill: no write lost, one new primary, the old one a replica, nothing left over. */
  async function expectFailedOver(moved: FailoverResult, before: keyof typeof SERVERS): Promise<void> {
    expect(moved.outcome).toMatch(/^ok/);
    expect(moved.checks).toMatchObject({ outage: 'pass', 'lost-writes': 'pass', 'two-primaries': 'pass' });
    expect(moved.facts).toMatchObject({ lost: '0', 'lost-by-all': '0' });
    expect(Number(moved.facts.acknowledged)).toBeGreaterThan(100);
    const leader = await findPrimary(real);
    expect(leader).not.toBe(before);
    expect(await streamingFrom(real, leader)).toBe(servers.filter((host) => host !== leader).join(','));
    const restart = await on(before, 'ls -A /run/systemd/system; systemctl show -p Restart --value patroni');
    expect(restart).toBe('on-failure\n');
    const probe = 'keybuzz-probe-postgresql';
    expect(await on(PROBE_HOST, `ls -d /run/${probe}; systemctl is-active ${probe}`)).toBe('inactive\n');
    expect(await ask(real, PROXIES['haproxy-01'], 6432, OWN_TABLES)).toBe('0');
  }

  itLong('is healthy and fails over without losing a write while Barman streams from the primary', async () => {
    const before = await findPrimary(real);
    await startStreams(real);
    const results = await real.ask(postgresql);
    const moved = await runFailover(real, 'failover', 'postgresql');
    await stopStreams(real);
    const text = `2 replicas are streaming from ${before}; not checked: ${STREAMS.join(', ')}`;
    expect(results).toContainEqual({ check: 'replicas', answer: 'pass', value: '2/2', count: { ok: 2, of: 2 }, text });
    expect(results.find(({ check }) => check === 'replication-lag')?.answer).toBe('pass');
    expect(moved.checks).toMatchObject({ switch: 'pass' });
    await expectFailedOver(moved, before);
    process.stdout.write(`failover: ${moved.facts['outage-seconds']} s without a write, ${moved.facts.lost} lost\n`);
  });

  itLong('moves the primary before it restarts it, and loses no write', async () => {
    const before = await findPrimary(real);
    expect(await interrupt(real, 'postgresql', `restart ${before} patroni`)).toMatchObject({
      switch: 'pass',
      started: 'pass',
    });
    expect(await findPrimary(real)).not.toBe(before);
  });

  itLong('brings a killed primary back without losing a write, though the worker dies while it is down', async () => {
    const before = await findPrimary(real);
    const moving = runFailover(real, 'drill', 'postgresql');
    await until('a killed primary', 600_000, async () => {
      return (await on(before, 'systemctl is-failed patroni')).trim() === 'failed' || undefined;
    });
    await real.worker.end('SIGKILL');
    await real.start('worker');
    const moved = await moving;
    await expectFailedOver(moved, before);
    expect(moved.checks).toMatchObject({ takeover: 'pass' });
    process.stdout.write(`drill: ${moved.facts['outage-seconds']} s without a write, ${moved.facts.lost} lost\n`);
  });

  itLong('refuses a failover in the plan while a transaction has been open for long', async () => {
    await untilHealthy();
    const leader = await findPrimary(real);
    const hold = "psql -c 'begin' -c 'select pg_sleep(120)'";
    await on(leader, `systemd-run -q --unit=long runuser -u postgres -- ${hold}`);
    const old =
      "select count(*) from pg_stat_activity where xact_start < now() - interval '16 s' and query like '%sleep(120)%' and pid <> pg_backend_pid()";
    await until('an old transaction', 600_000, async () => (await askServer(real, leader, old)) === '1' || undefined);
    const refused = await stopped('failover postgresql');
    expect(describeOutcome(refused)).toMatch(/for more than 15 s/);
    expect((await real.events(refused)).map(({ type }) => type)).not.toContain('approval.requested');
    // A sleeping backend would outlive its client.
    await askServer(
      real,
      leader,
      "select pg_terminate_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'",
    );
    expect(await findPrimary(real)).toBe(leader);
  });

  itLong('leaves no client hanging that connects while HAProxy loses the primary', async () => {
    await expectNoHangingConnection(real.fleet, await findPrimary(real), 5432);
  });

  it('is backed up, and gets back every row from before a DROP TABLE that follows a failover', async () => {
    await succeed(real, 'deploy backup');
    await expectDropUndone(real, () => succeed(real, 'failover postgresql'));
  });

  itLong('removes the module after two approvals, keeps the data, and has nothing to do a second time', async () => {
    await on(
      'haproxy-01',
      'printf "frontend other from keybuzz-tcp\\n  bind 127.0.0.1:6380\\n" >/etc/haproxy/conf.d/50-other.cfg',
    );
    expect(describeOutcome(await command(real, 'remove postgresql'))).toMatch(/^ok/);
    for (const host of servers) {
      const left = await on(host, 'ls /opt/keybuzz/postgresql /etc/patroni; systemctl is-enabled patroni; ss -Hltn');
      expect(left).toMatch(/data\.removed-\d{8}T\d{6}Z\nraft\.removed/);
      expect(left).toMatch(/^disabled$/m);
      expect(left).not.toMatch(/config\.yml$|:5432|:8008|:7000/m);
    }
    for (const [host] of proxies) {
      const left = await on(host, 'ls /etc/haproxy/conf.d /etc/pgbouncer; systemctl is-active haproxy; ss -Hltn');
      expect(left).not.toMatch(/postgresql|\.ini|:5432|:5433|:6432/);
      expect(left).toMatch(/^active$/m);
    }
    expect(await on('haproxy-01', 'ss -Hltn sport = :6380')).toContain('6380');
    expect(describeOutcome(await command(real, 'remove postgresql'))).toBe('ok: Nothing to change.');
  });
});
