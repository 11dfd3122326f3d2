import { expect } from '@jest/globals';
import { redis } from '../../../src/modules/redis/index.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import type { LiveDeployment } from '../deployment.ts';
import { command } from '../operator.ts';
import { on } from '../volumes/volume.ts';
import { describeApplication } from '../witness/application.ts';
import { witnessed } from '../witness/witness.ts';
import { untilVerdict } from './verdict.ts';

export const DATA = '/opt/keybuzz/redis/data';

/** Leaves zeros at the end of a node's append-only file, as a power failure does. `docker` is for an adopted node. */
export async function tearFile(
  real: LiveDeployment,
  host: string,
  tool: 'systemctl' | 'docker' = 'systemctl',
): Promise<void> {
  const name = tool === 'docker' ? 'redis' : 'redis-server';
  const tear = `head -c 600 /dev/zero >>"$(ls -t ${DATA}/appendonlydir/*.incr.aof | head -n 1)"`;
  await on(real.fleet, host, `${tool} stop ${name}; ${tear}; ${tool} start ${name} || true`);
}

/** `status` names the torn file, and this command repairs the node without losing a write, and keeps the file. */
export async function expectRebuilt(real: LiveDeployment, host: string, text: string): Promise<void> {
  const cause = `Redis on ${host} can't start: its append-only file is damaged`;
  await untilVerdict(real, redis, new RegExp(String.raw`^degraded: ${cause} \[repair redis ${host}\]$`));
  const application = await describeApplication(real, 'redis');
  const run = await witnessed(application, () => command(real, text));
  expect(describeOutcome(run)).toMatch(/^ok/);
  expect(new Set(run.preview?.changes.map((change) => change.host))).toEqual(new Set([host]));
  await on(real.fleet, host, `tail -qc 600 ${DATA}/damaged-*/appendonlydir/*.incr.aof | cmp -n 600 - /dev/zero`);
}
