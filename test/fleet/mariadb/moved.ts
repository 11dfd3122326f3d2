import { expect } from '@jest/globals';
import type { LiveDeployment } from '../deployment.ts';
import type { FailoverResult } from '../operator.ts';
import { ask, OWN_TABLES, readStatus, PROBE_HOST, type Server } from './cluster.ts';

/** After every failover or drill: no write is lost, the others served, all nodes are back, nothing is left over. */
export async function expectFailedOver(real: LiveDeployment, moved: FailoverResult, host: Server): Promise<void> {
  expect(moved.outcome).toMatch(/^ok/);
  expect(moved.checks).toMatchObject({ outage: 'pass', 'lost-writes': 'pass', rejoin: 'pass' });
  expect(moved.facts).toMatchObject({ lost: '0', 'lost-by-all': '0' });
  expect(Number(moved.facts.acknowledged)).toBeGreaterThan(100);
  expect(await readStatus(real, 'wsrep_cluster_size')).toEqual(['3', '3', '3']);
  const restart = await real.fleet.exec(host, 'ls -A /run/systemd/system; systemctl show -p Restart --value mariadb');
  expect(restart.stdout).toBe('on-abnormal\n');
  const left = await real.fleet.exec(PROBE_HOST, 'ls -d /run/keybuzz-probe-mariadb; pgrep -f [w]rite_probe');
  expect(left.stdout).toBe('');
  expect(await ask(real, 'maria-01', OWN_TABLES)).toBe('0');
}
