import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { listTurns } from '../../../src/jobs/run/turns.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { command, openMovable, type Movable } from '../operator.ts';
import { deploy, findRedisPrimary, HOSTS, SERVERS } from '../redis/moves.ts';
import { shell } from '../shell.ts';
import { describeApplication } from '../witness/application.ts';
import { witnessed } from '../witness/witness.ts';
import { listOldCode, offerUpdates } from './offers.ts';
import { listMade, rollWitnessed } from './results.ts';

const NODES = Object.keys(SERVERS);

describe('a deployed Redis, node by node', () => {
  let real: Movable;

  const onNodes = (script: string) => Promise.all(NODES.map((host) => shell(real.fleet, host, script)));
  const listPids = async () => (await onNodes('pidof redis-server redis-sentinel')).join(' ').split(' ');

  beforeAll(async () => {
    real = await openMovable(HOSTS);
    expect(describeOutcome(await deploy(real))).toMatch(/^ok/);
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

  it('pauses at the first replica when the new version does not start, and then counts as degraded', async () => {
    const edit = `[ ! -f usr/bin/redis-check-rdb ] || printf '#!/bin/sh\\necho Bad build; exit 1\\n' >usr/bin/redis-check-rdb`;
    await offerUpdates(real.fleet, NODES, ['redis-server'], { suffix: '+bad', edit });
    const primary = await findRedisPrimary(real);
    const first = NODES.find((host) => host !== primary);
    const paused = await witnessed(await describeApplication(real, 'redis'), () => command(real, 'update redis'));
    expect(describeOutcome(paused)).toMatch(new RegExp(`^paused: ${first}: redis-\\w+.service did not`));
    expect(real.slack.wire()).toMatch(/Bad build.*Old versions of redis-0.*redis-server=5:8[^ ]*\+t1/);
    const versions = await onNodes('dpkg-query -W redis-server');
    expect(NODES.filter((_, at) => versions[at]?.endsWith('+bad'))).toEqual([first]);

    await real.decide('operator', paused, 'abandon');
    const again = await command(real, 'update redis');
    expect(listTurns(again).flatMap(({ host, status }) => (status === 'left-out' ? host : []))).toEqual(NODES);
  });
});
