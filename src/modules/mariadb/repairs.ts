import type { Host } from '../../inventory/index.ts';
import type { Refusal } from '../contract/module.ts';
import type { Choice } from '../contract/plan.ts';
import { nameNodes, reportOn } from '../shared/checks.ts';
import { refuseUnwritable } from '../shared/disk.ts';
import type { Repair } from '../shared/repairs.ts';
import type { ScriptTask } from '../shared/steps.ts';
import type { Cluster, Startup } from './cluster.ts';
import { areMixed, findDoubt, findNewestNode, hasQuorum, isInSync, mayHaveData, readPosition } from './outage.ts';

const SEE_STATUS = 'Type `status mariadb` to see what is wrong.';
const SEE_ADOPTED = 'See "Adopted" in the README of mariadb.';

const JOIN = { script: 'repair-join.sh', order: 'one-by-one', timeoutSeconds: 3600 } as const;

function refuseUnsupported(nodes: readonly Startup[]): Refusal | undefined {
  const unsupported = nodes.filter(({ known }) => known['mariadb.adopted'] === 'unsupported');
  if (unsupported.length === 0) return undefined;
  return { reason: `KeyBuzz can't find the data of MariaDB on ${nameNodes(unsupported)}.`, fix: SEE_ADOPTED };
}

function refuseMissing(nodes: readonly Startup[]): Refusal | undefined {
  const missing = nodes.filter(({ problem }) => problem !== undefined);
  if (missing.length === 0) return undefined;
  const names = nameNodes(missing);
  return {
    reason: `${names} can't be checked, and may have the newest writes.`,
    fix: `Bring ${missing.length > 1 ? 'them' : 'it'} back first. Otherwise see "A host is lost" in the README of mariadb.`,
  };
}

function refuseBootstrap({ startups: nodes, disks }: Cluster): Refusal | undefined {
  const running = nodes.filter(hasQuorum);
  if (running.length > 0) return { reason: `The cluster is running on ${nameNodes(running)}.`, fix: SEE_STATUS };
  const refusal = refuseMissing(nodes) ?? refuseUnsupported(nodes) ?? refuseUnwritable(disks);
  if (refusal !== undefined) return refusal;

  const [doubt] = nodes.flatMap((node) => findDoubt(node) ?? []);
  if (doubt !== undefined) return { reason: `${doubt}.`, fix: SEE_STATUS };
  for (const { host, known } of nodes) {
    const away = nodes.filter((other) => known['mariadb.unreachable']?.split(' ').includes(other.host.privateIp));
    const fix = 'Restore the network between the nodes: they then reconnect by themselves.';
    if (away.length > 0) return { reason: `${host.name} can't reach ${nameNodes(away)}.`, fix };
  }
  if (!nodes.some(mayHaveData)) return { reason: `${nameNodes(nodes)} have no data.`, fix: SEE_STATUS };
  if (!areMixed(nodes)) return undefined;
  const ids = nodes.map((node) => `${readPosition(node).uuid ?? 'none'} on ${node.host.name}`);
  return {
    reason: `The nodes have data of different clusters: ${ids.join(', ')}.`,
    fix: 'Decide which data to keep, and move the other aside on its host.',
  };
}

/** The choice is empty until the step that stops the nodes has found all of their last writes. The run is then planned again. */
function chooseBootstrap(cluster: Cluster): Choice {
  const first = findNewestNode(cluster);
  return { inputs: { FIRST_NODE: first?.host.name ?? '', FIRST_POSITION: first?.known['mariadb.last-write'] ?? '' } };
}

function listBootstrapTasks(on: readonly Host[]): ScriptTask[] {
  const task = { on, risk: 'destructive', timeoutSeconds: 1800 } as const;
  const effect = 'All nodes continue from the newest data';
  return [
    { ...task, id: 'stop', title: 'Stop the nodes and find their last writes', effect, script: 'repair-stop.sh' },
    {
      ...task,
      id: 'bootstrap',
      title: 'Start the node with the newest data',
      effect,
      script: 'repair-bootstrap.sh',
      isPlannedAgain: true,
    },
    { ...JOIN, id: 'join', title: 'Start and sync the other nodes', on, inputs: { SHOW_POSITION: 'true' } },
  ];
}

function refuseRebuild({ nodes, startups, disks }: Cluster, target: string): Refusal | undefined {
  const node = reportOn(startups, target);
  if (node?.facts.mariadb !== 'stopped' || node.known['mariadb.error'] === undefined) {
    return { reason: `MariaDB on ${target} has not failed to start, so it needs no new copy.`, fix: SEE_STATUS };
  }
  const doubt = findDoubt(node);
  if (doubt !== undefined) return { reason: `${doubt}.`, fix: SEE_STATUS };

  const others = nodes.filter(({ host }) => host.name !== target);
  const views = new Set(
    others.map(({ known }) => `${known.wsrep_cluster_state_uuid} ${known.wsrep_incoming_addresses}`),
  );
  const areInSync = others.every(({ known }) => isInSync(known) && known.wsrep_cluster_status === 'Primary');
  if (!areInSync || views.size > 1) {
    return { reason: `A new copy needs ${nameNodes(others)} in sync with each other.`, fix: 'Fix that first.' };
  }
  const { uuid, seqno = -1 } = readPosition(node);
  if (others.every(({ facts }) => facts.wsrep_cluster_state_uuid === uuid && facts.wsrep_last_committed < seqno)) {
    return { reason: `${target} has newer data than the cluster.`, fix: 'Decide on the hosts which data to keep.' };
  }
  const setting = node.facts['mariadb.bootstrap-setting'];
  if (setting === 'none')
    return refuseUnsupported([node]) ?? refuseUnwritable(disks.filter(({ host }) => host === node.host));
  return { reason: `${target} starts with ${setting}, so it would start an empty cluster.`, fix: SEE_ADOPTED };
}

export const REPAIRS: Repair<'servers', Cluster>[] = [
  {
    name: 'bootstrap',
    refuse: refuseBootstrap,
    choose: chooseBootstrap,
    tasks: ({ servers }) => listBootstrapTasks(servers),
  },
  {
    name: 'rebuild',
    takes: 'host',
    refuse: refuseRebuild,
    tasks: (_, { hosts: on }) => [
      {
        id: 'set-aside',
        title: 'Move the damaged data aside',
        script: 'repair-set-aside.sh',
        on,
        timeoutSeconds: 3600,
      },
      {
        ...JOIN,
        id: 'copy',
        title: 'Copy the data from another node',
        effect: 'The node that sends the copy may pause its clients',
        on,
        inputs: { SHOW_POSITION: 'false' },
      },
    ],
  },
];
