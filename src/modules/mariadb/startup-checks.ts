import { eachNodeIn, listHosts, listProblems, listResponding, nameNodes, type Check } from '../shared/checks.ts';
import { cause, fail, unknown, type Assessment } from '../shared/findings.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import type { Cluster, Startup } from './cluster.ts';
import { findDoubt, findFirstNode, hasQuorum, mayHaveData } from './outage.ts';

const eachNode = eachNodeIn<Cluster>();

/** A deploy recovers the position of the only node with data, but can't wait for one that is starting. */
function assessFirstNode({ host: { name }, known }: Startup): Assessment {
  const isStarting = known['mariadb.position'] === 'starting';
  return {
    findings: isStarting && unknown(`MariaDB on ${name} is starting or stopping; check again when that is done`),
    value: name,
    passText: `MariaDB is not running; deploy bootstraps the cluster on ${name}`,
  };
}

function describeOutage(nodes: readonly Startup[]): string {
  const running = nodes.filter(({ known }) => known.mariadb !== 'stopped');
  if (running.length > 0) return `MariaDB runs on ${nameNodes(running)}, but no node has quorum`;
  return `${nodes.length === SERVER_COUNT ? 'All three nodes' : nameNodes(nodes)} went down, and none may start the cluster`;
}

function assessBootstrap(cluster: Cluster): Assessment {
  const { startups } = cluster;
  const running = listHosts(startups.filter(hasQuorum));
  const restoring = startups.filter(({ known }) => known['mariadb.position'] === 'restoring');
  if (restoring.length > 0) {
    const fix = 'Resume its run. If that was abandoned, restore to the same time again.';
    return { findings: cause(`A restore is unfinished on ${nameNodes(restoring)}`, { fix }), value: 'none' };
  }
  if (running.length > 0) return { findings: [], value: 'running', passText: `Running on ${running.join(', ')}` };
  const first = findFirstNode(cluster);
  if (first !== undefined) return assessFirstNode(first);

  const missing = listProblems(startups);
  const reachable = listResponding(startups);
  const doubts = reachable.flatMap((node) => findDoubt(node) ?? []).map(unknown);
  // Two missing hosts may have quorum. Beside empty hosts, one may be part of a first deploy.
  if (doubts.length > 0 || missing.length > (reachable.some(mayHaveData) ? 1 : 0)) {
    return { findings: [missing, doubts], value: 'unknown' };
  }
  return {
    findings: cause(describeOutage(reachable), { isOutage: true, repair: { name: 'bootstrap' } }),
    value: 'none',
  };
}

export const STARTUP_CHECKS: Check<Cluster>[] = [
  // mariadb.com/kb, Galera Cluster Recovery: safe_to_bootstrap, wsrep_recover.
  {
    id: 'bootstrap',
    title: 'The cluster runs or can be bootstrapped',
    failure: "MariaDB is down and can't be bootstrapped safely",
    criterion: 'a node has quorum; or all are stopped, and only the one with the newest data can bootstrap the cluster',
    forbids: ['deploy', 'restart'],
    assess: assessBootstrap,
  },
  // It includes stopped nodes: they are the ones that somebody is about to start.
  // mariadb.com/kb, Galera Cluster System Variables: wsrep_cluster_address.
  eachNode('startups', {
    id: 'restart-safe',
    title: 'All nodes rejoin after a restart',
    failure: 'A restart could split the MariaDB cluster',
    criterion: "no node starts with --wsrep-new-cluster, an empty gcomm:// or one of Bitnami's bootstrap variables",
    isSetting: true,
    manualFix:
      'While the other nodes are in sync, remove that setting and list all nodes in `gcomm://`. If it runs in a container, recreate that with the same name and mounts.',
    gates: ['reboot'],
    test: ({ label, facts: { 'mariadb.bootstrap-setting': setting } }) =>
      setting !== 'none' && fail(`${label} starts with ${setting}, so a restart or reboot could split the cluster`),
    passText: 'No node bootstraps a new cluster when it starts',
  }),
];
