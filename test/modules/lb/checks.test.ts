import { afterAll, beforeAll, describe } from '@jest/globals';
import { Secret } from '../../../src/core/secret.ts';
import { openHetzner } from '../../../src/hetzner/index.ts';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import { HETZNER, type DesiredBalancer } from '../../../src/modules/contract/cloud.ts';
import { lb } from '../../../src/modules/lb/index.ts';
import { describeFaults } from '../../fleet/injected.ts';
import { desiredCloud, inventory, startProject, until, type TestProject } from '../../hetzner/project.ts';
import { buildLbTable, type Surroundings } from './faults.ts';

describe('which check notices which fault in the project', () => {
  let project: TestProject;
  let at: Surroundings;

  beforeAll(async () => {
    project = await startProject();
    await project.deploy();
    // Hetzner doesn't know the health of new targets at first, and faults are recognised by what changes.
    await until(async () => (await project.check('healthy')).startsWith('pass'), 'every target known to be healthy');
    at = { project: project.sandbox, outcomes: new Map(), token: project.sandbox.token };
  });

  afterAll(async () => {
    await project.sandbox.close();
  });

  /** The outcome of a request: the load balancer at that address answers when one of its targets does. */
  function simulateRequest({ name, address }: DesiredBalancer, port: number): string {
    const { world } = project.sandbox;
    const balancer = [...world.balancers.values()].find(({ network }) => network?.ip === address);
    if (balancer === undefined) return 'silent';
    if (!balancer.services.some(({ listen_port: listened }) => listened === port)) return 'refused';
    const servers = balancer.targets.map(({ serverId = 0 }) => world.servers.get(serverId));
    const isServed = servers.some((server) => server !== undefined && !server.silent.has(port));
    return at.outcomes.get(`${name}.${port}`) ?? (isServed ? 'answers' : 'silent');
  }

  function orchestrator(): HostReport {
    const ports = desiredCloud.balancers.flatMap((balancer) =>
      balancer.services.map(({ listenPort: port }) => [
        `request.${balancer.name}.${port}`,
        simulateRequest(balancer, port),
      ]),
    );
    const zones = [...project.sandbox.world.zones.values()];
    const names = zones.flatMap(({ name: zone, rrsets }) =>
      rrsets.map(({ name, records }) => [`dns.${name}.${zone}`, records.map(({ value }) => value).join(',')]),
    );
    const facts = Object.fromEntries([...ports, ...names]) as Record<string, string>;
    return { host: 'install-01', outcome: 'ok', facts, checks: [], reason: '' };
  }

  async function hetzner(): Promise<HostReport> {
    const client = openHetzner({ ...project.settings, token: new Secret('HCLOUD_TOKEN', at.token) });
    const common = { host: HETZNER, facts: {} };
    try {
      const checks = await client.runChecks(desiredCloud, new AbortController().signal);
      return { ...common, outcome: 'ok', checks, reason: '' };
    } catch (error) {
      return { ...common, outcome: 'unknown', checks: [], reason: String(error) };
    }
  }

  describeFaults(
    buildLbTable(() => at),
    {
      timeoutMs: 10_000,
      askAgainMs: 20,
      open: () => ({ ask: async () => lb.assess(inventory, [orchestrator(), await hetzner()]) }),
    },
  );
});
