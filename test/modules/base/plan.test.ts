import { describe, expect, it } from '@jest/globals';
import { loadTerminalConfig } from '../../../src/config/index.ts';
import { parsePlatform } from '../../../src/inventory/index.ts';
import { createBase } from '../../../src/modules/base/index.ts';
import type { ScriptStep } from '../../../src/modules/contract/plan.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { planSteps } from '../operations.ts';
import { answersWith, inventory } from './fleet.ts';

const base = createBase([redis]);
const plan = (verb: string) => planSteps(base, verb, inventory);
const batches = plan('deploy').filter((step): step is ScriptStep => step.kind === 'script');

describe('the plan of base', () => {
  it('starts with a single host as a trial, and checks every host at the end', () => {
    expect(batches[0]).toMatchObject({ id: 'host-1', order: 'first-then-rest', risk: 'disruptive', gateSeconds: 0 });
    for (const batch of batches.slice(1)) expect(batch.order).toBe('together');
    expect(batches.at(-1)?.work.map(({ host }) => host)).toEqual(['install-01']);
    expect(plan('deploy').at(-1)).toMatchObject({
      kind: 'checks',
      must: ['services', 'swap', 'firewall', 'sshd', 'resolver', 'sysctl'],
    });
  });

  it('confirms every batch over a new connection, and tries for longer than a host waits to revert', () => {
    for (const { confirm, work } of batches) {
      expect(confirm).toMatchObject({ script: 'base/confirm-host.sh' });
      expect(confirm?.timeoutSeconds).toBeGreaterThan(Number(work[0]?.inputs.ROLLBACK_SECONDS));
    }
  });

  it('refuses hosts outside of the network, but still checks them', () => {
    const hosts = inventory.hosts.map((host) => ({ ...host, privateIp: host.privateIp.replace('10.0.', '172.20.') }));
    expect(() => planSteps(base, 'deploy', { ...inventory, hosts })).toThrow('is outside of the network 10.0.0.0/16');
    expect(base.probes({ ...inventory, hosts })).toHaveLength(hosts.length);
  });

  it('follows platform.yaml, in the inputs and in the checks', () => {
    const text = `
      domain: example.org
      network: 10.0.0.0/20
      k3s: { pods: 10.52.0.0/16, services: 10.53.0.0/16 }
      hosts:
        timeZone: UTC
        resolvers: [10.0.0.53]
        sshFrom: [198.51.100.7/32, 203.0.113.250]
        sysctl: { vm.swappiness: 1 }
        sshd: { MaxSessions: 8 }`;
    const other = { ...inventory, platform: parsePlatform(text, 'platform.yaml') };
    const pods = {
      hosts: { name: 'redis-01' },
      count: 1,
      ports: { pods: ['any from pods', 'any from services'] },
    } as const;
    const steps = planSteps(createBase([{ locks: [], roles: { pods } }]), 'deploy', other);
    const work = steps.flatMap((step) => (step.kind === 'script' ? step.work : []));
    expect(work.find(({ host }) => host === 'redis-01')?.inputs).toMatchObject({
      DOMAIN: 'example.org',
      TIME_ZONE: 'UTC',
      RESOLVERS: ['10.0.0.53'],
      SYSCTL: expect.arrayContaining(['vm.swappiness=1', 'net.core.somaxconn=65535']) as unknown,
      SSHD: expect.arrayContaining(['MaxSessions=8', 'PermitRootLogin=prohibit-password']) as unknown,
      SSH_SOURCES: ['10.0.0.0/20', '203.0.113.250', '198.51.100.7'],
      RULES: [
        'ssh tcp 22 10.0.0.0/20',
        'ssh tcp 22 203.0.113.250',
        'ssh tcp 22 198.51.100.7',
        'pods any any 10.52.0.0/16',
        'pods any any 10.53.0.0/16',
      ],
    });
    const notPassing = base.assess(other, answersWith()).filter(({ answer }) => answer !== 'pass');
    expect(notPassing.map(({ check }) => check)).toEqual(['sshd', 'resolver', 'clock', 'sysctl']);
  });

  it('opens the configured SSH port in place of 22', () => {
    const { inventory } = loadTerminalConfig({ KEYBUZZ_SSH_PORT: '2222' });
    const [batch] = planSteps(base, 'deploy', inventory) as ScriptStep[];
    expect(batch?.work[0]?.inputs).toMatchObject({
      SSH_PORT: '2222',
      RULES: ['ssh tcp 2222 10.0.0.0/16', 'ssh tcp 2222 203.0.113.250'],
    });
  });

  it('takes the locks of all modules on its hosts, so that there is no failover meanwhile', () => {
    const registered = MODULES.find(({ name }) => name === 'base');
    const others = MODULES.filter((one) => one.name !== 'base' && one.cloud === undefined).flatMap(
      ({ locks }) => locks,
    );
    expect(registered?.locks).toEqual(expect.arrayContaining(['base', ...others]));
  });
});
