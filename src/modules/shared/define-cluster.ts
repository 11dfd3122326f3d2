import { findOrchestrator, type Host } from '../../inventory/index.ts';
import { listGating } from '../contract/checks.ts';
import type { Module, Refusal, Restarted, Role } from '../contract/module.ts';
import type { Choice, Inputs } from '../contract/plan.ts';
import { defineModule, type Choose, type Definition, type Tasks } from './define-module.ts';
import { clusterInputs } from './inputs.ts';
import { findProbeHost, listMembers, type Site } from './roles.ts';
import { checksStep, type ScriptTask, type Task } from './steps.ts';

/** How a cluster loses a node and gets it back: in a failover, drill, restart or reboot. See scripts/lib/life-cycle.sh. */
export interface NodeLifeCycle<R extends string, State = never> {
  /** `name=address` of each endpoint that the test writes go through. */
  endpoints: (site: Site<R>) => string[];
  /** The host that sends them; default: the orchestrator. */
  probeHost?: (site: Site<R>) => Host;
  /** Chooses the one host whose node a failover or drill takes out. */
  choose: (state: State) => Choice | Refusal;
  /** Longest acceptable time without an acknowledged write. More is a warning, more than 60 s a failure. */
  outageSeconds: { failover: number; drill: number };
  titles: { failover: string; drill: string; rejoin: string };
  /** Default: 120 s to leave, 180 s to rejoin. */
  timeoutSeconds?: { leave: number; rejoin: number };
  /** Hosts besides the servers that leave before a reboot. The first server runs the scripts, with their name as NODE. */
  workers?: (site: Site<R>) => Host[];
  /** Lets the node catch up, if it doesn't by itself. That may take hours, so the test writes stop first. */
  catchUp?: (site: Site<R>) => Task;
  /** What else a drill kills once the node is back. */
  moreDrills?: Tasks<R>;
}

/** A replicated service on the hosts of the role `servers`, perhaps behind those of the role `proxies`. */
export interface ClusterDefinition<R extends string, State> extends Definition<R, State> {
  roles: Readonly<Record<R, Role>>;
  /** Afterwards all checks must pass within `verifySeconds`. */
  deploy: Tasks<R>;
  /** Default: 60. */
  verifySeconds?: number;
  /** Afterwards all checks must pass. */
  validate?: Tasks<R>;
  /** With it, the module has the operations `failover` and `drill`, and needs a scripts/lib/node.sh. */
  node?: NodeLifeCycle<R, NoInfer<State>>;
  remove?: Tasks<R>;
}

const TIMEOUT_SECONDS = { leave: 120, rejoin: 180 };

/**
 * Tasks that start test writes, stop them (whatever happened) and report the outage, and fail when it was too long.
 * Their script also gets `inputs`.
 */
export function writeProbeTasks(host: Host, endpoints: string[], outageSeconds: number, inputs: Inputs = {}) {
  const task = (id: string, title: string, action: string, timeoutSeconds: number): ScriptTask => ({
    id,
    title,
    risk: 'safe',
    script: 'write-probe.sh',
    on: [host],
    inputs: { ACTION: action, ENDPOINTS: endpoints, OUTAGE_SECONDS: String(outageSeconds), ...inputs },
    timeoutSeconds,
  });
  return {
    // It may install the service's client, after waiting for apt.
    start: task('probe-start', 'Start test writes', 'start', 900),
    stop: { ...task('probe-stop', 'Stop test writes', 'stop', 120), always: true },
    verdict: { ...task('verdict', 'Measure the outage', 'verdict', 20), risk: 'none', mode: 'read' },
  } satisfies Record<string, ScriptTask>;
}

/** Check, start test writes, take a node out, bring it back (whatever happened), check again, and measure the outage. */
function failoverTasks<R extends string>(
  verb: 'failover' | 'drill',
  { name, checks }: Pick<Module, 'name' | 'checks'>,
  node: NodeLifeCycle<R | 'servers'>,
): Tasks<R | 'servers'> {
  const { outageSeconds, titles, timeoutSeconds = TIMEOUT_SECONDS } = node;
  const must = listGating(checks, 'failover');
  const isDrill = verb === 'drill';
  return (site) => {
    const probeHost = node.probeHost?.(site) ?? findProbeHost(name, site);
    const probe = writeProbeTasks(probeHost, node.endpoints(site), outageSeconds[verb]);
    const inputs = (host: Host) => ({ MODULE: name, NODE: host.name });
    // Of all servers, only the one that the approved plan names is changed.
    const leave: ScriptTask = {
      id: isDrill ? 'kill' : 'switch',
      title: titles[verb],
      effect: `Writes stop for up to ${outageSeconds[verb]} s`,
      script: `${verb}-server.sh`,
      on: site.servers,
      inputs,
      timeoutSeconds: timeoutSeconds.leave,
      onlyChanged: true,
      choice: 'failover',
    };
    const rejoin: ScriptTask = {
      id: 'recover',
      title: titles.rejoin,
      script: 'recover-server.sh',
      on: site.servers,
      inputs,
      timeoutSeconds: timeoutSeconds.rejoin,
      always: true,
    };
    const after = checksStep('after', 'Wait until the cluster is healthy', must, 120);
    return [
      checksStep('before', 'Preflight checks', must, 0),
      { ...probe.start, choice: 'probe' },
      leave,
      rejoin,
      ...(isDrill ? (node.moreDrills?.(site) ?? []) : []),
      ...(node.catchUp === undefined ? [after, probe.stop] : [probe.stop, node.catchUp(site), after]),
      probe.verdict,
    ];
  };
}

/** The tasks around a restart or reboot. Only the host can tell whether that stops its node, and whether it is the primary. */
function restartTasks<R extends string>(
  { name, title }: Pick<Module, 'name' | 'title'>,
  node: NodeLifeCycle<R | 'servers'>,
  site: Site<R | 'servers'>,
  { host, service = '' }: Restarted,
): { leave: Task[]; rejoin: Task[] } {
  const { workers, timeoutSeconds = TIMEOUT_SECONDS } = node;
  const isNamed = (one: Host) => one.name === host;
  const isWorker = service === '' && workers?.(site).some(isNamed) === true;
  const on = isWorker ? [site.servers[0]] : site.servers.filter(isNamed);
  if (on.length === 0) return { leave: [], rejoin: [] };

  const onNode = { on, of: name, inputs: { MODULE: name, NODE: host, RESTARTED_SERVICE: service } };
  const leave: ScriptTask = {
    ...onNode,
    id: `leave-${name}`,
    title: `Move work off the ${title} node`,
    script: 'leave-server.sh',
    timeoutSeconds: timeoutSeconds.leave,
  };
  const rejoin: ScriptTask = {
    ...onNode,
    id: `rejoin-${name}`,
    title: `Bring the ${title} node back`,
    script: 'recover-server.sh',
    timeoutSeconds: timeoutSeconds.rejoin,
    always: true,
  };
  // Test writes from one of the cluster's own hosts would not survive its reboot.
  const probeHost = node.probeHost === undefined ? findOrchestrator(site) : undefined;
  if (probeHost === undefined) return { leave: [leave], rejoin: [rejoin] };

  const probe = writeProbeTasks(probeHost, node.endpoints(site), node.outageSeconds.failover, { NODE: host });
  const measure = (task: ScriptTask): ScriptTask => ({
    ...task,
    id: `${task.id}-${name}`,
    title: `${task.title} to ${title}`,
    of: name,
    measures: leave.id,
  });
  return { leave: [measure(probe.start), leave], rejoin: [rejoin, measure(probe.stop)] };
}

/** Passes the name of the chosen node to the test writes as the input LEAVING, so that they can write to that node. */
function tellProbe<State>(choose: (state: State) => Choice | Refusal): Choose<State> {
  return (state) => {
    const choice = choose(state);
    return 'reason' in choice ? choice : { inputs: { LEAVING: choice.hosts?.[0] ?? '' } };
  };
}

/** Makes a module of a cluster's definition. It requires `base`, and its scripts also get the inputs of `clusterInputs`. */
export function defineCluster<R extends string, State>(cluster: ClusterDefinition<R | 'servers', State>): Module {
  const { deploy, verifySeconds = 60, validate, node, remove, ...definition } = cluster;
  const allChecks = cluster.checks.map(({ id }) => id);
  const verify = (seconds: number) => checksStep('checks', 'Verify', allChecks, seconds);
  return defineModule<State, R | 'servers'>({
    requires: ['base'],
    ...definition,
    ...(node && {
      choices: { ...cluster.choices, failover: node.choose, probe: tellProbe(node.choose) },
      leave: (site, restarted) => restartTasks(cluster, node, site, restarted).leave,
      rejoin: (site, restarted) => restartTasks(cluster, node, site, restarted).rejoin,
    }),
    hosts(site) {
      const probeHost = node && (node.probeHost?.(site) ?? findOrchestrator(site));
      const members = listMembers(cluster.roles, site);
      return probeHost === undefined ? members : [...members, probeHost];
    },
    inputs: (site) => ({ ...clusterInputs(site), ...cluster.inputs?.(site) }),
    operations: {
      deploy: (site) => [...deploy(site), verify(verifySeconds)],
      ...(node && { failover: failoverTasks('failover', cluster, node), drill: failoverTasks('drill', cluster, node) }),
      ...(validate && { validate: (site) => [...validate(site), verify(0)] }),
      ...cluster.operations,
      ...(remove && { remove }),
    },
  });
}
