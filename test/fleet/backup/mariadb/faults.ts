import { readFile } from 'node:fs/promises';
import { expect, it } from '@jest/globals';
import { projectFile } from '../../../../src/core/project-file.ts';
import { hasTouched } from '../../../../src/jobs/run/next-action.ts';
import { describeOutcome } from '../../../helpers/slack/runs.ts';
import { dumpRedis, hasCanary, watchedWhile } from '../../canary.ts';
import { until } from '../../host/process.ts';
import { CANARIES, servers } from '../../mariadb/cluster.ts';
import { command } from '../../operator.ts';
import { powerOff, powerOn } from '../../power.ts';
import { takeTurns, type Layout } from '../../turns.ts';
import { attempt, awaitAnswer, describeRun, listKept, readSource, sh, STORE, succeed } from '../backups.ts';
import { killWorkerAt, restoreDespite, type Faults } from '../crashes.ts';
import { postponeTimer } from '../hourly.ts';
import { awaitStream } from './binlog.ts';
import {
  ask,
  askCopy,
  askRoot,
  DATA,
  expectRestored,
  readData,
  replaceProgram,
  takeBackup,
  type Cluster,
} from './cluster.ts';

const CLUSTER_ID =
  "select variable_value from information_schema.global_status where variable_name = 'wsrep_cluster_state_uuid'";

/** An `mv` that hangs once, when it has moved all but InnoDB's log. */
const HALF_MOVE = `[[ $1 == -t && $* == *"$FROM"/ibdata1* ]] || exec /usr/bin/mv "$@"
for entry in "\${@:4}"; do [[ $entry == */ib_logfile0 ]] || /usr/bin/mv -t "$2" "$entry"; done
rm "$0"; touch /run/half-moved; exec sleep infinity`;

/** Sets backups up. */
export function describeSetup(get: () => Cluster): void {
  it('is backed up without showing a credential, and names what a dump misses', async () => {
    const { real, app } = get();
    await askRoot(get(), await readFile(projectFile('test/fleet/backup/mariadb/odd-data.sql'), 'utf8'));
    await askRoot(
      get(),
      `use ${app.database}; create table notes (id serial, note text); insert notes values (1, 'first')`,
    );
    await postponeTimer(real, 'mariadb');
    const deploy = async () => {
      expect(describeRun(await succeed(real, 'deploy backup'))).toMatch(
        /Not backed up: .*odd.search.*odd.stale\).*odd.weights.*odd.nightly/,
      );
    };
    expect(await watchedWhile(real.fleet, ['maria-01', STORE], deploy)).toEqual([]);
    await awaitAnswer(real, 'tested', 'pass', 0);
  });

  it('keeps a copy to fetch a lost table from', async () => {
    expect(await askCopy(get(), 'select note from notes')).toBe('first');
  });
}

/** The faults of a dump and its copy. */
export function describeBackups(get: () => Cluster, layout: Layout): void {
  const itInTurn = takeTurns(layout);

  itInTurn('makes no backup of a dump that is killed halfway, or would lack the triggers', async () => {
    const { real } = get();
    await sh(real, STORE, 'systemctl stop keybuzz-backup@mariadb.{timer,service}');
    const { newest } = await readSource(real, 'mariadb');
    const undo = await replaceProgram(
      get(),
      STORE,
      'mariadb-dump',
      '/usr/bin/mariadb-dump "$@" | head -n 2500; kill -9 $$',
    );
    expect(await attempt(real, 'backup mariadb').finally(undo)).toContain('fail mariadb: mariadb-dump failed');
    await awaitAnswer(real, 'fresh', 'warn', 0);
    await askRoot(get(), "revoke trigger on *.* from keybuzz_backup@'10.0.0.153'");
    expect(await attempt(real, 'backup mariadb')).toContain('lacks the privilege TRIGGER');
    expect((await readSource(real, 'mariadb')).newest).toEqual(newest);
    await succeed(real, 'deploy backup');
  });

  itInTurn('leaves the cluster alone when a row differs in the copy, or a node has no room', async () => {
    const { real } = get();
    const before = await askRoot(get(), CLUSTER_ID);
    const undo = await replaceProgram(get(), STORE, 'mariadb', 'sed s/honey/money/ | /usr/bin/mariadb "$@"');
    expect(await attempt(real, 'restore mariadb').finally(undo)).toMatch(
      /^failed.*differs from the backup in odd.kinds/s,
    );
    // The restore needs room for a new cache of the same size. The running server keeps its own file open.
    await sh(real, 'maria-03', `truncate -s 100T /run/huge; mount --bind /run/huge ${DATA}/galera.cache`);
    const free = () => sh(real, 'maria-03', `umount ${DATA}/galera.cache; rm /run/huge`);
    expect(await attempt(real, 'restore mariadb').finally(free)).toMatch(/^refused.*Not enough disk space/);
    expect(await askRoot(get(), CLUSTER_ID)).toBe(before);
  });

  itInTurn('dumps another node while one is unreachable, but refuses to restore', async () => {
    const { real } = get();
    await real.fleet.linkDown('maria-01');
    try {
      const refused = await command(real, 'restore mariadb');
      expect(describeOutcome(refused)).toMatch(/^refused: maria-01 is unreachable.*second cluster/);
      expect(hasTouched(refused)).toBe(false);
      await succeed(real, 'backup mariadb');
    } finally {
      await real.fleet.linkUp('maria-01');
    }
    await until('maria-01', 120_000, () => readData(get()).catch(() => undefined), 1_000);
  });
}

/** Objects that MariaDB has, but can't load as they are. */
export function describeFlaws(get: () => Cluster): void {
  it('names what the copy has changed or left out, and keeps the rest of a dump that does not load', async () => {
    const { real } = get();
    const flaws = `create database flawed; use flawed; set time_zone = '+01:00';
      create table days (at timestamp primary key, day date as (date(at)) stored); insert days (at) values ('2026-01-02');
      create table renamed (a int); create trigger stale before delete on renamed for each row set @a = old.a;
      alter table renamed rename column a to b;
      create table exact (a int, s bigint unsigned as row start, e bigint unsigned as row end, period for system_time (s, e))
        with system versioning`;
    // The other nodes compute `day` again in their own time zone, so write on the node that is dumped.
    await askRoot(get(), flaws, await awaitStream(get()));
    await takeBackup(get());
    expect(await attempt(real, 'validate backup mariadb')).toMatch(/warn .*flawed.days, flawed.renamed.*history of/);
    await askRoot(
      get(),
      'create table flawed.twins (f float primary key); insert flawed.twins values (1234567), (1234568)',
    );
    const at = await takeBackup(get());
    expect(await attempt(real, `restore mariadb ${at}`)).toMatch(/^failed.*The copy can't load the dump/);
    expect(await attempt(real, 'restore mariadb --copy')).toMatch(/pass .*may differ in .*flawed.twins/);
    // Later tests restore the newest backup, so it must load again.
    await askRoot(get(), 'drop database flawed', await awaitStream(get()));
    await takeBackup(get());
  });
}

/** Restores to before a write, with a fault at each of these steps. Clients see the old cluster, then only the whole new one. */
async function expectRestoreSurvives(cluster: Cluster, faults: Faults): Promise<void> {
  const { real, app } = cluster;
  const [data, at] = [await readData(cluster), await takeBackup(cluster)];
  const look = `set wsrep_sync_wait = 1; select count(*), (${CLUSTER_ID}) from notes`;
  await ask(cluster, "insert into notes (note) values ('too late')");
  const seen = [await ask(cluster, look)];
  const done = await restoreDespite(real, `mariadb ${at}`, faults, async () => {
    for (const host of servers) {
      const reply = await ask(cluster, look, host).catch(
        (error: unknown) => /ERROR (1045|1049|1146|1932)/.exec(String(error))?.[0],
      );
      if (reply !== undefined && reply !== seen.at(-1)) seen.push(reply);
    }
  });
  expect(listKept(done)).toHaveLength(3);
  const hasOldData = `ls ibdata1 ib_logfile0 grastate.dat; grep -q 'too late' ${app.database}/notes.ibd`;
  for (const { host, path } of listKept(done)) await sh(real, host, `cd ${path}; ${hasOldData}`);
  expect(seen.slice(1)).toEqual([await ask(cluster, look)]);
  await expectRestored(cluster, data);
}

/** The faults of a restore. */
export function describeRestore(get: () => Cluster, layout: Layout): void {
  const itInTurn = takeTurns(layout);

  itInTurn('finishes a restore although the worker dies at each step', async () => {
    const { real } = get();
    const steps = ['copy', 'fetch', 'open', 'last', 'stop', 'start', 'join'];
    await expectRestoreSurvives(get(), killWorkerAt(real, steps));
  });

  itInTurn('finishes a restore although hosts die while their data is moved or copied', async () => {
    const { real } = get();
    const crash = (host: string, sign: string) => async () => {
      await sh(real, host, `timeout 180 sh -c 'until ${sign}; do sleep 0.1; done'`);
      await powerOff(real.fleet, [host]);
      await powerOn(real.fleet, [host]);
    };
    await replaceProgram(get(), 'maria-02', 'mv', `FROM=${DATA}\n${HALF_MOVE}`);
    await replaceProgram(get(), 'maria-01', 'mv', `FROM=${DATA}.restore\n${HALF_MOVE}`);
    await expectRestoreSurvives(get(), {
      stop: crash('maria-02', 'test -e /run/half-moved'),
      start: crash('maria-01', 'test -e /run/half-moved'),
      join: crash('maria-02', 'ss -Hltn sport = :4444 | grep -q .'),
    });
  });

  itInTurn('restores nodes that cannot start, to a time when applications had another password', async () => {
    const { real, app } = get();
    const setPassword = (password: string) =>
      askRoot(get(), `alter user ${app.user}@'${app.from}' identified by '${password}'`);
    await setPassword('old');
    const [data, at] = [await readData(get()), await takeBackup(get())];
    await setPassword(CANARIES.APP_PASSWORD);
    for (const host of servers) await sh(real, host, `rm ${DATA}/ibdata1`);
    await powerOff(real.fleet, servers);
    await powerOn(real.fleet, servers);
    await expect(ask(get(), 'select * from notes', 'maria-02')).rejects.toThrow('ERROR');
    await succeed(real, `restore mariadb ${at}`);
    await expectRestored(get(), data);
  });
}

/** The cluster needs a binlog. Afterwards, its hosts don't survive a reboot. */
export function describeLoss(get: () => Cluster, layout: Layout): void {
  const itInTurn = takeTurns(layout);

  itInTurn(
    'restores the last commit onto new volumes after all disks were lost, and leaves nothing to deploy',
    async () => {
      const { real, install, getsNewImages = false } = get();
      await takeBackup(get());
      await ask(get(), "insert into notes (note) values ('the last commit')", 'maria-03');
      const data = await readData(get());
      const mount = `mkdir -p /srv/volume ${DATA}; mount --bind /srv/volume ${DATA}`;
      await Promise.all(servers.map((host) => real.fleet.reset(host).then(() => sh(real, host, mount))));
      await install();
      for (const host of servers) await sh(real, host, `mkdir -m 0700 ${DATA}/lost+found`);
      await succeed(real, 'restore mariadb');
      await expectRestored(get(), data);
      await takeBackup(get());
      await succeed(real, 'validate backup');
      if (getsNewImages) {
        const { preview } = await succeed(real, 'deploy backup');
        expect(preview?.changes.map(({ kind }) => kind)).toEqual(servers.map(() => 'software'));
      }
      expect(await attempt(real, 'deploy backup')).toBe('ok: Nothing to change.');
      expect(hasCanary(real.slack.wire() + real.logs() + dumpRedis(real.redis.port), [])).toBe(false);
    },
  );
}
