import { expect, it } from '@jest/globals';
import { hasTouched } from '../../../src/jobs/run/next-action.ts';
import { describeOutcome, hasStopped } from '../../helpers/slack/runs.ts';
import { dumpRedis, hasCanary, watchedWhile } from '../canary.ts';
import type { LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { command, runStatus } from '../operator.ts';
import { SERVERS } from '../postgresql/cluster.ts';
import { takeTurns, type Layout } from '../turns.ts';
import { attempt, awaitAnswer, listKept, markTime, readSource, sh, STORE, succeed } from './backups.ts';
import { cancelRestore, killWorkerAt, restoreDespite, startRestore, type Faults } from './crashes.ts';
import { ask, expectDropUndone } from './point-in-time.ts';

export const NODES = Object.keys(SERVERS);
const [FIRST, SECOND] = ['db-master-01', 'db-slave-01'];

/** A cluster, deployed or adopted, beside an empty backup host. */
export interface Cluster {
  real: LiveDeployment;
  /** Runs SQL as the superuser of a node. */
  admin: (host: string, sql: string) => Promise<string>;
  /** Gives all nodes empty disks, and installs an empty cluster again. */
  rebuild: () => Promise<void>;
}

async function listPrimaries({ admin }: Cluster): Promise<string[]> {
  const answers = await Promise.all(NODES.map((host) => admin(host, 'select pg_is_in_recovery()').catch(() => '')));
  return NODES.filter((_, index) => answers[index] === 'f');
}

/** Waits until the cluster could fail over, and returns its primary. */
export async function awaitHealthy(cluster: Cluster): Promise<string> {
  const needed = ['one-primary', 'replicas', 'members-agree', 'candidates', 'write-entry'];
  const look = async () => {
    const results = await runStatus(cluster.real, 'postgresql');
    return results.every(({ check, answer }) => answer === 'pass' || !needed.includes(check)) || undefined;
  };
  await until('a healthy cluster', 300_000, look, 2_000);
  return String(await listPrimaries(cluster));
}

/** Sets backups up, and tests the faults of the stream. */
export function describeStream(get: () => Cluster, layout: Layout): void {
  const itInTurn = takeTurns(layout);

  it('is backed up without a restart, shows no credential meanwhile, and has nothing to do a second time', async () => {
    const { real, admin } = get();
    const readStarts = () => Promise.all(NODES.map((host) => admin(host, 'select pg_postmaster_start_time()')));
    const before = await readStarts();
    await ask(real, "create table notes as select 'first' as note, '[1,2]'::vector as place");
    expect(await watchedWhile(real.fleet, [FIRST, STORE], () => succeed(real, 'deploy backup'))).toEqual([]);
    expect(await attempt(real, 'status backup')).toBe('ok: 8 pass, 2 warn');
    expect(hasCanary(real.slack.wire() + real.logs() + dumpRedis(real.redis.port), [])).toBe(false);
    expect(await readStarts()).toEqual(before);
    expect(await attempt(real, 'deploy backup')).toBe('ok: Nothing to change.');
  });

  itInTurn('brings back every earlier row after a failover, a drill and DROP TABLE in one WAL segment', async () => {
    const { real } = get();
    const readSegment = () => ask(real, 'select right(pg_walfile_name(pg_current_wal_lsn()), 16)');
    await expectDropUndone(real, async () => {
      const before = await readSegment();
      for (const verb of ['failover', 'drill']) expect(await attempt(real, `${verb} postgresql`)).toMatch(/^ok/);
      expect(await readSegment()).toEqual(before);
      expect(await sh(real, STORE, 'systemctl show -p NRestarts keybuzz-stream@postgresql')).toBe('NRestarts=0');
    });
    await succeed(real, 'validate backup');
    expect(await attempt(real, 'status backup')).toBe('ok: 8 pass, 2 warn');
  });

  itInTurn(
    'follows the new primary within 2 min of a cut cable, and refuses to restore while that node is away',
    async () => {
      const { real } = get();
      const primary = await awaitHealthy(get());
      await real.fleet.linkDown(primary);
      const cut = Date.now() / 1000;
      try {
        const follows = async () =>
          ((await readSource(real, 'postgresql')).windows.at(-1)?.[1] ?? 0) > cut + 5 || undefined;
        await until('the stream', 120_000, follows, 3_000);
        const refused = await command(real, 'restore postgresql');
        expect(describeOutcome(refused)).toMatch(new RegExp(`^refused: ${primary} is unreachable.*second primary`));
        expect(hasTouched(refused)).toBe(false);
      } finally {
        await real.fleet.linkUp(primary);
      }
      await awaitHealthy(get());
      await awaitAnswer(real, 'gaps', 'pass', 0);
      await succeed(real, 'validate backup');
    },
  );
}

export function describeLostSlot(get: () => Cluster, layout: Layout): void {
  const itInTurn = takeTurns(layout);

  itInTurn(
    'alerts before the slot is lost, keeps the primary alive, starts again by itself, and shows the gap',
    async () => {
      const { real, admin } = get();
      const primary = await awaitHealthy(get());
      const onAll = async (...statements: string[]) => {
        for (const sql of statements) await Promise.all(NODES.map((host) => admin(host, sql)));
      };
      const writeSegments = async (count: number) => {
        for (let done = 0; done < count; done += 1)
          await admin(primary, 'select pg_current_xact_id(), pg_switch_wal()');
      };
      await onAll("alter system set max_slot_wal_keep_size = '160MB'", 'select pg_reload_conf()');
      await sh(real, STORE, 'systemctl stop keybuzz-stream@postgresql');
      await writeSegments(9);
      await awaitAnswer(real, 'slot', 'fail', 0);
      await awaitAnswer(real, 'jobs', 'fail', 0);

      await real.fleet.stop(STORE);
      await markTime();
      const inGap = await markTime();
      const isLost = async () => {
        await writeSegments(2);
        await onAll('checkpoint');
        const status = await admin(
          primary,
          "select wal_status from pg_replication_slots where slot_name = 'keybuzz_backup'",
        );
        return status === 'lost' || undefined;
      };
      await until('a lost slot', 120_000, isLost, 3_000);
      await ask(real, "insert into notes values ('in the gap')");
      await onAll('alter system reset max_slot_wal_keep_size', 'select pg_reload_conf()');
      await real.fleet.boot(STORE);

      const hasGap = async () => (await readSource(real, 'postgresql')).problem.includes('older WAL') || undefined;
      await until('a new backup', 240_000, hasGap, 3_000);
      expect(await attempt(real, `restore postgresql ${inGap}`)).toMatch(/^refused: .*No backup covers.*nearest times/);
      await succeed(real, 'validate backup');
    },
  );
}

/** Restores to before a write, with a fault at each of these steps. The old data must be intact, and there are never two primaries. */
async function expectRestoreSurvives(cluster: Cluster, faults: Faults): Promise<void> {
  const { real } = cluster;
  await awaitHealthy(cluster);
  await succeed(real, 'backup postgresql');
  const [before, at] = [await ask(real, 'table notes'), await markTime()];
  await ask(real, "insert into notes values ('too late')");
  const [file] = await ask(real, "select pg_relation_filepath('notes')");
  let most = 0;
  const done = await restoreDespite(real, `postgresql ${at}`, faults, async () => {
    most = Math.max(most, (await listPrimaries(cluster)).length);
  });
  expect(listKept(done)).toHaveLength(3);
  for (const { host, path } of listKept(done)) await sh(real, host, `cd ${path}; ls global/pg_control ${String(file)}`);
  await awaitHealthy(cluster);
  expect([most, await ask(real, 'table notes')]).toEqual([1, before]);
}

/** The faults of a restore. */
export function describeRestore(get: () => Cluster, layout: Layout): void {
  const itInTurn = takeTurns(layout);

  const crash = (host: string) => async () => {
    await get().real.fleet.kill(host);
    await get().real.fleet.boot(host);
  };

  itInTurn('finishes a restore although the worker dies at each step', async () => {
    const { real } = get();
    const steps = ['copy', 'fetch', 'clean', 'stop', 'start', 'join', 'replicas', 'backup'];
    await expectRestoreSurvives(get(), killWorkerAt(real, steps));
  });

  itInTurn('finishes a restore although a host dies at each step that changes the cluster', async () => {
    const crashAtWork = (host: string, sign: string) => async () => {
      await sh(get().real, host, `timeout 120 sh -c 'until ${sign}; do sleep 0.01; done'`);
      await crash(host)();
    };
    await expectRestoreSurvives(get(), {
      stop: crashAtWork(SECOND, 'ls /opt/keybuzz/*/data/keybuzz-restore*'),
      start: crashAtWork(FIRST, 'ls /opt/keybuzz/*/data/.restore'),
      join: crash(FIRST),
      replicas: crash(SECOND),
      backup: crash(STORE),
    });
  });

  itInTurn('leaves the cluster alone when the backup host dies while it makes the copy', async () => {
    const { real, admin } = get();
    const before = await admin(FIRST, 'select pg_postmaster_start_time()');
    await succeed(real, 'backup postgresql');
    const run = await startRestore(real, 'postgresql');
    await sh(real, STORE, "timeout 120 sh -c 'until ls /opt/keybuzz/backup/copies/*.restore; do sleep 0.05; done'");
    await crash(STORE)();
    expect(describeOutcome(await real.when(run, hasStopped))).toMatch(/^failed/);
    expect(await admin(FIRST, 'select pg_postmaster_start_time()')).toBe(before);
  });

  itInTurn('still names the old data when a second restore follows one that was cancelled', async () => {
    const { real } = get();
    await succeed(real, 'backup postgresql');
    const kept = listKept(await cancelRestore(real, 'postgresql', 'stop'));
    expect(listKept(await succeed(real, 'restore postgresql'))).toEqual(kept);
    await awaitHealthy(get());
  });

  itInTurn('offers to repair the replicas when a restore is cancelled halfway', async () => {
    const { real } = get();
    await succeed(real, 'backup postgresql');
    await cancelRestore(real, 'postgresql', 'start');
    for (const target of NODES.slice(1)) {
      expect((await runStatus(real, 'postgresql'))[0]).toMatchObject({ answer: 'fail', repair: { target } });
      await succeed(real, `repair postgresql ${target}`);
    }
    await awaitHealthy(get());
  });

  itInTurn('has the last commit when all nodes lose their disks just after it', async () => {
    const { real, rebuild } = get();
    await succeed(real, 'backup postgresql');
    await ask(real, "insert into notes values ('last')");
    await Promise.all(NODES.map((host) => real.fleet.kill(host)));
    await rebuild();
    await succeed(real, 'restore postgresql');
    expect(await ask(real, 'table notes')).toContain('last');
    await succeed(real, 'backup postgresql');
    await succeed(real, 'validate backup');
  });
}
