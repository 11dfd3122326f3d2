import { listHosts, testEach, testPeers, type Check } from '../shared/checks.ts';
import { fail, unknown, warn, type Finding, type Findings } from '../shared/findings.ts';
import { nameAt } from '../shared/primary.ts';
import type { Cluster, Proxy, Updater } from './cluster.ts';

/** Seconds after which the last result of a HAProxy's timer is stale. */
const UPDATE_STALE_SECONDS = 10;

/** Seconds after which a timer that doesn't find the primary turns from a warning into a failure. */
const UPDATE_UNKNOWN_SECONDS_MAX = 10;

/** By the fact `proxy.entry`, as the end of "HAProxy on haproxy-01 ...". */
const ENTRY_FAULTS = new Map([
  ['lacks-nodes', "can't follow a failover: its backend does not have all Redis nodes"],
  ['ignores-role', "can't follow a failover: it does not check which node is the primary"],
  ['ignores-replicas', 'would send writes to an old primary that restarts: it does not check for a connected replica'],
  ['keeps-sessions', 'would leave clients on the old primary after a failover: it does not close their connections'],
  ['stale', 'has not loaded its current configuration file'],
]);

/** Why Redis does not respond through a HAProxy, which rejects connections unless it sees one primary. */
function findRouteProblem({ host, label, state, problem, known }: Proxy, { primary }: Cluster): Finding | undefined {
  if (state === 'wrong-password') return unknown(`Wrong password for Redis behind ${host.name}`);
  // Without statistics, HAProxy itself may hang.
  const isBlameless = known.up !== undefined || primary === undefined;
  return state === 'silent' && isBlameless ? fail(`${label} has no single primary to route to`) : problem;
}

function testRoute({ label, facts }: Proxy, { servers, primary }: Cluster): Findings {
  const primaryId = primary?.known.run_id;
  if (primaryId === undefined || facts.run_id === primaryId) return undefined;
  const target = servers.find(({ known }) => known.run_id === facts.run_id)?.host.name ?? 'another node';
  return fail(`${label} routes to ${target}, not to the primary`);
}

/** A stopped HAProxy is unknown, not a fault: the repair would not help. */
function testEntry({ host, label, state, known: { entry = '' } }: Proxy): Findings {
  if (entry === 'follows') return undefined;
  const fault = ENTRY_FAULTS.get(entry);
  if (fault !== undefined) return fail(`${label} ${fault}`);
  if (state === 'stopped') return unknown(`HAProxy is not running on ${host.name}`);
  return unknown(`Could not find the backend of port 6379 on ${host.name}`);
}

function testLastResult({ host, known }: Updater, cluster: Cluster): Findings {
  const updater = `redis-update-master on ${host.name}`;
  const { age, state, master, since = 0, reason = 'unknown reason' } = known;
  if (age === undefined) return fail(`${updater} has no result yet`);
  if (age > UPDATE_STALE_SECONDS) return fail(`${updater} has had no result for ${age} s`);
  if (state !== 'ok') {
    const lost = `${updater} has not found the primary for ${since} s: ${reason}`;
    return since > UPDATE_UNKNOWN_SECONDS_MAX ? fail(lost) : warn(lost);
  }
  if (cluster.primary === undefined || master === cluster.primary.host.privateIp) return undefined;
  const reported = master === undefined ? 'no node' : nameAt(cluster, master);
  return fail(`${updater} reports ${reported} as the primary, not ${cluster.primaryName}`);
}

function testUpdater(updater: Updater, cluster: Cluster): Findings {
  const { host, facts, proxy } = updater;
  if (facts.timer === 'active') return testLastResult(updater, cluster);
  // A HAProxy that we did not deploy has no timer, only its health check.
  if (facts.timer === 'absent' && proxy.known.ours === false) return testEntry(proxy);
  return fail(`The timer of redis-update-master on ${host.name} is ${facts.timer}`);
}

export const PROXY_CHECKS: Check<Cluster>[] = [
  // redis.io, INFO server: run_id; our own measurement
  {
    id: 'haproxy-points-to-primary',
    title: 'HAProxy routes to the primary',
    failure: 'HAProxy does not route to the primary',
    criterion: 'the run_id behind port 6379 of each HAProxy is that of the only primary',
    gates: ['failover'],
    isVital: true,
    assess(cluster) {
      const { proxies, primaries, primary, primaryName, unknownRoles, missingPrimary } = cluster;
      const routes = proxies.map((proxy) => ({ ...proxy, problem: findRouteProblem(proxy, cluster) }));
      const { findings, value, faulty } = testPeers(routes, (proxy) => testRoute(proxy, cluster));
      const lacksId = primary !== undefined && primary.known.run_id === undefined;
      return {
        findings: [
          findings,
          unknownRoles,
          missingPrimary,
          lacksId && unknown(`${primaryName} did not report its run_id`),
        ],
        value: primaries.length === 0 ? { ...value, ok: 0 } : value,
        faulty,
        passText: `${listHosts(proxies).join(' and ')} route to ${primaryName}`,
      };
    },
  },

  // HAProxy configuration manual: option tcp-check; our own measurement
  {
    id: 'entry-follows',
    title: 'HAProxy would follow a failover',
    failure: 'HAProxy would not follow a Redis failover',
    criterion:
      'the configuration that each HAProxy runs has all nodes behind port 6379, checks them for `role:master` and a ' +
      'connected replica, and closes the sessions of a node that fails the check',
    gates: ['failover', 'reboot'],
    assess({ proxies }) {
      // The configuration counts, whether or not Redis responds through it now.
      const entries = proxies.map((proxy) => ({ ...proxy, problem: proxy.hostProblem }));
      return { ...testEach(entries, testEntry), passText: 'Each HAProxy would move all clients to a new primary' };
    },
  },

  // The platform's redis-update-master; our own measurement
  {
    id: 'update-primary',
    title: 'HAProxy tracks the primary',
    failure: 'HAProxy does not track the primary',
    criterion: `redis-update-master on each HAProxy found the primary at most ${UPDATE_STALE_SECONDS} s ago; an adopted one may rely on its health check`,
    gates: ['failover'],
    assess(cluster) {
      const { findings, value } = testEach(cluster.updaters, (updater) => testUpdater(updater, cluster));
      return {
        findings: [findings, cluster.unknownRoles, cluster.missingPrimary],
        value,
        passText: `Each HAProxy tracks ${cluster.primaryName} as the primary`,
      };
    },
  },
];
