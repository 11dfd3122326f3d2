import * as z from 'zod';
import { listNames } from '../../core/text.ts';
import type { Host } from '../../inventory/index.ts';
import type { HostReport } from '../contract/checks.ts';
import type { Refusal } from '../contract/module.ts';
import type { Choice } from '../contract/plan.ts';
import { LATER_RESTART } from '../shared/checks.ts';
import { DISK } from '../shared/disk.ts';
import { flag, groups, json, readReport, readReports, text, wholeNumber, type ReportOn } from '../shared/facts.ts';
import { cause, fail, unknown, type Finding } from '../shared/findings.ts';
import { adviseOnNetwork } from '../shared/network.ts';
import { SERVER_COUNT, type Site } from '../shared/roles.ts';

/** `rabbit@queue-01` and `rabbit@queue-01.example.org` run on `queue-01`. */
function parseHost(node: string): string {
  return node.slice(node.indexOf('@') + 1).replace(/\..*/, '');
}

/** RabbitMQ reports a word for what it can't measure. */
const bytes = z.number().optional().catch(undefined);

const Queues = z.array(z.object({ name: text, messages: z.number() }));

/** A node in the answer to GET /api/nodes, with its host's name. A stopped one lacks the optional fields. */
const Peer = z.object({
  name: text.transform(parseHost),
  running: z.boolean(),
  partitions: z.array(text).optional(),
  being_drained: z.boolean().optional(),
  mem_alarm: z.boolean().optional(),
  mem_used: bytes,
  mem_limit: bytes,
  disk_free_alarm: z.boolean().optional(),
  disk_free: bytes,
  disk_free_limit: bytes,
});

/** Whether one of the node's own health checks passes. */
const health = flag('holds', 'fails');

/** Only says whether the management API responds: the facts that it gives have several prefixes. */
const BROKER = { program: 'RabbitMQ', key: 'broker', facts: {} };

const SERVER = {
  facts: {
    amqp: flag('listens', 'stopped'),
    /** How a login of the applications' user ended. */
    'amqp.login': text.optional(),
    /** Open connections. Only a node that is in trouble counts them. */
    'amqp.clients': wholeNumber.optional(),
    broker: text,
    'broker.nodes': json(z.array(Peer)),
    /** The nodes that it can't connect to. Only a node that runs but is in trouble tries. */
    'broker.unreachable': text.transform((names) => names.split(' ')).optional(),
    'broker.error': text.optional(),
    'broker.has-data': flag().optional(),
    /** It is stopped, and has its data. */
    'broker.startable': flag().optional(),
    /** The data directory of an adopted node, if it has lost its data. */
    'broker.empty': text.optional(),
    'broker.cluster_name': text,
    'broker.rabbitmq_version': text,
    'broker.alarms': health,
    /** The alarms of all nodes. Only reported while a node or a queue replica is missing. */
    'broker.alarmed': json(z.array(z.object({ node: text.transform(parseHost), resource: text }))).optional(),
    'broker.vhosts': health,
    'broker.critical': health,
    /** The stable feature flags that are off, or `none`. */
    'broker.flags-off': text,
    'vhost.name': text,
    /** Its default queue type, or `missing`. */
    'vhost.type': text,
    /** Quorum queues: all, those with replicas offline, and those with too few replicas. */
    'queues.count': wholeNumber,
    'queues.short': wholeNumber,
    'queues.few': wholeNumber,
    'queues.classic': wholeNumber,
    /** The first of those that are short, or else of those with too few. */
    'queues.named': text.default(''),
    /** The first of those without a majority. */
    'queues.lost': json(z.array(text)).optional(),
    /** This node runs, but none of its replicas does. */
    'queues.stopped': flag().optional(),
    /** The fullest queues of each kind, and how many have no statistics. */
    'queues.backlog': json(z.object({ largest: Queues, unconsumed: Queues, dead: Queues, uncounted: z.number() })),
    /** The host that leads the first quorum queue, if there is one. Queues are sorted by virtual host, then by name. */
    'queues.first-leader': text.optional(),
    /** Missing without any queue. */
    'queues.leaders': groups(z.object({ host: text, leads: wholeNumber })).optional(),
  },
};

const HAPROXY = {
  program: 'HAProxy',
  key: 'entry',
  facts: {
    /** The name of the cluster that a login reached. */
    cluster: text,
    /** The nodes that it routes to. An adopted HAProxy may have no statistics, or its own names for them. */
    up: text.optional(),
    /** Those of them that get no new clients, because another has fewer. */
    busier: text.optional(),
  },
};

/** How a login through HAProxy ended. */
const LOGIN = { facts: { entry: text } };

export type Server = ReportOn<typeof SERVER>;
export type Haproxy = ReportOn<typeof HAPROXY>;

function readServer(host: Host, reports: readonly HostReport[]): Server {
  const server = readReport(SERVER, host, reports);
  const { label, problem } = readReport(BROKER, host, reports);
  // A node that accepts clients is running, even when its management API is closed.
  const isOnlyApiClosed = server.known.broker === 'stopped' && server.known.amqp === true;
  return { ...server, problem: isOnlyApiClosed ? fail(`${label} refuses the health check`) : problem };
}

const isRunning = ({ known }: Server) => known.amqp === true || known['broker.unreachable'] !== undefined;

/** A node that reaches no other, although some run. If none does, they are the cause. */
function findCutOff(server: Server, servers: readonly Server[]): Finding | undefined {
  const { 'broker.unreachable': unreachable = [], 'amqp.clients': clients = 0, broker } = server.known;
  const others = servers.filter((other) => other !== server);
  if (!others.some(isRunning) || others.some(({ host }) => !unreachable.includes(host.name))) return undefined;
  const state = broker === 'stopped' ? 'has paused' : 'is cut off';
  return cause(`${server.label} ${state}: it can't reach ${listNames(others.map(({ label }) => label))}`, {
    fix: adviseOnNetwork('25672'),
    // It confirms none of their messages, and nothing makes them connect to another node.
    ...(clients > 0 && { isOutage: true }),
  });
}

/** A node that accepts clients, although a part of it has crashed, as after a full disk. Only a restart helps. */
function findCrashed(server: Server, servers: readonly Server[]): Finding | undefined {
  const { label, known } = server;
  const others = servers.filter((other) => other !== server);
  const isPartitioned = others.some(
    (other) => isRunning(other) && known['broker.unreachable']?.includes(other.host.name),
  );
  if (known.amqp !== true || known.broker === 'silent' || isPartitioned) return undefined;
  // A stopped node can't report which nodes are running, so we only ask the nodes that are not stopped.
  const views = others.filter((other) => other.known.broker !== 'stopped').map((other) => other.known['broker.nodes']);
  const hasLeft =
    views.length > 0 && views.every((view) => view?.some(({ name, running }) => name === label && !running));
  const lacksReplicas = (node: Server) => node.known['queues.stopped'] === true;
  if (!hasLeft && !lacksReplicas(server)) return undefined;
  const state = hasLeft ? 'has dropped out of the cluster' : 'its queue replicas have stopped';
  return {
    ...cause(`RabbitMQ on ${label} is running, but ${state}`),
    ...(servers.filter(lacksReplicas).length > 1 && { isOutage: true }),
    stopped: { service: 'RabbitMQ', host: label, isHung: true, hasLeft: true },
  };
}

/** A node that responds either to clients or through its API. It is only at fault if it can't be waiting for another. */
function findHalfSilent(server: Server, servers: readonly Server[]): Finding | undefined {
  const { label, known } = server;
  const states = [known.broker, known['amqp.login']];
  if (!states.includes('answers') || !states.includes('silent')) return undefined;
  const text = `RabbitMQ on ${label} is not responding ${known.broker === 'silent' ? 'through its management API' : 'to clients'}`;
  const areOthersFine = servers.every(
    (other) => other === server || other.known['broker.nodes']?.every(({ running }) => running),
  );
  return areOthersFine ? { ...fail(text), stopped: { service: 'RabbitMQ', host: label, isHung: true } } : unknown(text);
}

/** Such a node passes HAProxy's health check, and so still gets new clients unless it is busier than another. */
function findFull({ label, known }: Server, proxies: readonly Haproxy[]): Finding | undefined {
  if (known['amqp.login'] !== 'full') return undefined;
  const isRouted = proxies
    .filter((proxy) => proxy.problem !== undefined || proxy.known.busier?.split(',').includes(label) !== true)
    .map((proxy) => proxy.known.up?.split(',') ?? [])
    .some((routes) => routes.includes(label) || routes.length === SERVER_COUNT);
  return cause(`RabbitMQ on ${label} has no free connection`, {
    fix: 'Restart the application that holds them, or raise the connection limit.',
    ...(isRouted && { isOutage: true }),
  });
}

/** Only a deployed node can be kept from its clients until it has joined the others. */
function findEmpty({ label, known: { 'broker.empty': directory } }: Server): Finding | undefined {
  if (directory === undefined) return undefined;
  const danger = `RabbitMQ on ${label} has no data, so it would start a cluster of its own`;
  return {
    ...cause(`${directory} has lost its data on ${label}`, {
      fix: 'See "An adopted node has lost its data" in the README of rabbitmq.',
    }),
    stopped: { service: 'RabbitMQ', host: label, danger },
  };
}

/** Why applications can't log in through a HAProxy that is running. */
function findProblemBehind({ label, known }: Haproxy, login: string | undefined): Finding | undefined {
  switch (login) {
    case 'wrong-password':
      return unknown(`Wrong password for RabbitMQ through ${label}`);
    case 'full':
    case 'refuses':
      return fail(`RabbitMQ rejects connections through ${label}`);
    case 'closed':
      return fail(`${label} routes to no node (see its log for failed health checks)`);
    case 'silent':
      // Without statistics, HAProxy itself may be the problem.
      return known.up === undefined ? undefined : fail(`RabbitMQ is not responding through ${label}`);
    default:
      return undefined;
  }
}

function readProxy(host: Host, reports: readonly HostReport[]): Haproxy {
  const proxy = readReport(HAPROXY, host, reports);
  const login = readReport(LOGIN, host, reports).known.entry;
  return { ...proxy, problem: findProblemBehind(proxy, login) ?? proxy.problem };
}

/** Combines the hosts' answers. */
export function readCluster({ servers, proxies }: Site<'servers' | 'proxies'>, reports: readonly HostReport[]) {
  const nodes = servers.map((host) => readServer(host, reports));
  const entries = proxies.map((host) => readProxy(host, reports));
  return {
    servers: nodes.map((node) => ({
      ...node,
      problem:
        findCutOff(node, nodes) ??
        findCrashed(node, nodes) ??
        findFull(node, entries) ??
        findHalfSilent(node, nodes) ??
        findEmpty(node) ??
        node.problem,
    })),
    proxies: entries,
    disks: readReports(DISK, servers, reports),
    restarts: readReports(LATER_RESTART, servers, reports),
  };
}

/** The cluster as its nodes and proxies report it. */
export type Cluster = ReturnType<typeof readCluster>;

/**
 * Chooses the node whose cluster the other nodes join. That is the responding node with the largest cluster. Without such a node,
 * the first node may start a new cluster, but only if it is certain that no other node has data. Otherwise PARTNER is empty,
 * and only nodes with data may start.
 */
export function chooseForDeploy({ servers }: Cluster): Choice | Refusal {
  const count = ({ known }: Server) => known['broker.nodes']?.length ?? 0;
  const [largest] = servers.filter((server) => count(server) > 0).sort((a, b) => count(b) - count(a));
  const isNew = servers.slice(1).every(({ known }) => known.broker === 'stopped' && known['broker.has-data'] !== true);
  // We only choose the largest cluster if we know the state of every node. A node can only rejoin while its queues have a
  // majority. Also, a node that doesn't respond may be in another cluster.
  const isKnown = servers.every(({ known }) => ['answers', 'stopped', 'wrong-password'].includes(known.broker ?? ''));
  const partner = (isKnown ? largest : undefined) ?? (isNew ? servers[0] : undefined);
  if (partner !== undefined) return { inputs: { PARTNER: partner.label } };
  const rejecting = servers.find(({ known }) => known.broker === 'wrong-password');
  if (rejecting !== undefined && largest === undefined) {
    return {
      reason: `Wrong password for the monitoring user on ${rejecting.label}, or the user is missing there.`,
      fix: "Correct MONITOR_PASSWORD in rabbitmq.env on the worker's machine (mode 0600), then try again.",
    };
  }
  // A deploy starts one node at a time, and that node would wait in vain for the others.
  if (servers.every((server) => server.known.broker === 'stopped' && !isRunning(server))) {
    return {
      reason: 'RabbitMQ is stopped on every node, and at least one node has data.',
      fix: 'Type `repair rabbitmq`.',
    };
  }
  return { inputs: { PARTNER: '' } };
}

/**
 * Chooses the node that a failover or drill takes out. That is the leader of the first quorum queue, so that the next failover
 * takes another node. Without such a queue, it is the last node.
 */
export function chooseForFailover({ servers }: Cluster): Choice | Refusal {
  const view = servers.find(({ known }) => known['queues.count'] !== undefined);
  const node = servers.find(({ label }) => label === view?.known['queues.first-leader']) ?? servers.at(-1);
  if (view !== undefined && node !== undefined) return { hosts: [node.host.name] };
  return { reason: 'No RabbitMQ node has reported its queues.', fix: 'Type `status rabbitmq` to see all checks.' };
}
