import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { MODULES } from '../../src/modules/index.ts';
import { causeOfAlert } from '../../src/presenters/alert-messages.ts';
import { startRedis, type PrivateRedis } from '../helpers/redis.ts';
import { openWorkerBench, type WorkerBench } from '../helpers/worker-bench.ts';

let redis: PrivateRedis;
let bench: WorkerBench;
beforeAll(async () => {
  redis = await startRedis();
  bench = await openWorkerBench(redis, ['redis-01', 'redis-02', 'redis-03', 'haproxy-01', 'haproxy-02'], MODULES);
});
afterAll(async () => {
  await bench.close();
  await redis.stop();
});

function saveKnownHosts(text: string): void {
  writeFileSync(`${bench.knownHostsFile}.new`, text);
  renameSync(`${bench.knownHostsFile}.new`, bench.knownHostsFile);
}

describe('a running worker whose known_hosts gets damaged', () => {
  it('still reaches the hosts, and alerts until the line is corrected', async () => {
    const causes = async () => {
      const { alert } = await bench.engine.alerts.subject('known-hosts');
      return alert === undefined ? [] : [causeOfAlert(alert)];
    };
    const valid = readFileSync(bench.knownHostsFile, 'utf8');
    await bench.startWorker();
    saveKnownHosts(`<<<<<<< HEAD\n${valid}`);

    const planned = await bench.reached(
      await bench.start({ verb: 'deploy', module: 'redis' }),
      0,
      'waiting-approval',
      'ended',
    );
    expect(planned.status).toBe('waiting-approval');
    await bench.until(async () => (await causes()).length > 0);
    const [cause] = await causes();
    expect(cause?.headline).toBe('known_hosts is invalid; the previous version still applies');
    expect(cause?.consequence).toContain('known_hosts line 1');

    saveKnownHosts(valid);
    await bench.until(async () => (await causes()).length === 0);
  });
});
