import type { Host } from '../../inventory/index.ts';
import type { Refusal } from '../contract/module.ts';
import type { Repair } from '../shared/repairs.ts';
import type { Site } from '../shared/roles.ts';
import { checksStep, fenceStep, type ScriptTask, type Task } from '../shared/steps.ts';
import type { Cluster, Startup } from './cluster.ts';
import { areMixed, findDoubt, hasQuorum, mayHaveData, nameNodes, readPosition } from './outage.ts';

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
  const canGoOn = nodes.filter(({ problem, known }) => (problem ?? known['mariadb.adopted']) === undefined).length > 1;
  const emergency = ` If it is lost, \`repair mariadb --emergency ${names}\` powers it off and gives up those writes.`;
  return {
    reason: `${names} can't be checked, and may have the newest writes.`,
    fix: `Bring ${missing.length > 1 ? 'them' : 'it'} back first.${canGoOn ? emergency : ''}`,
  };
}

/** `lost` names the host that the run powers off, if any. */
function refuseBootstrap({ startups }: Cluster, lost: string): Refusal | undefined {
  const running = startups.filter(hasQuorum);
  if (running.length > 0) return { reason: `The cluster is running on ${nameNodes(running)}.`, fix: SEE_STATUS };
  const nodes = startups.filter(({ host }) => host.name !== lost);
  const refusal = refuseMissing(nodes) ?? refuseUnsupported(nodes);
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

function listBootstrapTasks(on: readonly Host[], lost?: Host): ScriptTask[] {
  const task = {
    on,
    risk: 'destructive',
    inputs: { LOST_ADDRESS: lost?.privateIp ?? '' },
    timeoutSeconds: 1800,
  } as const;
  const effect =
    lost === undefined ? 'All nodes continue from the newest data' : `Writes that only ${lost.name} has are lost`;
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

function refuseRebuild({ nodes, startups }: Cluster, target: string): Refusal | undefined {
  const node = startups.find(({ host }) => host.name === target);
  if (node?.facts.mariadb !== 'stopped' || node.known['mariadb.error'] === undefined) {
    return { reason: `MariaDB on ${target} has not failed to start, so it needs no new copy.`, fix: SEE_STATUS };
  }
  const doubt = findDoubt(node);
  if (doubt !== undefined) return { reason: `${doubt}.`, fix: SEE_STATUS };

  const others = nodes.filter(({ host }) => host.name !== target);
  const views = new Set(
    others.map(({ known }) => `${known.wsrep_cluster_state_uuid} ${known.wsrep_incoming_addresses}`),
  );
  const areSynced = others.every(
    ({ known }) => known.wsrep_cluster_status === 'Primary' && known.wsrep_local_state === '4',
  );
  if (!areSynced || views.size > 1) {
    return { reason: `A new copy needs ${nameNodes(others)} in sync with each other.`, fix: 'Fix that first.' };
  }
  const { uuid, seqno = -1 } = readPosition(node);
  if (others.every(({ facts }) => facts.wsrep_cluster_state_uuid === uuid && facts.wsrep_last_committed < seqno)) {
    return { reason: `${target} has newer data than the cluster.`, fix: 'Decide on the hosts which data to keep.' };
  }
  const setting = node.facts['mariadb.bootstrap-setting'];
  if (setting === 'none') return refuseUnsupported([node]);
  return { reason: `${target} starts with ${setting}, so it would start an empty cluster.`, fix: SEE_ADOPTED };
}

export const REPAIRS: Repair<'servers', Cluster>[] = [
  { name: 'bootstrap', refuse: refuseBootstrap, tasks: ({ servers }) => listBootstrapTasks(servers) },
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

/** Powers off a lost host, then starts the cluster on the other two. No tasks for a host that is not a node. */
export function listEmergencyTasks({ servers }: Site<'servers'>, name?: string): Task[] {
  const lost = servers.find((host) => host.name === name);
  if (lost === undefined) return [];
  const others = servers.filter((host) => host !== lost);
  const repair = { name: 'bootstrap', isOnTarget: false };
  return [
    { ...fenceStep('mariadb', lost, [3306, 4567], 'Type `repair mariadb`.'), title: 'Power off the lost host' },
    ...listBootstrapTasks(others, lost).map((task) => ({ ...task, onlyChanged: true, repair })),
    checksStep('checks', 'Verify', ['bootstrap'], 60),
  ];
}
