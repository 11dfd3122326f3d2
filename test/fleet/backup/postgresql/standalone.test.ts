import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { filesWithCanary } from '../../canary.ts';
import { until } from '../../host/process.ts';
import { runStatus } from '../../operator.ts';
import {
  attempt,
  awaitAnswer,
  describeRun,
  listKept,
  markTime,
  readSource,
  STORE,
  succeed,
  VOLUME,
} from '../backups.ts';
import { expectTableBack } from '../lost-table.ts';
import { CONTAINER, INSTALL, NATIVE, openStandalone, type Standalone } from '../standalone.ts';

let real: Standalone;

beforeAll(async () => {
  real = await openStandalone();
  for (const host of [NATIVE, CONTAINER]) await real.sql(host, "create table notes as select 'original' as note");
  await succeed(real, 'deploy backup');
});

afterAll(() => real.close());

/** Runs bash in Barman's directory of the source's current series. */
const inBarman = (source: string, script: string) =>
  real.sh(STORE, `cd "$(ls -dv ${VOLUME}/barman/${source}-* | tail -n 1)"\n${script}`);

const listBackups = (source: string) => real.sh(STORE, `ls -d ${VOLUME}/barman/${source}-*/base/*`);

/** Makes a copy, and runs SQL in it with the command that the result names. */
async function askCopy(source: string, at: string, sql: string): Promise<string> {
  const run = await succeed(real, `restore ${source} ${at} --copy`);
  return real.sh(STORE, `${run.steps[0]?.hosts[0]?.facts['open-copy']} -Atq <<'END'\n${sql}\nEND`);
}

/** Keeps the upkeep job from healing a fault while a test looks at it, then takes a good backup. */
async function withoutUpkeep(source: string, work: () => Promise<void>): Promise<void> {
  await succeed(real, `backup ${source}`);
  await real.sh(STORE, `systemctl stop keybuzz-upkeep@${source}.timer`);
  try {
    await work();
  } finally {
    await real.sh(STORE, `systemctl start keybuzz-upkeep@${source}.timer`);
    await succeed(real, `backup ${source}`);
  }
}

/** Writes a note into a segment of its own, and returns that segment's path once Barman has archived it. */
async function writeSegment(source: string, note: string): Promise<string> {
  const insert = `insert into notes values ('${note}');`;
  const name = await real.sql(source, `${insert} select pg_walfile_name(pg_switch_wal()); ${insert}`);
  const find = () =>
    inBarman(source, `systemctl start keybuzz-upkeep@${source}; ls wals/*/${name}`).catch(() => undefined);
  return until(`the segment ${name}`, 60_000, find);
}

describe.each([NATIVE, CONTAINER])('backups of %s', (source) => {
  it('end on an idle database, show no loss, and reach a time that no commit follows', async () => {
    await succeed(real, `backup ${source}`);
    const at = await markTime();
    expect((await readSource(real, source)).lossSeconds).toBeLessThanOrEqual(1);
    expect(await askCopy(source, at, 'table notes')).toBe('original');
  });

  it('undo DROP DATABASE, which deletes files before it commits, and then undo that restore', async () => {
    await real.sql(source, 'create database shop;\n\\c shop\ncreate table orders as select 42');
    const before = await markTime();
    await real.sql(source, "drop database shop; insert into notes values ('later')");
    const after = await markTime();
    const [kept] = listKept(await succeed(real, `restore ${source} ${before}`));
    expect(await real.sql(source, 'table notes;\n\\c shop\ntable orders')).toBe('original\n42');
    await real.sh(source, `test -s ${kept?.path}/global/pg_control`);

    await real.sh(source, source === NATIVE ? 'systemctl stop postgresql@17-main' : 'docker stop postgres');
    await succeed(real, `restore ${source} ${after}`);
    expect(await real.sql(source, 'table notes')).toBe('original\nlater');
    await succeed(real, `validate backup ${source}`);
  });

  it('show a deleted segment as a gap, and refuse to restore across it', async () => {
    await withoutUpkeep(source, async () => {
      await inBarman(source, `rm ${await writeSegment(source, 'deleted')}`);
      await awaitAnswer(real, 'gaps', 'fail', 0);
      const refusal = await attempt(real, `restore ${source}`);
      expect(refusal).toMatch(/^refused: .*WAL is missing after/);
      expect(await askCopy(source, /--at [^`]+/.exec(refusal)?.[0] ?? '', 'table notes')).toBe('original\nlater');
    });
  });

  it('never restore less than promised when a segment is damaged, and leave production alone', async () => {
    const started = await real.sql(source, 'select pg_postmaster_start_time()');
    await withoutUpkeep(source, async () => {
      await inBarman(source, `truncate -s -100 ${await writeSegment(source, 'truncated')}`);
      expect(await attempt(real, `restore ${source}`)).toMatch(/^failed: .*WAL is damaged/);
      expect(await attempt(real, `validate backup ${source}`)).toMatch(/fail .*did not recover/);
      const isFound = () =>
        inBarman(source, `systemctl start keybuzz-upkeep@${source}; ls wals/*/*.damaged`).catch(() => undefined);
      await until('the upkeep job to find it', 60_000, isFound);
    });
    await withoutUpkeep(source, async () => {
      await real.sql(source, "insert into notes values ('flipped'); insert into notes values ('behind it')");
      const at = await markTime();
      const flip = `f=$(ls streaming/*.partial); grep -q 'behind it' $f
        printf x | dd of=$f bs=1 conv=notrunc seek="$(grep -abo flipped $f | head -n 1 | cut -d : -f 1)"`;
      await until('the rows in the stream', 30_000, () => inBarman(source, flip).catch(() => undefined));
      expect(await attempt(real, `restore ${source} ${at}`)).toMatch(/^failed: .*WAL is damaged/);
    });
    expect(await real.sql(source, 'select pg_postmaster_start_time()')).toBe(started);
  });
});

it('a lost table of PostgreSQL 16 comes back with the commands of the docs, whose pg_dump is newer', async () => {
  await real.sh(CONTAINER, 'echo host shop shop all scram-sha-256 >>/opt/analytics/pg_hba.conf');
  await real.sql(
    CONTAINER,
    "create user shop password 'secret'; create database shop owner shop; select pg_reload_conf()",
  );
  await expectTableBack(real, {
    source: CONTAINER,
    login: { address: '10.0.0.130', user: 'shop', password: 'secret', database: 'shop' },
    sql: (statements) => real.sql(CONTAINER, `\\c shop shop\n${statements}`),
  });
  await real.sql(CONTAINER, 'drop database shop');
});

describe('the restore test', () => {
  const validate = () => attempt(real, `validate backup ${NATIVE}`);

  it('names an extension that the copy lacks, until backup is deployed again', async () => {
    await real.sh(NATIVE, `${INSTALL} postgresql-17-pgvector`);
    await real.sql(NATIVE, "create extension vector; create table places as select '[1,2]'::vector");
    expect(await validate()).toMatch(/fail .*lacks the extension vector.*deploy backup/);
    await awaitAnswer(real, 'tested', 'fail', 0);
    await succeed(real, 'deploy backup');
    await awaitAnswer(real, 'tested', 'pass', 0);
  });

  it.each([
    ['extension vector', '/usr/share/postgresql/17/extension/vector.control'],
    ['locale xx_XX.utf8', '/usr/lib/locale/xx_XX.utf8'],
  ])("doesn't stop a server that lacks the %s of its backup", async (need, path) => {
    await real.sh(NATIVE, 'cp -rT /usr/lib/locale/{C,xx_XX}.utf8');
    await real.sql(NATIVE, "create database abroad template template0 encoding utf8 locale 'xx_XX.utf8'");
    await succeed(real, 'deploy backup');
    await real.sh(NATIVE, `mv ${path} /root/hidden`);
    const result = await attempt(real, `restore ${NATIVE}`);
    await real.sh(NATIVE, `mv /root/hidden ${path}`);
    await real.sql(NATIVE, 'drop database abroad');
    expect(result).toContain(`The backup needs the ${need}`);
  });

  it('runs again after the first backup of another version', async () => {
    const file = `${VOLUME}/sources/${NATIVE}/restore-test.json`;
    await real.sh(STORE, `sed -i -E 's/("software": "?)17/\\116/' ${file}; grep -E '"software": "?16' ${file}`);
    await succeed(real, `backup ${NATIVE}`);
    const isTested = () => real.sh(STORE, `grep -E '"software": "?17' ${file}`).catch(() => undefined);
    await until('a restore test', 180_000, isTested, 1_000);
  });

  it('names a table with one row that differs', async () => {
    const file = await real.sql(NATIVE, "create table prices as select 'cheap'; select pg_relation_filepath('prices')");
    const edit = `sed -i s/cheap/steep/ /var/lib/postgresql/17/main/${file}`;
    await real.sh(NATIVE, `systemctl stop postgresql@17-main; ${edit}; systemctl start postgresql@17-main`);
    expect(await validate()).toMatch(/fail .*differs from the primary in postgres.public.prices\./);
    await real.sql(NATIVE, 'drop table prices');
  });

  it('finds a damaged backup, and a restore takes the one before', async () => {
    await succeed(real, `backup ${NATIVE}`);
    await inBarman(NATIVE, 'printf x | dd of="$(ls -d base/* | tail -n 1)/data/base/5/1259" conv=notrunc bs=1 seek=99');
    expect(await validate()).toMatch(/fail .*is damaged/);
    expect(await askCopy(NATIVE, '', 'table places')).toBe('[1,2]');
    await succeed(real, `backup ${NATIVE}`);
  });

  it('compares every table while clients write and a transaction stays open', async () => {
    await real.sh(
      NATIVE,
      `runuser -u postgres -- sh -ec 'createdb busy; pgbench -qi busy; createuser -g pg_write_all_data -g pg_read_all_data app'
      runuser -u postgres -- psql busy -c 'grant all on schema public to app; alter database busy set role app'
      systemd-run -u load --uid postgres pgbench -n -c 4 -R 100 -T 600 busy
      systemd-run -u open --uid postgres psql busy -c 'create table slow as select pg_sleep(600)::text'`,
    );
    const result = await validate();
    await real.sh(NATIVE, 'systemctl stop load open; runuser -u postgres -- dropdb --force busy');
    expect(result).toMatch(/pass .*6 tables with 10\d,\d{3} rows/);
  });

  it('names what a backup misses or it may not read, and sees large objects, hidden rows and tablespaces', async () => {
    await real.sh(NATIVE, 'install -d -o postgres /srv/space');
    await real.sql(
      NATIVE,
      `create database closed; revoke connect on database closed from public; create tablespace space location '/srv/space';
      create unlogged table cache as select 1; select lo_from_bytea(9, 'large');
      create table "100% 'odd'" tablespace space as select 7 as t; alter table "100% 'odd'" enable row level security`,
    );
    await succeed(real, `backup ${NATIVE}`);
    expect(await validate()).toMatch(
      /warn .*4 tables.*Not compared: the database closed. Not backed up: .*public.cache/,
    );
    expect(String((await runStatus(real, 'backup'))[0]?.backups?.notBackedUp)).toMatch(
      /^postgresql,.*Vault.*public.cache/,
    );
    expect(await attempt(real, `restore ${NATIVE}`)).toMatch(/^refused: .*tablespaces.*--copy/);
    await real.sql(
      NATIVE,
      `drop table cache, "100% 'odd'"; drop tablespace space; drop database closed; select lo_unlink(9)`,
    );
  });
});

describe('the backup host', () => {
  it('takes and tests the backups that it has missed, without KeyBuzz', async () => {
    await Promise.all([real.bot.end('SIGKILL'), real.worker.end('SIGKILL')]);
    const since = Date.now() / 1000;
    await real.sh(STORE, "touch /root/since; touch -d '15 days ago' /var/lib/systemd/timers/stamp-keybuzz-*");
    await real.fleet.reboot(STORE);
    const count = `find ${VOLUME}/sources/*/{backup,restore-test}.json -newer /root/since | wc -l`;
    await until('four results', 300_000, async () => (await real.sh(STORE, count)) === '4' || undefined, 1_000);
    await Promise.all([real.start('bot'), real.start('worker')]);
    for (const source of [NATIVE, CONTAINER]) {
      const { newest, testedAt = 0 } = await readSource(real, source);
      expect(Math.min(newest?.at ?? 0, testedAt)).toBeGreaterThan(since);
    }
  });

  it('does not count a backup that was killed halfway', async () => {
    const { newest } = await readSource(real, NATIVE);
    await real.sh(
      STORE,
      `systemctl start --no-block keybuzz-backup@${NATIVE}
      timeout 60 sh -c 'until pgrep -f "pg_basebackup.*--pgdat[a]"; do :; done'
      systemctl kill --signal=KILL keybuzz-backup@${NATIVE}`,
    );
    expect((await awaitAnswer(real, 'fresh', 'fail')).text).toMatch(/last backup .* failed/);
    expect((await readSource(real, NATIVE)).newest).toEqual(newest);
    await succeed(real, `backup ${NATIVE}`);
  });

  it('gives root on a database host nothing to delete backups with, or to read those of others', async () => {
    expect(await filesWithCanary(real.fleet, NATIVE)).toEqual([]);
    const password = await real.sh(STORE, `cat /etc/keybuzz-backup/${NATIVE}.transfer`);
    const restic = `RESTIC_PASSWORD=${password} timeout 20 restic -r rest:http://${NATIVE}:${password}@10.0.0.153:8000/${NATIVE}`;
    await expect(real.sh(NATIVE, `${restic.replaceAll(NATIVE, CONTAINER)} snapshots`)).rejects.toThrow(/401/);
    const before = await real.sh(NATIVE, `${restic} list snapshots`);
    expect(await real.sh(NATIVE, `${restic} forget latest >&2 || true; ${restic} list snapshots --no-lock`)).toBe(
      before,
    );
    const escape = `create table seen (line text);
      copy seen from program 'echo /opt/*/* /proc/*/root/opt/*'; table seen`;
    expect(await askCopy(NATIVE, '', escape)).toMatch(/^\/opt\/\*\/\* \/proc\/\*\/root\/opt\/\*$/);
  });

  it("refuses a time before the oldest backup, and a host's full disk", async () => {
    expect(await attempt(real, `restore ${NATIVE} --at 2d`)).toMatch(/^refused: .*oldest backup .* CES?T\. Use `--at/);
    await real.fleet.fillDisk(NATIVE, '/var/lib/postgresql');
    const result = await attempt(real, `restore ${NATIVE}`);
    await real.fleet.dropDisk(NATIVE, '/var/lib/postgresql');
    expect(result).toMatch(/^refused: .*Not enough disk space/);
  });

  it('keeps old backups while the newest is empty, offers the good one, and then lets them expire', async () => {
    await succeed(real, `validate backup ${CONTAINER}`);
    const before = await listBackups(CONTAINER);
    await real.sql(CONTAINER, 'truncate notes; alter table notes add primary key (note)');
    await succeed(real, `backup ${CONTAINER}`);
    await succeed(real, `backup ${CONTAINER}`);
    await real.sh(
      STORE,
      `sed -i 's/^end_time=20../end_time=2001/' $(ls -v ${VOLUME}/barman/${CONTAINER}-*/meta/*.info | head -n -3)`,
    );
    await real.sh(STORE, `systemctl start keybuzz-upkeep@${CONTAINER}`);
    await awaitAnswer(real, 'size', 'fail', 0);
    expect(await listBackups(CONTAINER)).toContain(before);

    const [offer] = /--at [^`]+/.exec(await attempt(real, `restore ${CONTAINER}`)) ?? ['no offer'];
    await succeed(real, `restore ${CONTAINER} ${offer}`);
    expect(describeRun(await succeed(real, `validate backup ${CONTAINER}`))).toContain('1 table');
    await real.sh(STORE, `systemctl start keybuzz-upkeep@${CONTAINER}`);
    // The one that the last 14 days begin with, the good one, two empty ones, and the new one.
    expect((await listBackups(CONTAINER)).split('\n')).toHaveLength(5);
  });

  it("keeps the writes that a server loses when it is set back to a disk's snapshot", async () => {
    const whileStopped = (script: string) =>
      real.sh(
        NATIVE,
        `cd /var/lib/postgresql/17; systemctl stop postgresql@17-main; ${script}; systemctl start postgresql@17-main`,
      );
    const units = `keybuzz-stream@${NATIVE} keybuzz-upkeep@${NATIVE}.timer`;
    await whileStopped('cp -a main snapshot');
    await real.sql(NATIVE, "insert into notes values ('after the snapshot')");
    await until('that row', 60_000, () => inBarman(NATIVE, "grep 'the snapshot' streaming/*").catch(() => undefined));
    const at = await markTime();
    await real.sh(STORE, `systemctl start keybuzz-upkeep@${NATIVE}; systemctl stop ${units}`);
    await whileStopped('rm -r main; mv snapshot main');
    await real.sql(NATIVE, 'create table overtaking as select generate_series(1, 50000)');
    await real.sh(STORE, `systemctl start keybuzz-stream@${NATIVE}`);
    await awaitAnswer(real, 'gaps', 'fail');
    expect(await attempt(real, `restore ${NATIVE}`)).toMatch(/^refused: .*No full backup covers the writes after/);
    await real.sh(STORE, `systemctl start ${units}`);
    await succeed(real, `backup ${NATIVE}`);
    expect(await askCopy(NATIVE, at, 'table notes')).toContain('after the snapshot');
  });

  it('offers the old data of a server that was created anew, also after its passwords were lost', async () => {
    await real.sh(
      NATIVE,
      "pg_dropcluster --stop 17 main; pg_createcluster -o 'listen_addresses=*' 17 main; systemctl start postgresql@17-main",
    );
    await real.sql(NATIVE, 'create table migrations as select 1');
    await rm(join(real.credentialsDirectory, 'backup.env'));
    await succeed(real, 'deploy backup');
    await succeed(real, `backup ${NATIVE}`);
    const refusal = await attempt(real, `restore ${NATIVE}`);
    expect(refusal).toMatch(/^refused: .*created anew/);
    await succeed(real, `restore ${NATIVE} ${/--at [^`]+/.exec(refusal)?.[0]}`);
    expect(await real.sql(NATIVE, 'select count(*) from overtaking')).toBe('50000');
    await succeed(real, `backup ${NATIVE}`);
  });

  it('alerts when its volume is full, and deletes no backup for room', async () => {
    const before = await listBackups(NATIVE);
    await real.sh(STORE, "systemctl stop 'keybuzz-upkeep@*' 'keybuzz-copy-*'");
    await real.fleet.fillDisk(STORE, VOLUME);
    await awaitAnswer(real, 'disk', 'fail', 0);
    expect(await attempt(real, `backup ${NATIVE}`)).toMatch(/fail .*backup volume/);
    expect(await attempt(real, `restore ${NATIVE}`)).toMatch(/^refused: .*no room for a copy/);
    expect(await listBackups(NATIVE)).toBe(before);
  });
});
