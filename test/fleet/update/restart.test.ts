import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { openCluster, type Cluster } from '../faults/cluster.ts';
import { ADOPTED, DEPLOYED } from '../faults/targets.ts';
import { command } from '../operator.ts';
import { listMade, rollWitnessed } from './results.ts';

// Redis has test files of its own.
const TARGETS = (['postgresql', 'mariadb', 'rabbitmq', 'minio'] as const).flatMap((name) => [
  { ...DEPLOYED[name], how: 'deployed' },
  { ...ADOPTED[name], how: 'adopted' },
]);

describe.each(TARGETS)('the $how $name', (target) => {
  const { name, how, service } = target;
  // After any failover, the running fleet's PgBouncer waits 15 s before it reconnects.
  const pauseSecondsMax = how === 'adopted' && name === 'postgresql' ? 20 : 10;
  let cluster: Cluster;

  beforeAll(async () => {
    cluster = await openCluster(target);
    await cluster.monitor.pause();
    // No node may leave until KeyBuzz has healed it once.
    if (how === 'adopted' && name === 'minio') await command(cluster.real, 'repair minio');
  });

  afterAll(async () => {
    await cluster.close();
  });

  async function expectOnEachNode(verb: string, ending: string): Promise<void> {
    const made = listMade(await rollWitnessed(cluster.real, name, `${verb} ${name}`, pauseSecondsMax));
    expect(made.filter((change) => change.endsWith(ending))).toHaveLength(3);
    expect(made.filter((change) => change.startsWith('primary'))).toHaveLength(name === 'postgresql' ? 1 : 0);
  }

  it('loses no write while each node is restarted once', () =>
    expectOnEachNode('restart', `service ${service} restart`));

  // platform.test.ts updates the deployed ones.
  if (how === 'adopted') {
    it('loses no write while an update reboots each node once', async () => {
      for (const { sh } of cluster.nodes) await sh('touch /run/reboot-required');
      await expectOnEachNode('update', 'rebooted');
    });
  }
});
