import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { DEBIAN } from '../host/settings.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import { listTurns } from '../../../src/jobs/run/turns.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { approved, command } from '../operator.ts';
import { findRedisPrimary, HOSTS, SERVERS } from '../redis/moves.ts';
import { shell } from '../shell.ts';
import { describeApplication } from '../witness/application.ts';
import { witnessed } from '../witness/witness.ts';
import { listOldCode, offerUpdates } from './offers.ts';
import { listMade, rollWitnessed } from './results.ts';

const NODES = Object.keys(SERVERS);

describe('a deployed Redis, node by node', () => {
  let real: LiveDeployment;

  const onNodes = (script: string) => Promise.all(NODES.map((host) => shell(real.fleet, host, script)));
  const listPids = async () => (await onNodes('pidof redis-server redis-sentinel')).join(' ').split(' ');

  beforeAll(async () => {
    real = await openLiveDeployment({ deployed: ['redis'], environment: { KEYBUZZ_LEASE_MS: '2000' } });
  });

  afterAll(async () => {
    await real.close();
  });

  it('is restarted with one failover', async () => {
    const before = await listPids();
    const run = await rollWitnessed(real, 'redis', 'restart redis');
    expect((await listPids()).filter((pid) => before.includes(pid))).toEqual([]);
    expect(listMade(run).filter((change) => change.startsWith('primary'))).toHaveLength(1);
  });

  it('is updated without a reboot, and so are its proxies', async () => {
    await offerUpdates(real.fleet, HOSTS, ['redis-server', 'haproxy']);
    const run = await rollWitnessed(real, 'redis', 'update redis');
    expect(listMade(run).filter((change) => /^(primary|host)/.test(change))).toHaveLength(1);
    for (const host of HOSTS) expect(await listOldCode(real.fleet, host)).toEqual([]);
    expect(describeOutcome(await command(real, 'update redis'))).toBe('ok: Nothing to change.');
  });

  it('reboots its primary once although the worker is killed at each step', async () => {
    const host = await findRedisPrimary(real);
    await offerUpdates(real.fleet, [host], [DEBIAN.openssl]);
    await shell(real.fleet, host, 'touch /run/reboot-required');
    const countStarted = ({ steps }: RunState) => steps.filter(({ startedAt }) => startedAt !== undefined).length;
    const run = await witnessed(await describeApplication(real, 'redis'), async () => {
      let state = await approved(real, `update ${host}`);
      for (let started = 0; (state.ending ?? state.pause) === undefined; started = countStarted(state)) {
        state = await real.when(state, (now) => countStarted(now) > started || (now.ending ?? now.pause) !== undefined);
        await real.worker.end('SIGKILL');
        real.worker = await real.start('worker');
      }
      return state;
    });
    expect(listTurns(run).map(({ status, problem }) => problem?.reason ?? status)).toEqual(['done']);
    expect(await shell(real.fleet, host, 'journalctl -q --list-boots | wc -l')).toBe('2');
    expect(describeOutcome(await command(real, `update ${host}`))).toBe('ok: Nothing to change.');
  });

  it('pauses at the first replica when the new version does not start, and then counts as degraded', async () => {
    const edit = `[ ! -f usr/bin/redis-check-rdb ] || cp /usr/bin/false usr/bin/redis-check-rdb`;
    await offerUpdates(real.fleet, NODES, ['redis-server'], { suffix: '+bad', edit });
    const primary = await findRedisPrimary(real);
    const first = NODES.find((host) => host !== primary);
    const paused = await witnessed(await describeApplication(real, 'redis'), () => command(real, 'update redis'));
    expect(describeOutcome(paused)).toMatch(new RegExp(`^paused: ${first}: redis-\\w+.service did not`));
    expect(real.slack.wire()).toMatch(/Main process exited.*Old versions of redis-0.*redis-server=5:8[^ ]*\+t1/);
    const versions = await onNodes('dpkg-query -W redis-server');
    expect(NODES.filter((_, at) => versions[at]?.endsWith('+bad'))).toEqual([first]);

    await real.decide('operator', paused, 'abandon');
    const again = await command(real, 'update redis');
    const leftOut = listTurns(again).flatMap(({ host, status }) => (status === 'left-out' ? host : []));
    expect([again.ending?.ending, leftOut]).toEqual(['refused', NODES.filter((host) => host !== first)]);
  });
});
