import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { watchedWhile } from '../canary.ts';
import { until } from '../host/process.ts';
import { describeLong, itLong } from '../../long/options.ts';
import { runStatus, command, listLosses, planLosses, runFailover, restartService } from '../operator.ts';
import {
  CONTAINERS,
  HOSTS,
  NATIVE,
  NODES,
  IMPORTS,
  startPostgresql,
  type RunningPostgresql,
} from './postgresql-setup.ts';
import { openRunningFleet } from './running-fleet.ts';

let real: RunningPostgresql;

/** The checks of `status` that don't pass. */
async function findings(): Promise<string[]> {
  const results = await runStatus(real, 'postgresql');
  return results.flatMap(({ check, answer }) => (answer === 'pass' ? [] : [`${check}: ${answer}`]));
}

/** The findings once the proxies have found the primary, and the replicas have caught up. */
const settledFindings = () =>
  until('working endpoints', 120_000, async () => {
    const found = await findings();
    return found.some((line) => /^(?:write-entry|pooler|replication-lag):/.test(line)) ? undefined : found;
  });

async function expectDataUntouched(): Promise<void> {
  const tables = "select tablename from pg_tables where schemaname = 'public'; table orders";
  expect(await real.sql(await real.primary(), tables)).toBe('orders\n42');
}

async function expectWriteTestToPass(): Promise<void> {
  const events = await real.events(await command(real, 'validate postgresql'));
  const checks = events.flatMap((event) => (event.type === 'host.finished' ? (event.checks ?? []) : []));
  expect(checks.map(({ check, answer }) => `${check}: ${answer}`)).toEqual(['probe: pass', 'probe: pass']);
  await expectDataUntouched();
}

/** With `service`, the old primary is restarted afterwards. */
async function expectMove(verb: 'failover' | 'drill', service?: string): Promise<void> {
  const before = await real.primary();
  const seen = await watchedWhile(real.fleet, [before, 'haproxy-01', 'install-01'], async () => {
    const restart = service === undefined ? {} : { afterwards: () => restartService(real, before, service) };
    const { outcome, facts, checks } = await runFailover(real, verb, 'postgresql', {
      isAsynchronous: true,
      ...restart,
    });
    process.stdout.write(`${verb}: ${facts['outage-seconds']} s without a write, ${facts.lost} lost\n`);
    expect(outcome).toMatch(/^ok/);
    expect(checks['two-primaries']).toBe('pass');
    expect(Number(facts['outage-seconds'])).toBeGreaterThan(0);
    // Replication is asynchronous, so a killed primary may take its last writes with it.
    expect(facts.lost).toMatch(verb === 'drill' ? /^\d+$/ : /^0$/);
  });
  expect(seen).toEqual([]);
  expect(await real.primary()).not.toBe(before);
  await expectDataUntouched();
}

describe('PostgreSQL in the containers of the running fleet', () => {
  const FINDINGS = [
    'synchronous-replica: fail',
    'dcs-supported: warn',
    'password: fail',
    'unit: fail',
    'cluster-ports: warn',
  ];

  beforeAll(async () => {
    real = await startPostgresql(await openRunningFleet(HOSTS, IMPORTS), CONTAINERS);
  });

  afterAll(() => real.close());

  it('has an accurate status before it is adopted', async () => {
    expect(await settledFindings()).toEqual(FINDINGS);
  });

  itLong('is not adopted with a wrong password', async () => {
    const file = join(real.buildEnvironment('worker').KEYBUZZ_IMPORT ?? '', 'postgres.env');
    const text = await readFile(file, 'utf8');
    await writeFile(file, `${text}POSTGRES_SUPERPASS=another-password\n`);
    const run = await command(real, 'adopt postgresql');
    await writeFile(file, text);
    expect(describeOutcome(run)).toMatch(/PostgreSQL rejects the password/);
  });

  it('is adopted without a restart, and shows the defect of its unit', async () => {
    const starts = () =>
      Promise.all(HOSTS.map((host) => real.sh(host, "docker inspect -f '{{.State.StartedAt}}' $(docker ps -q)")));
    const before = await starts();
    const run = await command(real, 'adopt postgresql');
    expect(describeOutcome(run)).toMatch(/^ok/);
    expect(JSON.stringify(await real.events(run))).toMatch(/patroni-docker.service on [^"]+ uses docker run -d/);
    expect(await starts()).toEqual(before);
    const records = ['db-slave-01', 'haproxy-01'].map((host) => real.sh(host, 'cat /var/lib/keybuzz/services'));
    expect(await Promise.all(records)).toEqual([
      '8008 docker patroni',
      '5432 systemd haproxy-docker.service\n6432 systemd pgbouncer-docker.service',
    ]);
  });

  it('passes the write test of validate', expectWriteTestToPass);

  it.each([
    ['deploy postgresql', 'it was adopted'],
    ['failover postgresql --emergency db-master-01', 'not tested on adopted modules'],
  ])('refuses %s', async (text, reason) => {
    await real.slack.person('operator').command('#ops', '/keybuzz', text);
    const find = () => real.slack.ephemerals('operator').find((message) => JSON.stringify(message).includes(reason));
    expect(await real.slack.waitFor(find, 30_000, reason)).toBeDefined();
  });

  it('loses no write in a failover and a restart of the old primary', () => expectMove('failover', 'patroni'));

  it('survives a drill, though a unit keeps running docker run', () => expectMove('drill'));

  itLong('names the slot and the rows that a failover loses, but no slot that Patroni keeps', async () => {
    const old = await real.primary();
    const run = (program: string) => real.sh(old, `docker exec ${program}`);
    const replicated = async () => (await runStatus(real, 'postgresql')).find(({ check }) => check === 'replicated');
    const listSlots = (host: string) =>
      real.sql(host, "select slot_name from pg_replication_slots where slot_name in ('cdc', 'kept') order by 1");
    const untilSlots = (host: string, names: string) =>
      until(`the slots of ${host}`, 120_000, async () => (await listSlots(host)) === names || undefined, 500);
    const configure = (pair: string) =>
      run(`patroni patronictl -c /etc/patroni/patroni.yml edit-config -q --force -s ${pair}`);

    await configure('slots.kept.type=physical');
    // Patroni drops a slot that it doesn't know, unless a consumer is using it.
    await run('-d patroni pg_recvlogical -U kb_admin -d shop --slot cdc --create-slot --start --no-loop -f /dev/null');
    await real.sql(old, 'create unlogged table cache as select 1 as id; create unlogged table unused (id int)');
    for (const host of NODES) await untilSlots(host, host === old ? 'cdc\nkept' : 'kept');

    await run("-d patroni psql -U kb_admin -d shop -c 'begin; lock table cache; select pg_sleep(600)'");
    const lockers = "from pg_locks where relation = 'cache'::regclass and granted";
    await until('the lock', 30_000, async () => (await real.sql(old, `select pid ${lockers}`)) || undefined);
    expect(await replicated()).toMatchObject({
      answer: 'warn',
      findings: [
        `A failover would lose the replication slot cdc of ${old}`,
        `A failover would empty the unlogged table shop.public.cache of ${old}`,
      ],
    });
    await real.sql(old, `select pg_terminate_backend(pid, 30000) ${lockers}`);

    await settledFindings();
    const lost = [`${old}: replication slot cdc`, `${old}: unlogged table shop.public.cache`];
    for (const text of ['drill postgresql', `restart ${old} patroni`, 'restart postgresql']) {
      expect([text, await planLosses(real, text)]).toEqual([text, lost]);
    }
    const moved = await runFailover(real, 'failover', 'postgresql');
    expect(moved.outcome).toMatch(/^ok/);
    expect(listLosses(moved.run.approval?.changes)).toEqual(lost);

    const next = await real.primary();
    expect(await listSlots(next)).toBe('kept');
    expect(await real.sql(next, 'select count(*) from cache; drop table cache, unused')).toBe('0');
    expect(await replicated()).toMatchObject({ answer: 'pass' });
    await configure('slots=null');
  });

  itLong('ends the sessions that PgBouncer opened on the old primary before HAProxy marked it down', async () => {
    const slowDown =
      "sed -i 's/fall 3 rise 2/fall 8 rise 8/' /etc/haproxy/haproxy.cfg; systemctl restart haproxy-docker";
    await real.sh('haproxy-01', `${slowDown}; systemctl stop pgbouncer-docker`);
    const route = async () => !(await findings()).includes('write-entry: fail') || undefined;
    await until('a route to the primary', 120_000, route);
    await real.sh(
      'haproxy-01',
      'echo server_login_retry = 1 >>/etc/pgbouncer/pgbouncer.ini; systemctl start pgbouncer-docker',
    );
    await settledFindings();
    const { outcome, facts } = await runFailover(real, 'failover', 'postgresql');
    expect(outcome).toMatch(/^ok/);
    expect(Number(facts['stale-sessions'])).toBeGreaterThan(0);
  });

  itLong('tells a stopped PgBouncer from none, and passes once the unit is disabled', async () => {
    await real.sh('haproxy-01', 'systemctl disable --now pgbouncer-docker');
    await real.sh('haproxy-02', 'systemctl disable --now pgbouncer-docker');
    await Promise.all(NODES.map((host) => real.sh(host, 'systemctl disable patroni-docker.service')));
    expect(await findings()).toEqual(FINDINGS.map((line) => line.replace('unit', 'pooler')));
  });

  it('is listed by services, and has a log', () => real.expectListedWithLog('db-slave-01', 'patroni'));

  it('has restarted no bystander and leaked no password', () => real.expectNoHarm());
});

describeLong('PostgreSQL in the later native layout', () => {
  beforeAll(async () => {
    real = await startPostgresql(await openRunningFleet(HOSTS, IMPORTS), NATIVE);
  });

  afterAll(() => real.close());

  it('is adopted, and has an accurate status', async () => {
    expect(describeOutcome(await command(real, 'adopt postgresql'))).toMatch(/^ok/);
    expect(await settledFindings()).toEqual([
      'synchronous-replica: fail',
      'dcs-supported: warn',
      'cluster-ports: warn',
    ]);
  });

  it('passes the write test of validate', expectWriteTestToPass);

  it('loses no write in a failover and a restart of the old primary', () => expectMove('failover', 'own-patroni'));

  it('survives a drill', () => expectMove('drill'));

  it('has restarted no bystander and leaked no password', () => real.expectNoHarm());
});
