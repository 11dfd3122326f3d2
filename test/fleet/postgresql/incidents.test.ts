import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { describeLong } from '../../long/options.ts';
import { command } from '../operator.ts';
import { expectRoomRequired, on } from '../volumes/volume.ts';
import { ask, CANARIES, findPrimary, PROXIES, resolveHost, SERVERS } from './cluster.ts';
import { DATA } from './faults.ts';
import { expectRefusal, expectRepair, expectStatus, switchWal, WAL_IS_GONE } from './incidents.ts';

const NODES = Object.keys(SERVERS);
const PATRONI = 'patronictl -c /etc/patroni/config.yml';
const HEALTHY = /^healthy/;

/** Overwrites one key until etcd refuses. */
const FILL_ETCD = `python3 - <<'END'
import json, urllib.request as web
def post(path, body, **headers):
    return json.load(web.urlopen(web.Request('http://${SERVERS['db-master-01']}:2379/v3/' + path, json.dumps(body).encode(), headers)))
token = post('auth/authenticate', {'name': 'root', 'password': '${CANARIES.ETCD_ROOT_PASSWORD}'})['token']
try:
    while True: post('kv/put', {'key': 'AAAA', 'value': 'AAAA' * 30000}, Authorization=token)
except web.HTTPError: pass
END`;

let real: LiveDeployment;
const undos: (() => Promise<unknown>)[] = [];

const sh = (host: string, script: string) => on(real.fleet, host, script);
const psql = (...statements: string[]) =>
  `runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1 ${statements.map((one) => `-c "${one}"`).join(' ')}`;
const setting = (pair: string) => `${PATRONI} edit-config --quiet --force -s ${pair} </dev/null`;
const asApplication = (sql: string, port = 5432) => ask(real, PROXIES['haproxy-01'], port, sql);
const insert = () => asApplication('insert into orders values (1)');

/** Breaks a host until the end of the test. */
async function inject(host: string, make: string, undo: string): Promise<void> {
  undos.push(() => sh(host, undo));
  await sh(host, make);
}

async function expectBackAfterReinstall(host: string): Promise<void> {
  await real.fleet.reset(host);
  await expectStatus(real, `degraded: PostgreSQL is down on ${host}`, 'button: deploy postgresql', 'pooler pass');
  expect(describeOutcome(await command(real, `enroll ${host}`))).toMatch(/^ok/);
  await expectRepair(real, 'deploy postgresql');
  expect(await sh(host, `${psql('select pg_is_in_recovery(), max(id) from orders')} keybuzz`)).toBe('t|42');
}

describeLong('incidents of PostgreSQL', () => {
  beforeAll(async () => {
    real = await openLiveDeployment({ deployed: ['postgresql'] });
    await asApplication('create table orders as select 42 as id');
  });

  afterEach(async () => {
    for (const undo of undos.splice(0)) await undo();
    await expectStatus(real, HEALTHY);
  });

  afterAll(() => real.close());

  it('keeps reads from a replica whose WAL is gone, and rebuilds it on its volume', async () => {
    const [primary, replica] = [await findPrimary(real), await resolveHost(real, 'replica')];
    await sh(replica, `systemctl stop patroni; mount --bind ${DATA} ${DATA}`);
    // Patroni creates the slot again, from the last checkpoint on.
    const drop = `select pg_drop_replication_slot('${replica.replaceAll('-', '_')}')`;
    await sh(primary, psql(switchWal(12), 'checkpoint', drop, 'checkpoint'));
    await sh(replica, 'systemctl start patroni');
    await expectStatus(real, `degraded: ${replica} ${WAL_IS_GONE}`, `button: repair postgresql ${replica}`);
    await expectRefusal(real, `repair postgresql ${primary}`, 'is the primary');
    expect((await command(real, `restart ${replica} patroni`)).steps.find(({ id }) => id === 'restart')?.status).toBe(
      'ok',
    );
    const readers = await Promise.all([1, 2, 3, 4].map(() => asApplication('select host(inet_server_addr())', 5433)));
    expect(readers).not.toContain(SERVERS[replica as keyof typeof SERVERS]);
    await expectRoomRequired(real, 'postgresql', replica);
    await expectRepair(real, `repair postgresql ${replica}`);
    expect(await sh(replica, `cat ${DATA}.removed-*/PG_VERSION`)).toBe('17');
  });

  it("leads to the rebuild of a replica whose WAL has diverged on the primary's timeline", async () => {
    const [primary, replica] = [await findPrimary(real), await resolveHost(real, 'replica')];
    // The same happens when two nodes are promoted within seconds, and both choose the same timeline.
    const writeAlone = `runuser -u postgres -- /usr/lib/postgresql/*/bin/postgres --single -D ${DATA} postgres`;
    await sh(replica, `systemctl stop patroni; rm ${DATA}/standby.signal; ${writeAlone} <<<'checkpoint'`);
    await sh(primary, psql("select pg_logical_emit_message(true, 'test', repeat('x', 100000))"));
    await sh(replica, 'systemctl start patroni');
    await expectStatus(real, /^degraded/, 'button: none', new RegExp(`fix: .*repair postgresql ${replica}`));
    await expectRepair(real, `repair postgresql ${replica}`);
  });

  it('is down close to transaction ID wraparound', async () => {
    const launcher = `"$(${psql("select pid from pg_stat_activity where backend_type = 'autovacuum launcher'")})"`;
    const age = `update pg_database set datfrozenxid = (txid_current() + 4294967296 - 2145000000)::text::xid
      where datname = 'template0'`;
    await inject(
      await findPrimary(real),
      `kill -STOP ${launcher}; ${psql(age, 'vacuum freeze')}`,
      `kill -CONT ${launcher}`,
    );
    await expect(insert()).rejects.toThrow(/wraparound/);
    const headline = 'down: PostgreSQL refuses writes: template0 is close to transaction ID wraparound';
    await expectStatus(real, headline, 'button: none', 'fix: Only autovacuum can `VACUUM` template0', '“54000 ');
  });

  it('is down while applications are read-only', async () => {
    const readOnly = psql('alter role keybuzz set default_transaction_read_only = on');
    // PgBouncer's sessions would keep the setting.
    const end = "select pg_terminate_backend(pid) from pg_stat_activity where usename = 'keybuzz'";
    await inject(await findPrimary(real), readOnly, psql('alter role keybuzz reset all', end));
    await expect(insert()).rejects.toThrow(/read-only/);
    await expectStatus(real, 'down: PostgreSQL refuses writes: default_transaction_read_only is on', 'button: none');
  });

  it('warns of few free connections, and is down without any', async () => {
    const primary = await findPrimary(real);
    const hold = (count: number) => `systemd-run -q --unit hold-${count} python3 -c "
import contextlib, psycopg2, signal
held = []
while len(held) < ${count}:
    with contextlib.suppress(psycopg2.Error):
        held.append(psycopg2.connect('host=127.0.0.1 user=keybuzz password=${CANARIES.APP_PASSWORD}'))
signal.pause()"`;
    await inject(primary, hold(160), 'systemctl stop hold-160');
    await expectStatus(real, HEALTHY, /connections warn: .* of 197 connections: keybuzz holds the most/);
    await inject(primary, hold(40), 'systemctl stop hold-40');
    await expectStatus(real, `down: PostgreSQL on ${primary} has no free connection: keybuzz holds`, 'button: none');
    await expect(insert()).rejects.toThrow(/connection slots|too many/);
  });

  it('is down while commits wait for a missing replica', async () => {
    const primary = await findPrimary(real);
    const alter = (how: string) => psql(`alter system ${how}`, 'select pg_reload_conf()');
    await inject(primary, alter('set synchronous_standby_names = gone'), alter('reset synchronous_standby_names'));
    await expectStatus(real, `down: Commits on ${primary} hang: they wait for a synchronous replica`);
  });

  it.each([
    { program: 'Patroni', where: 'replica', unit: 'patroni', file: '/etc/patroni/config.yml', error: 'yaml' },
    {
      program: 'PostgreSQL',
      where: 'replica',
      unit: 'patroni',
      file: `${DATA}/postgresql.base.conf`,
      error: 'contains errors',
    },
    {
      program: 'HAProxy',
      where: 'haproxy-02',
      unit: 'haproxy',
      file: '/etc/haproxy/conf.d/30-postgresql.cfg',
      error: 'nonsense',
    },
    {
      program: 'PgBouncer',
      where: 'haproxy-02',
      unit: 'pgbouncer',
      file: '/etc/pgbouncer/pgbouncer.ini',
      error: 'syntax error',
    },
  ])("quotes why $program can't start", async ({ program, where, unit, file, error }) => {
    const host = await resolveHost(real, where);
    const restart = `systemctl restart ${unit}`;
    await inject(host, `echo nonsense >>${file}; ${restart} || true`, `sed -i /^nonsense/d ${file}; ${restart}`);
    await expectStatus(real, new RegExp(`^degraded: ${program} on ${host} can't start: “.*${error}`));
  });

  it('names an inactive slot, and drops it', async () => {
    const primary = await findPrimary(real);
    await sh(primary, `${psql('checkpoint')}; ${setting('slots.old_backup.type=physical')}`);
    await expectStatus(real, 'Slot old_backup is inactive');
    await sh(primary, psql(switchWal(16)));
    await expectStatus(real, HEALTHY, /Slot old_backup is inactive and holds 2\d\d MB/);
    await expectRefusal(real, 'repair postgresql db_slave_01', 'needs the slot');
    await expectRepair(real, 'repair postgresql old_backup');
    expect(await sh(primary, `${PATRONI} show-config; ${psql('table pg_replication_slots')}`)).not.toContain(
      'old_backup',
    );
  });

  it('is degraded when no replica may take over', async () => {
    const primary = await findPrimary(real);
    const replicas = NODES.filter((host) => host !== primary);
    const edit = (how: string) => `sed -i '${how}' /etc/patroni/config.yml; systemctl reload patroni`;
    for (const host of replicas) await inject(host, edit('$a tags: {nofailover: true}'), edit('/^tags/d'));
    await expectStatus(real, `degraded: No replica can take over: ${replicas.join(' and ')} have the tag nofailover`);
  });

  it('takes the first host back as a replica after it was reinstalled as the primary', async () => {
    expect(await findPrimary(real)).toBe('db-master-01');
    await expectBackAfterReinstall('db-master-01');
  });

  describe('with etcd', () => {
    const edit = (how: string) => `sed -i -e /QUOTA/d ${how} /etc/default/etcd; systemctl restart etcd`;

    async function setQuota(bytes: number): Promise<void> {
      for (const [host, address] of Object.entries(SERVERS)) {
        await sh(host, edit(`-e '1a ETCD_QUOTA_BACKEND_BYTES=${bytes}'`));
        const ready = `python3 -c "import urllib.request as web; web.urlopen('http://${address}:2379/health?exclude=NOSPACE')"`;
        await until('etcd', 60_000, async () => (await real.fleet.exec(host, ready)).exitCode === 0 || undefined);
      }
    }

    beforeAll(async () => {
      expect(describeOutcome(await command(real, 'migrate postgresql'))).toMatch(/^ok/);
    });

    it('names a quota that is too small, and clears the alarm once it is raised', async () => {
      await setQuota(16384);
      await insert();
      const headline = /^degraded: etcd is out of space and refuses writes: it has \d+ kB, its quota is 16 kB/;
      await expectStatus(real, headline, 'button: none', 'Raise ETCD_QUOTA_BACKEND_BYTES');
      await expectRefusal(real, 'restart db-slave-01 etcd', 'etcd is out of space');
      await setQuota(4 * 1024 ** 2);
      await expectRepair(real, 'repair postgresql');
    });

    it('compacts an etcd that has outgrown its quota', async () => {
      await sh('db-master-01', FILL_ETCD);
      await expectStatus(real, 'degraded: etcd is out of space', 'button: repair postgresql');
      await expectRepair(real, 'repair postgresql');
      await expectStatus(real, 'dcs-quorum pass');
      expect(await sh('db-master-01', 'find /var/lib/keybuzz/etcd-snapshots -size +3M')).toMatch(/\.db$/);
    });

    it('takes back an etcd node that lost its data', async () => {
      await sh('db-slave-02', 'systemctl stop etcd; rm -r /opt/keybuzz/postgresql/etcd/member; systemctl start etcd');
      await expectStatus(real, "degraded: etcd on db-slave-02 can't start: its data is gone", 'button: deploy');
      await expectRepair(real, 'deploy postgresql');
    });

    it('takes a reinstalled primary back as a replica', async () => {
      await expectBackAfterReinstall(await findPrimary(real));
      expect(describeOutcome(await command(real, 'deploy postgresql'))).toBe('ok: Nothing to change.');
    });
  });
});
