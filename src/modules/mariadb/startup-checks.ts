import { eachNodeIn, type Check } from '../shared/checks.ts';
import { fail, unknown, type Assessment, type Finding, type Findings } from '../shared/findings.ts';
import type { Cluster, Startup } from './cluster.ts';

const eachNode = eachNodeIn<Cluster>();

/** The last write that a stopped node has. */
interface Position {
  /** The cluster's id. */
  uuid: string;
  /** Writes are numbered in the order of their commit. */
  seqno: number;
}

/** A stopped node whose data is known. */
interface Stopped {
  name: string;
  /** `none`: it never was in a cluster. */
  position: Position | 'none';
  /** Deploy would bootstrap the cluster on it. */
  mayBootstrap: boolean;
}

const listNames = (nodes: readonly Startup[]): string => nodes.map(({ host }) => host.name).join(', ');

const isListening = ({ problem, known }: Startup): boolean => problem === undefined && known.mariadb !== 'stopped';

/** A node that doesn't listen, or else why its data is unknown. Only the seed bootstraps without data. */
function readStopped({ host: { name }, problem, facts }: Startup, isSeed: boolean): Stopped | Finding {
  if (problem !== undefined) return problem;
  if (facts['disk.unmounted'] !== undefined) return unknown(`${name} may have newer data on its missing volume`);
  const position = facts['mariadb.position'] ?? '';
  if (position === 'none') return { name, position, mayBootstrap: isSeed };
  if (position === 'adopted') return unknown(`MariaDB on ${name} is stopped; see "Adopted" in the README of mariadb`);
  if (position === 'starting')
    return unknown(`MariaDB on ${name} is starting or stopping; check again when that is done`);
  const [, uuid, seqno] = /^([0-9a-f-]{36}):(-?\d{1,15})$/.exec(position) ?? [];
  if (uuid === undefined) return unknown(`MariaDB on ${name} was not shut down cleanly; deploy finds its last write`);
  return { name, position: { uuid, seqno: Number(seqno) }, mayBootstrap: facts['mariadb.safe-to-bootstrap'] === '1' };
}

function testWithoutQuorum(listening: readonly Startup[]): Findings {
  if (listening.length === 0) return [];
  const text = `MariaDB runs on ${listNames(listening)}, but no node has quorum; see "No quorum" in the README of mariadb`;
  const isCertain = listening.every(({ facts }) => facts['mariadb.wsrep_cluster_status'] !== undefined);
  return isCertain ? fail(text) : unknown(text);
}

function describePosition({ name, position }: Stopped): string {
  return `${name} ${position === 'none' ? 'has no data' : `${position.uuid}:${position.seqno}`}`;
}

/** Why the nodes that may bootstrap the cluster must not. */
function describeRefusal(candidates: readonly Stopped[]): string {
  const names = candidates.map(({ name }) => name).join(' and ');
  if (candidates.length === 0) return 'none can bootstrap the cluster';
  if (candidates.length > 1) return `${names} could each bootstrap the cluster`;
  return `${names} would bootstrap the cluster without the newest data`;
}

/** The value is the only node that can bootstrap without losing writes, or `none`. */
function assessStopped(seed: Stopped, nodes: readonly Stopped[]): Assessment {
  const allow = ({ name }: Stopped): Assessment => ({
    findings: [],
    value: name,
    passText: `MariaDB is not running; deploy bootstraps the cluster on ${name}`,
  });
  const refuse = (reason: string): Assessment => ({
    findings: fail(`MariaDB is stopped on all nodes, ${reason}`),
    value: 'none',
  });

  const positions = nodes.flatMap(({ position }) => (position === 'none' ? [] : [position]));
  const highest = Math.max(...positions.map(({ seqno }) => seqno));
  const hasNewestData = ({ position }: Stopped) => position !== 'none' && position.seqno === highest;
  const newest = nodes.find(hasNewestData);
  if (newest === undefined) return allow(seed);

  const listed = nodes.map(describePosition).join(', ');
  if (new Set(positions.map(({ uuid }) => uuid)).size > 1) {
    return refuse(`with data of different clusters: ${listed}; decide which data to keep`);
  }
  const candidates = nodes.filter(({ mayBootstrap }) => mayBootstrap);
  const [only] = candidates;
  if (only !== undefined && candidates.length === 1 && hasNewestData(only)) return allow(only);

  const remedy =
    seed.position === 'none'
      ? 'run galera_new_cluster there'
      : 'set safe_to_bootstrap: 1 in its grastate.dat, and 0 on the others';
  const advice = `${newest.name} has the newest data: ${remedy}, then deploy again`;
  return refuse(
    `and ${describeRefusal(candidates)}: ${listed}; ${advice}; see "All nodes are down" in the README of mariadb`,
  );
}

export const STARTUP_CHECKS: Check<Cluster>[] = [
  // mariadb.com/kb, Galera Cluster Recovery: safe_to_bootstrap, wsrep_recover.
  {
    id: 'bootstrap',
    title: 'The cluster runs or can be bootstrapped',
    failure: "MariaDB is down and can't be bootstrapped safely",
    criterion: 'a node has quorum; or all are stopped, and only the one with the newest data can bootstrap the cluster',
    assess({ startups }) {
      const running = startups.filter(({ facts }) => facts['mariadb.wsrep_cluster_status'] === 'Primary');
      if (running.length > 0) return { findings: [], value: 'running', passText: `Running on ${listNames(running)}` };

      const others = startups
        .filter((node) => !isListening(node))
        .map((node) => readStopped(node, node === startups[0]));
      const stopped = others.filter((other) => 'position' in other);
      const [seed] = stopped;
      if (seed !== undefined && stopped.length === startups.length) return assessStopped(seed, stopped);
      const unknowns = others.filter((other) => 'answer' in other);
      return { findings: [testWithoutQuorum(startups.filter(isListening)), unknowns], value: 'unknown' };
    },
  },
  // It includes stopped nodes: they are the ones that somebody is about to start.
  // mariadb.com/kb, Galera Cluster System Variables: wsrep_cluster_address.
  eachNode('startups', {
    id: 'restart-safe',
    title: 'All nodes rejoin after a restart',
    failure: 'A restart could split the MariaDB cluster',
    criterion: "no node starts with --wsrep-new-cluster, an empty gcomm:// or one of Bitnami's bootstrap variables",
    isSetting: true,
    gates: ['reboot'],
    test: ({ label, facts: { 'mariadb.bootstrap-setting': setting } }) =>
      setting !== 'none' && fail(`${label} starts with ${setting}, so a restart or reboot could split the cluster`),
    passText: 'No node bootstraps a new cluster when it starts',
  }),
];
