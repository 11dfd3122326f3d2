import { readFileSync } from 'node:fs';
import { describe, expect, it } from '@jest/globals';
import { createExecute, viewRun } from '../../src/commands/index.ts';
import { assessServers } from '../../src/hetzner/server-checks.ts';
import type { ServerResponse } from '../../src/hetzner/schemas.ts';
import { parseInventory, select, type Inventory } from '../../src/inventory/index.ts';
import { MODULES } from '../../src/modules/index.ts';
import { describeCloud } from '../../src/modules/lb/balancers.ts';
import { replyMessage } from '../../src/presenters/reply-messages.ts';
import { fakeEngine, hashScript, inventory as production, policy } from '../commands/fakes.ts';
import { planRequest } from '../commands/plans.ts';

const STAGING = `
staging,,k8s-worker-06,10.0.0.115,worker-06.staging.example,root,k3s,k3s,worker,k3s-node,non,
staging,,minio-04,10.0.0.116,minio-04.keybuzz.io,root,data,storage,minio,minio,non,
`.replaceAll(',', '\t');
const text = readFileSync(production.file, 'utf8').replace('\n', STAGING);
const inventory = { ...production, ...parseInventory(text, production.file) };

function execute(command: string) {
  const run = createExecute({ engine: fakeEngine(), inventory, policy: () => policy, modules: MODULES, hashScript });
  return run(command, { identity: { via: 'terminal', login: 'andre' }, channel: '', interaction: command });
}

describe('a host of another environment', () => {
  it('joins no cluster, and changes no step of any deploy', () => {
    const deployAll = (of: Inventory) =>
      planRequest({ verb: 'deploy', module: 'all' }, { inventory: of, modules: MODULES });
    expect(select(inventory, { role: 'k3s', subrole: 'worker' })).toHaveLength(5);
    expect(deployAll(inventory)).toEqual(deployAll(production));
  });

  it('is behind no load balancer and in no DNS record', () => {
    const { balancers, records } = describeCloud(production);
    expect(describeCloud(inventory)).toMatchObject({ balancers, records });
  });

  it('is not checked by any module', () => {
    for (const module of MODULES) expect(module.probes(inventory)).toEqual(module.probes(production));
  });

  it('may be in the Hetzner project, or not', () => {
    const desired = describeCloud(inventory);
    const servers = [...desired.servers, { host: 'minio-04', address: '10.0.0.116' }].map(
      ({ host, address }) => ({ name: host, private_net: [{ ip: address }] }) as ServerResponse,
    );
    expect(assessServers(desired, { servers }).answer).toBe('pass');
  });

  it.each([
    ['inventory', '54 hosts'],
    ['inventory subrole=worker', '6 hosts'],
    ['inventory WORKER-06.staging.example.', '1 host'],
  ])('is listed by `%s`', async (command, title) => {
    const shown = JSON.stringify(replyMessage(await execute(command), viewRun));
    expect(shown).toContain(title);
    expect(shown).toContain('k8s-worker-06 (staging)');
  });

  it.each(['reboot k8s-worker-06', 'reboot 10.0.0.115 --hard', 'enroll k8s-worker-06'])(
    'is refused in `%s`',
    async (command) => {
      await expect(execute(command)).rejects.toThrow("KeyBuzz doesn't manage k8s-worker-06: it belongs to staging.");
    },
  );
});
