import { expect, it } from '@jest/globals';
import { dumpRedis, hasCanary, watchedWhile } from '../../canary.ts';
import { SERVERS } from '../../redis/moves.ts';
import { takeTurns, type Layout } from '../../turns.ts';
import { attempt, awaitAnswer, readSource, sh, STORE, succeed, VOLUME } from '../backups.ts';
import { postponeTimer } from '../hourly.ts';
import { ask, awaitHealthy, takeBackup, fill, JOB, NODES, read, type Cluster } from './cluster.ts';

const REPOSITORY = `${VOLUME}/sources/redis/restic`;
const DAY = 86_400;
const AWAIT_DUMP = `timeout 90 sh -c 'until [ -s ${VOLUME}/copies/redis.backup/work/dump.rdb ]; do sleep 0.1; done'`;

/** A shell command that adds backups of these times. */
const addOld = (times: number[]) => `mkdir -p /tmp/old; touch /tmp/old/dump.rdb; cd /usr/local/lib/keybuzz-backup
python3 -c 'import snapshots, store
for at in ${JSON.stringify(times)}: snapshots.Repository(store.find_source("redis")).save("/tmp/old", {"at": at, "items": 1})'`;

const listTimes = async ({ real }: Cluster) => (await readSource(real, 'redis')).windows.map(([at]) => at);

const readRunIds = ({ real }: Cluster) =>
  Promise.all(Object.values(SERVERS).map((address) => ask(real, 'info server | grep run_id', address)));

/** Sets backups up, and fills Redis. */
export function describeBackups(get: () => Cluster, layout: Layout): void {
  const itInTurn = takeTurns(layout);

  it('is backed up without showing a credential, and names the ACL users that a backup lacks', async () => {
    const { real } = get();
    await postponeTimer(real, 'redis');
    expect(await watchedWhile(real.fleet, [STORE], () => succeed(real, 'deploy backup'))).toEqual([]);
    await fill(real);
    await ask(real, 'acl setuser shop');
    await takeBackup(real);
    expect(await attempt(real, 'validate backup')).toMatch(/pass redis: .* 2,003 keys .*Not backed up: 1 ACL user$/);
    await awaitAnswer(real, 'fresh', 'pass', 0);
    expect(hasCanary(real.slack.wire() + real.logs() + dumpRedis(real.redis.port), [])).toBe(false);
  });

  itInTurn('keeps a copy that a client can read', async () => {
    const { real } = get();
    const open = (await succeed(real, 'restore redis --copy')).steps[0]?.hosts[0]?.facts['open-copy'];
    expect(await sh(real, STORE, `${open} -n 9 hget user name; ${open} fcall answer 0`)).toBe('Zoë\n42');
  });

  itInTurn('stores nothing of a dump that is cut off halfway', async () => {
    const { real } = get();
    const [before, replica] = [await listTimes(get()), SERVERS['redis-03']];
    await ask(real, 'config set rdb-key-save-delay 20000', replica);
    const backup = attempt(real, 'backup redis');
    await sh(real, STORE, AWAIT_DUMP);
    await ask(real, 'client kill type replica', replica);
    await ask(real, 'config set rdb-key-save-delay 0', replica);
    expect(await backup).toContain(`fail redis: Could not read Redis at ${replica}: “the dump was cut off”`);
    expect(await listTimes(get())).toEqual(before);
    await awaitAnswer(real, 'fresh', 'warn', 0);
  });

  itInTurn('does not count a backup that began before it was asked for', async () => {
    const { real } = get();
    const [before, replica] = [await listTimes(get()), SERVERS['redis-03']];
    await ask(real, 'config set rdb-key-save-delay 10000', replica);
    await sh(real, STORE, `systemctl start --no-block ${JOB}; ${AWAIT_DUMP}`);
    await ask(real, 'config set rdb-key-save-delay 0', replica);
    await succeed(real, 'backup redis');
    expect(await listTimes(get())).toHaveLength(before.length + 2);
  });

  itInTurn('passes over a replica that has lost its primary', async () => {
    const { real } = get();
    const replica = SERVERS['redis-03'];
    await ask(real, 'config set masteruser nobody', replica);
    await ask(real, 'client kill type master', replica);
    await ask(real, 'set newest yes');
    // The other way in which Redis sends a dump.
    await ask(real, 'config set repl-diskless-sync no', SERVERS['redis-02']);
    await takeBackup(real);
    expect(await ask(real, 'exists newest', replica)).toBe('0');
    await ask(real, 'config set masteruser ""', replica);
    expect(await attempt(real, 'validate backup')).toContain('2,004 keys');
    await awaitHealthy(real);
  });
}

/** The faults of the stored backups. */
export function describeRepository(get: () => Cluster, layout: Layout): void {
  const itInTurn = takeTurns(layout);

  itInTurn('finds a flipped byte, does not restore it, and starts over in a new repository', async () => {
    const { real } = get();
    const before = await readRunIds(get());
    const flip = 'import sys; f = open(sys.argv[1], "r+b"); b = f.read()[9000]; f.seek(9000); f.write(bytes([b ^ 1]))';
    await sh(real, STORE, `python3 -c '${flip}' $(find ${REPOSITORY}/data -type f -size +20k | xargs ls -t | head -1)`);
    expect(await attempt(real, 'validate backup')).toContain('fail redis: ');
    await awaitAnswer(real, 'tested', 'fail', 0);
    expect(await attempt(real, 'restore redis')).toMatch(/^failed/);
    expect(await readRunIds(get())).toEqual(before);
    await sh(real, STORE, `mv ${REPOSITORY} ${REPOSITORY}.damaged`);
    await takeBackup(real);
    await succeed(real, 'validate backup');
  });

  itInTurn(
    'keeps the good backup after FLUSHALL and restores it to a stopped cluster; only then do old ones expire',
    async () => {
      const { real, stop } = get();
      const before = await read(real);
      await ask(real, 'flushall');
      await ask(real, 'set session new');
      await sh(real, STORE, `systemctl start ${JOB}`);
      const midnight = Math.floor(Date.now() / 1000 / DAY) * DAY;
      const old = [midnight - 20 * DAY, midnight - 5 * DAY, midnight - 5 * DAY + 3600];
      await sh(real, STORE, `${addOld(old)}\nsystemctl start ${JOB}`);
      expect(await listTimes(get())).toEqual(expect.arrayContaining(old));
      await awaitAnswer(real, 'size', 'fail', 0);
      const refusal = await attempt(real, 'restore redis');
      expect(refusal).toMatch(/^refused: .*newest backup of redis is empty/);
      await Promise.all(NODES.map((host) => sh(real, host, stop)));
      await succeed(real, `restore redis ${/`(--at \S+)`/.exec(refusal)?.[1]}`);
      expect(await read(real)).toBe(before);
      await takeBackup(real);
      expect((await listTimes(get())).filter((at) => old.includes(at))).toEqual(old.slice(2));
    },
  );

  it('has its keys after a power cut of all nodes, and nothing to deploy', async () => {
    const { real } = get();
    const before = await read(real);
    expect(await attempt(real, 'deploy backup')).toBe('ok: Nothing to change.');
    await Promise.all(NODES.map((host) => real.fleet.kill(host)));
    await Promise.all(NODES.map((host) => real.fleet.boot(host)));
    await awaitHealthy(real);
    expect(await read(real)).toBe(before);
  });
}
