import { expect } from '@jest/globals';
import { hasTouched } from '../../../../src/jobs/run/next-action.ts';
import { describeOutcome } from '../../../helpers/slack/runs.ts';
import type { LiveDeployment } from '../../deployment.ts';
import { until } from '../../host/process.ts';
import { command, runStatus } from '../../operator.ts';
import { SERVERS } from '../../redis/moves.ts';
import { takeTurns, type Layout } from '../../turns.ts';
import { attempt, listKept, sh, STORE, succeed } from '../backups.ts';
import { cancelRestore, killWorkerAt, restoreDespite, type Faults } from '../crashes.ts';
import { ask, awaitHealthy, takeBackup, client, NODES, read, type Cluster } from './cluster.ts';

const ADDRESSES = Object.values(SERVERS);

/** Prints the role of each node, and how many of the keys that were always there an application finds. */
const LOOK = [
  ...ADDRESSES.map((address) => `${client(address)} -t 1 role | grep -x master &`),
  `${client()} exists key:{1..2000} | sed 's/^/found /' & wait`,
].join('\n');

/** Restores to before a write, with a fault at each of these steps. Nobody may see two primaries, or a part of the keys. */
async function expectRestoreSurvives(real: LiveDeployment, faults: Faults): Promise<void> {
  const [before, at] = [await read(real), await takeBackup(real)];
  await ask(real, 'set late too-late');
  const seen = { primaries: 0, keys: new Set<string>() };
  const done = await restoreDespite(real, `redis ${at}`, faults, async () => {
    const text = await sh(real, STORE, LOOK);
    seen.primaries = Math.max(seen.primaries, text.match(/^master$/gm)?.length ?? 0);
    for (const found of text.match(/^found \d+$/gm) ?? []) seen.keys.add(found);
  });
  expect(listKept(done)).toHaveLength(3);
  for (const { host, path } of listKept(done)) await sh(real, host, `grep -r too-late ${path}/appendonlydir`);
  expect([seen.primaries, ...seen.keys]).toEqual([1, 'found 2000']);
  for (const address of [undefined, ...ADDRESSES]) expect(await read(real, address)).toBe(before);
}

/** A worker or host dies during a restore. */
export function describeCrashes(get: () => Cluster, layout: Layout): void {
  const itInTurn = takeTurns(layout);

  itInTurn('finishes a restore after a failover, although the worker dies at each step', async () => {
    const { real } = get();
    const isSettled = async () =>
      (await runStatus(real, 'redis')).every(
        ({ check, answer }) => answer === 'pass' || !/settled|sentinel|primary|links/.test(check),
      ) || undefined;
    await until('a settled cluster', 120_000, isSettled, 2_000);
    expect(await attempt(real, 'failover redis')).toMatch(/^ok/);
    const steps = ['copy', 'fetch', 'last', 'stop', 'start', 'join', 'sentinels'];
    await expectRestoreSurvives(real, killWorkerAt(real, steps));
  });

  itInTurn('finishes a restore although a host dies at each step that changes the cluster', async () => {
    const { real } = get();
    const crash = (host: string, sign: string) => async () => {
      await sh(real, host, `cd /var/lib/keybuzz; timeout 120 sh -c 'until [ ${sign} ]; do sleep 0.01; done'`);
      await real.fleet.kill(host);
      await real.fleet.boot(host);
    };
    await expectRestoreSurvives(real, {
      stop: crash('redis-02', '-e redis.hold.redis'),
      start: crash('redis-01', '! -e redis.hold.redis'),
      join: crash('redis-03', '! -e redis.hold.redis'),
      sentinels: crash('redis-02', '-e redis.restore.json'),
    });
  });
}

/** A restore of a cluster that is unhealthy. */
export function describeOutages(get: () => Cluster, layout: Layout): void {
  const itInTurn = takeTurns(layout);

  itInTurn('refuses to restore while a node is unreachable, or has no room', async () => {
    const { real } = get();
    const expectRefusal = async (reason: RegExp) => {
      const run = await command(real, 'restore redis');
      expect([describeOutcome(run), hasTouched(run)]).toEqual([expect.stringMatching(reason), false]);
    };
    await takeBackup(real);
    await real.fleet.linkDown('redis-03');
    await expectRefusal(/^refused: redis-03 is unreachable.*second primary/).finally(() =>
      real.fleet.linkUp('redis-03'),
    );
    const df = '/usr/local/bin/df';
    await sh(real, 'redis-02', `echo 'echo; echo disk 9000000 8990000 10000 99% /' | install /dev/stdin ${df}`);
    await expectRefusal(/^refused: redis-02: Not enough disk space/).finally(() => sh(real, 'redis-02', `rm ${df}`));
    await awaitHealthy(real);
  });

  itInTurn(
    'names the way out of a restore that is cancelled halfway, and then does not offer the damaged data',
    async () => {
      const { real } = get();
      const [before, at] = [await read(real), await takeBackup(real)];
      await ask(real, 'set late too-late');
      await cancelRestore(real, `redis ${at}`, 'stop');
      await real.fleet.kill('redis-02');
      await real.fleet.boot('redis-02');
      expect((await runStatus(real, 'redis'))[0]?.text).toContain('A restore is unfinished');
      expect(await sh(real, 'redis-02', 'ss -Hltn')).not.toContain('6379');
      expect(await attempt(real, 'restore redis')).toMatch(/^refused: .*was about to replace/);
      expect(await attempt(real, `restore redis ${at}`)).toMatch(/^ok.*is only on its hosts/s);
      expect(await read(real)).toBe(before);
    },
  );

  itInTurn('brings the keys back after all nodes have lost their disks', async () => {
    const { real, rebuild } = get();
    const before = await read(real);
    await takeBackup(real);
    await Promise.all(NODES.map((host) => real.fleet.reset(host)));
    await rebuild();
    await succeed(real, 'restore redis');
    expect(await read(real)).toBe(before);
    await takeBackup(real);
    await succeed(real, 'validate backup');
  });
}
