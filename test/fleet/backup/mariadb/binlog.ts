import { readFile, writeFile } from 'node:fs/promises';
import { expect, it } from '@jest/globals';
import { projectFile } from '../../../../src/core/project-file.ts';
import { until } from '../../host/process.ts';
import { SERVERS, servers, type Server } from '../../mariadb/cluster.ts';
import { powerOff, powerOn } from '../../power.ts';
import { takeTurns, type Layout } from '../../turns.ts';
import { describeApplication } from '../../witness/application.ts';
import { startWitness } from '../../witness/witness.ts';
import { attempt, awaitAnswer, markTime, readSource, sh, STORE, succeed, VOLUME } from '../backups.ts';
import { ask, askCopy, askRoot, expectRestored, readData, takeBackup, type Cluster } from './cluster.ts';

const BINLOG = `${VOLUME}/sources/mariadb/binlog`;

const write = (cluster: Cluster, note: string, host?: Server) =>
  ask(cluster, `insert into notes (note) values ('${note}')`, host);

/** Waits until the present can be restored from a binlog, and returns the node that sends it. */
export async function awaitStream({ real }: Cluster): Promise<Server> {
  const now = Date.now() / 1000;
  const isCovered = async () => {
    const [from = 0, end = 0] = (await readSource(real, 'mariadb')).windows.at(-1) ?? [];
    return end > Math.max(from, now) || undefined;
  };
  await until('the binlog', 180_000, isCovered, 2_000);
  const command = await sh(real, STORE, 'pgrep -ax mariadb-binlog');
  return servers.find((host) => command.includes(SERVERS[host])) ?? 'maria-01';
}

/** The witness writes on all nodes, also during the dump. */
async function expectDropUndone(cluster: Cluster): Promise<void> {
  const { real } = cluster;
  const witness = await startWitness(await describeApplication(real, 'mariadb'));
  try {
    const table = await ask(cluster, "show tables like 'witness%'");
    // An earlier restore has left out this invalid view.
    await askRoot(
      cluster,
      'use odd; create table gone (id int); create or replace view stale as select * from gone; drop table gone',
    );
    await takeBackup(cluster);
    await askRoot(cluster, 'flush binary logs');
    await askRoot(
      cluster,
      await readFile(projectFile('test/fleet/backup/mariadb/odd-changes.sql'), 'utf8'),
      'maria-02',
    );
    const data = await readData(cluster);
    const earlier = Object.values((await witness.look()).clients)
      .flat()
      .filter(({ result }) => result === 'acknowledged');
    const at = await markTime();
    await write(cluster, 'too late', 'maria-03');
    await ask(cluster, `drop table ${table}`, 'maria-02');
    await witness.kill();

    await succeed(real, `restore mariadb ${at}`);
    const found = new Set((await ask(cluster, `select value from ${table}`)).split('\n'));
    expect(earlier).not.toEqual([]);
    expect(earlier.filter(({ value }) => !found.has(value))).toEqual([]);
    await expectRestored(cluster, data);
    await awaitStream(cluster);
  } finally {
    await witness.kill();
  }
}

const readNotes = (cluster: Cluster, at = '') =>
  askCopy(cluster, 'select group_concat(note order by id) from notes', at);

/** Restores from the stream. */
export function describeStream(get: () => Cluster, layout: Layout): void {
  const itInTurn = takeTurns(layout);

  itInTurn('is restored to the second before a table was dropped, and streams again', () => expectDropUndone(get()));

  itInTurn('dumps and streams another node when the streamed one dies, and refuses the time between', async () => {
    const { real } = get();
    const streamed = await awaitStream(get());
    const other = servers.find((host) => host !== streamed);
    await write(get(), 'before', other);
    const before = await markTime();
    await awaitStream(get());
    await powerOff(real.fleet, [streamed]);
    await until('a write', 60_000, () => write(get(), 'between', other).catch(() => undefined), 1_000);
    const between = await markTime();
    expect(await awaitStream(get())).not.toBe(streamed);
    await powerOn(real.fleet, [streamed]);
    await write(get(), 'after', other);
    expect(await attempt(real, `restore mariadb --copy ${between}`)).toMatch(
      /^refused: .*No dump or binlog.* or `--at/,
    );
    expect(await readNotes(get(), before)).toMatch(/,before$/);
    expect(await readNotes(get())).toMatch(/,before,between,after$/);
    await until(streamed, 120_000, () => readData(get(), streamed).catch(() => undefined), 1_000);
  });
}

/** The faults of the binlogs on the backup host. The platform needs an off-site copy. */
export function describeBinlog(get: () => Cluster): void {
  it('gets its binlog back from the off-site copy after a password has changed, and streams again', async () => {
    const { real } = get();
    await write(get(), 'far');
    const at = await markTime();
    await awaitStream(get());
    await succeed(real, 'backup off-site');
    const file = `${real.credentialsDirectory}/backup.env`;
    await writeFile(file, (await readFile(file, 'utf8')).replace('TransferPassword', 'NewTransferPassword'));
    await succeed(real, 'restore off-site');
    expect(await readNotes(get(), at)).toMatch(/,far$/);
    await awaitStream(get());
    await succeed(real, 'deploy backup');
  });

  it('names a table in which the replay could not find a row', async () => {
    await ask(get(), 'create table keyless (value float); insert into keyless values (48.856613)');
    await takeBackup(get());
    await ask(get(), 'delete from keyless');
    const result = await attempt(get().real, 'restore mariadb --copy');
    await ask(get(), 'drop table keyless');
    await takeBackup(get());
    expect(result).toContain('may differ in erpnext.keyless');
  });

  it('restores no less than asked when a binlog is damaged or deleted, and starts over', async () => {
    const { real } = get();
    await sh(real, STORE, 'systemctl stop keybuzz-upkeep@mariadb.timer');
    await write(get(), 'fragile');
    await askRoot(get(), 'flush local binary logs', await awaitStream(get()));
    await awaitStream(get());
    const file = await sh(real, STORE, `grep -rl fragile ${BINLOG}`);
    await sh(real, STORE, `sed -i s/fragile/fragilE/ ${file}`);
    expect(await attempt(real, 'restore mariadb')).toMatch(/^failed: .*The binlog is damaged after/);
    expect(await attempt(real, 'validate backup mariadb')).toContain('The binlog is damaged after');
    await sh(real, STORE, `rm ${file}`);
    expect(await attempt(real, 'restore mariadb')).toMatch(/^refused: .*The binlog is missing after/);
    await awaitAnswer(real, 'gaps', 'fail', 0);
    await sh(real, STORE, 'systemctl start keybuzz-upkeep@mariadb.{timer,service}');
    await awaitStream(get());
    await awaitAnswer(real, 'gaps', 'warn', 0);
  });
}

/** Forgets all but a new dump, as the retention does in time. The restore test also reads the older binlog. */
export async function expectBinlogExpires(cluster: Cluster): Promise<void> {
  const { real } = cluster;
  await askRoot(cluster, 'flush local binary logs;'.repeat(3), await awaitStream(cluster));
  await takeBackup(cluster);
  await write(cluster, 'kept');
  const expire = `restic -r ${BINLOG}/../restic --insecure-no-password forget --keep-last 1 >/dev/null
    systemctl restart keybuzz-upkeep@mariadb; find ${BINLOG} -name '*.0*' | wc -l`;
  expect(await sh(real, STORE, expire)).toBe('2');
  await awaitStream(cluster);
  const older = await sh(real, STORE, `ls ${BINLOG}/*/streaming/* | head -n 1`);
  await sh(real, STORE, `sed -i s/MariaDB/MariaDb/ ${older}`);
  expect(await attempt(real, 'validate backup mariadb')).toMatch(/pass .*replays 1 later transaction\b/);
  await sh(real, STORE, `test -e ${older}.damaged`);
  await awaitAnswer(real, 'gaps', 'pass', 0);
}
