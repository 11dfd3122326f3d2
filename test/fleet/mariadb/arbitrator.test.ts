import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { command, runFailover } from '../operator.ts';
import { START_GARBD } from './arbitrator.ts';
import { onHost } from './by-hand.ts';
import { HEALTHY, PROBE_HOST, readStatus, untilHealthy } from './cluster.ts';

describe('mariadb with an arbitrator that has index 0, on real hosts', () => {
  let real: LiveDeployment;

  beforeAll(async () => {
    real = await openLiveDeployment({ deployed: ['mariadb'], platform: 'mariadb: { otherNodes: [10.0.0.250] }' });
    await onHost(real, PROBE_HOST, START_GARBD);
    await until('an arbitrator with index 0', 120_000, async () => {
      return (await readStatus(real, 'wsrep_local_index')).sort().join() === '1,2,3' || undefined;
    });
    await untilHealthy(real);
  });

  afterAll(async () => {
    await real.close();
  });

  const clusterSize = async () => (await real.ask(mariadb)).find(({ check }) => check === 'cluster-size');

  it('is healthy, and lists the arbitrator', async () => {
    expect(await clusterSize()).toMatchObject({
      answer: 'pass',
      text: 'All 3 nodes are connected; not checked: an arbitrator',
    });
  });

  it('restarts a node for a changed setting', async () => {
    await onHost(real, 'maria-02', 'echo max_connections = 400 >>/etc/mysql/mariadb.conf.d/90-keybuzz.cnf');
    const before = await real.starts(['maria-02'], 'mariadb.service');
    expect(describeOutcome(await command(real, 'deploy mariadb'))).toBe(HEALTHY);
    expect(await real.starts(['maria-02'], 'mariadb.service')).not.toEqual(before);
  });

  it.each([
    ['failover', 'leave'],
    ['drill', 'takeover'],
  ] as const)('takes a node out in a %s, and loses no write', async (verb, check) => {
    const moved = await runFailover(real, verb, 'mariadb');
    expect(moved.outcome).toMatch(/^ok/);
    expect(moved.checks).toMatchObject({ [check]: 'pass', 'lost-writes': 'pass', rejoin: 'pass' });
  });

  it('misses a lost node, though the arbitrator makes the size 3', async () => {
    await real.fleet.kill('maria-03');
    await until('a cluster of 3', 120_000, async () => {
      return (await readStatus(real, 'wsrep_cluster_size')).join() === '3,3,silent' || undefined;
    });
    const result = await clusterSize();
    expect(result?.answer).toBe('fail');
    expect(result?.text).toContain('maria-01 is not connected to maria-03');
  });
});
