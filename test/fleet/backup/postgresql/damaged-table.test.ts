import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { openLiveDeployment, type LiveDeployment } from '../../deployment.ts';
import { until } from '../../host/process.ts';
import { CANARIES, findPrimary, PROXIES } from '../../postgresql/cluster.ts';
import { DATA } from '../../postgresql/faults.ts';
import { expectRepair, expectStatus } from '../../postgresql/incidents.ts';
import { attempt, awaitAnswer, CREDENTIALS, flipBit, onlySources, sh, STORE, succeed } from '../backups.ts';
import { expectTableBack } from '../lost-table.ts';
import { ask } from '../point-in-time.ts';

const PAGE_BYTES = 8192;

/** Keeps the table `doomed` locked until the restore test waits for it, and only then commits its drop. */
const DROP_MEANWHILE = `do 'declare doomed oid := ''doomed''::regclass; begin drop table doomed;
  while not exists (select from pg_locks where relation = doomed and not granted) loop perform pg_sleep(0.1); end loop; end'`;

describe('a table of a deployed PostgreSQL cluster', () => {
  let real: LiveDeployment;

  const admin = (host: string, sql: string) => sh(real, host, `runuser -u postgres -- psql -XAtq keybuzz -c "${sql}"`);
  const findFile = (host: string) => admin(host, "select pg_relation_filepath('customers')");

  beforeAll(async () => {
    real = await openLiveDeployment({
      deployed: ['postgresql'],
      hosts: [STORE],
      credentials: CREDENTIALS,
      platform: onlySources('postgresql'),
    });
    await ask(real, 'create table customers as select generate_series(1, 5000) as id');
    await succeed(real, 'deploy backup');
  });

  afterAll(() => real.close());

  it('comes back after DROP TABLE with the commands of the docs, with all its partitions', async () => {
    await expectTableBack(real, {
      source: 'postgresql',
      login: { address: PROXIES['haproxy-01'], user: 'keybuzz', password: CANARIES.APP_PASSWORD, database: 'keybuzz' },
      sql: (statements) => ask(real, statements),
    });
  });

  it('is only skipped by the restore test if it is locked, or is dropped meanwhile', async () => {
    const primary = await findPrimary(real);
    await ask(real, 'create table doomed (); create table held ()');
    const start = (unit: string, sql: string) => `systemd-run -u ${unit} --uid postgres psql keybuzz -c "${sql}"`;
    await sh(
      real,
      primary,
      `${start('doomed', DROP_MEANWHILE)}\n${start('held', 'lock table held; select pg_sleep(600)')}`,
    );
    const countLocks = `select count(distinct relation) from pg_locks where mode = 'AccessExclusiveLock' and granted
      and relation in ('doomed'::regclass, 'held'::regclass)`;
    await until('both locks', 60_000, async () => (await admin(primary, countLocks)) === '2' || undefined);
    const result = await attempt(real, 'validate backup postgresql');
    await admin(primary, "select pg_terminate_backend(pid) from pg_locks where relation = 'held'::regclass");
    expect(result).toMatch(/^warn .*Not compared: keybuzz.public.doomed, keybuzz.public.held$/m);
  });

  it('alerts with its node, database and name when a page is damaged, until the steps of the docs are done', async () => {
    const primary = await findPrimary(real);
    await admin(primary, 'vacuum freeze customers');
    await admin(primary, 'checkpoint');
    await sh(real, primary, flipBit(`${DATA}/${await findFile(primary)}`, 5 * PAGE_BYTES + 4000));
    await admin(
      primary,
      `create extension pg_buffercache;
      select pg_buffercache_evict(bufferid) from pg_buffercache where relfilenode = pg_relation_filenode('customers');
      drop extension pg_buffercache`,
    );
    await expect(ask(real, 'table customers')).rejects.toThrow('invalid page in block 5');

    await expectStatus(real, 'degraded: ', `checksums fail: ${primary} has read damaged pages in keybuzz`);
    const unreadable = `${primary} can't read keybuzz.public.customers: “invalid page in block 5`;
    expect(await attempt(real, 'validate backup postgresql')).toContain(`fail postgresql: ${unreadable}`);
    expect((await awaitAnswer(real, 'tested', 'fail', 0)).text).toContain(unreadable);
    const damaged = `${primary} has damaged pages in keybuzz.public.customers`;
    expect(await attempt(real, 'backup postgresql')).toContain(`fail postgresql: ${damaged}.`);
    expect((await awaitAnswer(real, 'fresh', 'fail', 0)).text).toContain(damaged);

    expect(await attempt(real, 'failover postgresql')).toMatch(/^ok/);
    await expectStatus(real, `button: repair postgresql ${primary}`);
    await expectRepair(real, `repair postgresql ${primary}`);
    await expectStatus(real, /^healthy/);
    expect(await admin(primary, 'select sum(id) from customers')).toBe('12502500');
    await succeed(real, 'backup postgresql');
    await succeed(real, 'validate backup postgresql');
  });

  it('is restored from an older backup if the newest has a damaged page that pg_basebackup did not notice', async () => {
    const primary = await findPrimary(real);
    // pg_basebackup skips a page whose LSN is newer than the backup's start. This is the LSN's highest byte.
    await sh(real, primary, flipBit(`${DATA}/${await findFile(primary)}`, 5 * PAGE_BYTES + 3));
    await succeed(real, 'backup postgresql');

    const run = await succeed(real, 'restore postgresql --copy');
    const open = run.steps[0]?.hosts[0]?.facts['open-copy']?.replace(' postgres ', ' keybuzz ');
    expect(await sh(real, STORE, `${open} -XAtc 'select sum(id) from customers'`)).toBe('12502500');
  });
});
