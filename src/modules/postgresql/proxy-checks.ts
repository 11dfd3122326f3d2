import { listHosts, testPeers, type Check } from '../shared/checks.ts';
import { fail, type Assessment, type Finding, type Findings } from '../shared/findings.ts';
import { nameAt } from '../shared/primary.ts';
import type { Cluster, Endpoint, Route } from './cluster.ts';
import { ENTRY_PORTS } from './ports.ts';

/** Passes for an endpoint that no proxy has, in a cluster that we didn't deploy; otherwise undefined. */
function assessUnused(routes: readonly Route[], passText: string): Assessment | undefined {
  const reachable = routes.filter(({ hostProblem }) => hostProblem === undefined);
  if (reachable.length === 0 || reachable.some(({ state }) => state !== 'absent')) return undefined;
  return { findings: routes.map(({ hostProblem }) => hostProblem), value: 'unused', passText };
}

function findRouteProblem(
  { host, state, problem }: Route,
  endpoint: Endpoint,
  all: readonly Route[],
): Finding | undefined {
  if (state === 'absent') return fail(`Port ${ENTRY_PORTS[endpoint]} is not set up on ${host.name}`);
  // Without a node to route to, it is silent too: it only counts as hung while the other proxy works.
  const lacksNode = state === 'silent' && all.every((route) => route.state !== 'answers');
  return lacksNode && problem !== undefined ? fail(problem.text) : problem;
}

/** Tests an endpoint on each proxy. */
function testRoutes({ routes }: Cluster, endpoint: Endpoint, test: (route: Route) => Findings) {
  const explained = routes[endpoint].map((route) => ({
    ...route,
    problem: findRouteProblem(route, endpoint, routes[endpoint]),
  }));
  return testPeers(explained, test);
}

/** Whether each proxy routes this endpoint to the primary. */
function assessWrites(cluster: Cluster, endpoint: Endpoint, program: string): Assessment {
  const { routes, primaries, primary, primaryName, unknownRoles, missingPrimary } = cluster;
  const { findings, value, faulty } = testRoutes(cluster, endpoint, ({ label, facts: { node, recovery } }) => {
    const isAstray = recovery || (primary !== undefined && node !== primary.host.privateIp);
    return isAstray && fail(`${label} routes to ${nameAt(cluster, node)}, not to the primary`);
  });
  return {
    findings: [findings, unknownRoles, missingPrimary],
    value: primaries.length === 0 ? { ...value, ok: 0 } : value,
    faulty,
    passText: `${program} on ${listHosts(routes[endpoint]).join(' and ')} routes to ${primaryName}`,
  };
}

/** Whether each proxy routes reads to a replica. */
function assessReads(cluster: Cluster): Assessment {
  const targets = new Set<string>();
  const { findings } = testRoutes(cluster, 'read', ({ label, facts: { node, recovery } }) => {
    const name = nameAt(cluster, node);
    targets.add(name);
    return (name === node || !recovery) && fail(`${label} routes reads to ${name}, not to a replica`);
  });
  return { findings, value: [...targets].join(',') || 'none', passText: `Reads go to ${[...targets].join(' and ')}` };
}

export const PROXY_CHECKS: Check<Cluster>[] = [
  // HAProxy checks /primary; our own measurement
  {
    id: 'write-entry',
    title: 'HAProxy routes writes to the primary',
    failure: 'HAProxy does not route writes to the primary',
    criterion: 'a query through port 5432 of each HAProxy reaches the primary',
    gates: ['failover'],
    isVital: true,
    assess: (cluster) => assessWrites(cluster, 'write', 'HAProxy'),
  },

  // HAProxy checks /replica; our own measurement
  {
    id: 'read-entry',
    title: 'HAProxy routes reads to a replica',
    failure: 'HAProxy does not route reads to a replica',
    criterion: 'a query through port 5433 of each HAProxy reaches a replica; an adopted cluster may lack that port',
    gates: ['failover'],
    assess: (cluster) =>
      assessUnused(cluster.routes.read, 'This cluster has no separate port for reads') ?? assessReads(cluster),
  },

  // pgbouncer.org, config: pool_mode transaction; our own measurement
  {
    id: 'pooler',
    title: 'PgBouncer routes to the primary',
    failure: 'PgBouncer does not route to the primary',
    criterion: 'a query through port 6432 of each PgBouncer reaches the primary; an adopted cluster may have none',
    gates: ['failover'],
    isVital: true,
    assess: (cluster) =>
      assessUnused(cluster.routes.pooler, 'This cluster has no PgBouncer') ??
      assessWrites(cluster, 'pooler', 'PgBouncer'),
  },
];
