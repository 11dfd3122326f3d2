import { CommandError } from '../../core/errors.ts';
import { findOrchestrator, select, type Host, type Selector } from '../../inventory/index.ts';
import { CANARIES, listAlike } from '../../modules/base/batches.ts';
import { listGating, ONE_PRIMARY } from '../../modules/contract/checks.ts';
import type { Module, Role } from '../../modules/contract/module.ts';
import type { Inputs, Plan, Stage, Step } from '../../modules/contract/plan.ts';
import { hostServices } from '../../modules/services/index.ts';
import { withoutSource } from '../../modules/shared/ports.ts';
import { checksStep, expandTask, type ScriptTask } from '../../modules/shared/steps.ts';
import { ALL } from '../grammar/spec.ts';
import { locksOn, modulesOn } from './locks.ts';
import type { PlannedRun, PlanSources } from './plan.ts';
import { checksAround, rebootRequirement, rebootSteps, withLifeCycle } from './reboot.ts';
import { modulesWithRole } from './roles.ts';
import { planOfStages } from './stages.ts';

/** The timeout of a download or an installation. A new kernel takes longest if its modules are built on the host. */
const PACKAGES_SECONDS = 1800;
const SERVICES_SECONDS = 900;

/** How long the replicas may take to follow a new primary. */
const REPLICATION_SECONDS = 300;

const matches = (host: Host, selector: Selector) => select({ hosts: [host] }, selector).length > 0;

const listRoles = ({ roles = {} }: Module): Role[] => Object.values(roles);

function rebootIfNeeded(host: Host): Step[] {
  const unreachableFix = `If it hangs, use \`reboot ${host.name} --hard\`. Once it is back, resume the run.`;
  return rebootSteps(host).map((step) => ({
    ...step,
    title: step.title.replace(host.name, 'the host'),
    ...(step.effect && { effect: 'hosts without a cluster are down while they reboot' }),
    onlyFor: 'reboot',
    unreachableFix,
  }));
}

/**
 * Checks again that the cluster can spare the host, because the cluster may have changed during the installation. By
 * then, the host's node has left its cluster. In a cluster with a primary, that node is a healthy replica, so the
 * module's checks must pass as well. In other clusters, a node that has left makes those checks fail.
 */
function finalCheck({ name, checks }: Module, host: Host): Step {
  const must = checks.some(({ id }) => id === ONE_PRIMARY) ? listGating(checks, 'restart') : [];
  const step = checksStep(`peers-${name}`, `Check that ${name} can still spare it`, must, REPLICATION_SECONDS);
  return { ...step, kind: 'can-spare', of: name, without: host.name, onlyFor: name };
}

/** All steps that a host may need in its turn. `inputs` tell update-host.sh what to look for. */
function listSteps(host: Host, inputs: Inputs, sources: PlanSources): Step[] {
  const action = (id: string, title: string, task: Partial<ScriptTask>) =>
    expandTask(
      {
        id,
        title,
        script: 'update-host.sh',
        on: [host],
        getsApproved: true,
        timeoutSeconds: SERVICES_SECONDS,
        ...task,
      },
      { name: hostServices.name, inputs: { ...inputs, ACTION: id, APPROVED: [] } },
    );
  const clusters = modulesWithRole(host.name, sources).filter((module) => modulesOn(host, sources).includes(module));
  // The module `base` is not checked, because that would suppress its alerts for all hosts while any host has its turn.
  const checks = [...clusters, hostServices].map((module) => checksAround(module, host, 'work'));
  const finalChecks = clusters.filter(({ leave }) => leave !== undefined).map((module) => finalCheck(module, host));
  const forPackages = { onlyFor: 'packages', timeoutSeconds: PACKAGES_SECONDS };
  const work = [
    action('install', 'Install the packages', {
      ...forPackages,
      effect: 'Services restart, one node of a cluster at a time',
    }),
    ...finalChecks,
    action('restart', 'Restart services, or prepare the reboot', { onlyFor: 'restart', redactsAll: true }),
    ...rebootIfNeeded(host),
    action('finish', 'Start what was running before', { always: true, redactsAll: true }),
  ];
  return [
    action('download', 'Download the packages', { ...forPackages, risk: 'safe' }),
    ...clusters.flatMap((module) => rebootRequirement(module, host)).map((step) => ({ ...step, onlyFor: 'reboot' })),
    ...checks.map(({ before }) => before),
    ...withLifeCycle(work, { host: host.name }, sources),
    ...checks.map(({ after }) => after),
  ];
}

/** Puts a prefix on a step's ID, and on those of the steps that it refers to. */
function withPrefix(step: Step, prefix: string): Step {
  const renamed = { ...step, id: prefix + step.id };
  if (renamed.kind === 'checks' && renamed.asBefore !== undefined) renamed.asBefore = prefix + renamed.asBefore;
  if (renamed.kind === 'script' && renamed.measures !== undefined) renamed.measures = prefix + renamed.measures;
  return renamed;
}

/** Reserve and build servers go first, as a trial. The orchestrator goes last, since it sends the test writes. */
function findPhase(host: Host, { inventory }: PlanSources): number {
  if (host === findOrchestrator(inventory)) return 2;
  return CANARIES.some((selector) => matches(host, selector)) ? 0 : 1;
}

function planTurns(
  command: Pick<Plan, 'title' | 'verb' | 'subject'>,
  hosts: readonly Host[],
  getInputs: (host: Host) => Inputs,
  sources: PlanSources,
): PlannedRun {
  const turns = hosts
    .map((host) => {
      const modules = modulesWithRole(host.name, sources).map(({ name }) => name);
      const alike = listAlike(host, sources.inventory).length > 1 ? [`${host.role}/${host.subrole}`] : [];
      // The same role and subrole count as a cluster here only outside of modules, so that no group is counted twice.
      const weight = Math.max(modules.length, alike.length);
      return { host, weight, place: { phase: findPhase(host, sources), clusters: [...modules, ...alike] } };
    })
    // Within a phase, the hosts that belong to the most clusters come first, because other hosts have to wait for them.
    .sort((a, b) => a.place.phase - b.place.phase || b.weight - a.weight)
    .map(({ host, place }, index) => {
      const prefix = `${index + 1}-`;
      const steps = listSteps(host, getInputs(host), sources).map((step) => withPrefix(step, prefix));
      const preparation = command.verb === 'update' ? { preparation: `${prefix}download` } : {};
      const stage: Stage = {
        id: host.name,
        module: hostServices.name,
        title: host.name,
        requires: [],
        requiredChecks: [],
        steps: steps.map(({ id }) => id),
        locks: locksOn(modulesOn(host, sources)),
        turn: { host: host.name, ...place, survey: `${prefix}install`, ...preparation },
      };
      return { stage, steps };
    });
  return { plan: { ...planOfStages(command, turns), module: hostServices.name } };
}

/** The hosts on which a module runs something. Throws ConfigError when the inventory lacks them. */
function listOwnHosts(module: Module, { inventory }: PlanSources): Host[] {
  const hosts = module.hosts(inventory);
  if (module.isPerHost === true) return hosts;
  const roles = listRoles(module).filter(({ ports }) => ports !== undefined);
  if (roles.length === 0) return hosts.filter((host) => host !== findOrchestrator(inventory));
  return hosts.filter((host) => roles.some((role) => matches(host, role.hosts)));
}

/** Plans the update of a host, of a module's hosts, or of all. Only the preview shows what each of them needs. */
export function planUpdate(
  { target, 'all-packages': allPackages }: { target: string; 'all-packages'?: true | undefined },
  sources: PlanSources,
): PlannedRun {
  const { inventory, modules } = sources;
  const module = modules.find(({ name }) => name === target);
  const hosts = module ? listOwnHosts(module, sources) : select(inventory, target === ALL ? {} : { name: target });
  const chooseRestarts = (name: string) => {
    if (name === target) return 'outdated';
    return inventory.platform.hosts.manualRestart.includes(name) ? 'none' : 'unless-vault';
  };
  const getInputs = ({ name }: Host) => ({
    PACKAGES: allPackages ? 'all' : 'security',
    RESTARTS: chooseRestarts(name),
    NODE_PORTS: [],
  });
  const title = `update ${target}${allPackages ? ' --all-packages' : ''}`;
  return planTurns(
    { title, verb: 'update', subject: target === ALL ? 'all hosts' : target },
    hosts,
    getInputs,
    sources,
  );
}

/**
 * Returns the ports by which the module's node is found on the host, or none if the host has no such node. An adopted
 * ProxySQL may serve its clients on any of these ports.
 */
function listNodePorts({ name, roles = {}, adoption }: Module, host: Host): string[] {
  return Object.entries(roles).flatMap(([role, { hosts, ports }]) => {
    const own = ports?.[name]?.map(withoutSource);
    if (own === undefined || !matches(host, hosts)) return [];
    const adopted = (adoption?.ports[role] ?? []).map((port) => port.replace('?', ''));
    return [...new Set([...own, ...adopted])];
  });
}

/** Plans the restart of every node of a cluster, but not of its HAProxy, which it shares. Throws CommandError for other modules. */
export function planRollingRestart(module: Module, sources: PlanSources): PlannedRun {
  const { name } = module;
  if (module.leave === undefined || module.roles === undefined) {
    throw new CommandError(`${name} has no nodes to restart.`, {
      code: 'KEYBUZZ_VERB_NOT_OFFERED',
      fix: 'To restart a single service, type `restart <host> <service>`.',
    });
  }
  const hosts = module.hosts(sources.inventory).filter((host) => listNodePorts(module, host).length > 0);
  const getInputs = (host: Host) => ({ PACKAGES: 'none', RESTARTS: 'node', NODE_PORTS: listNodePorts(module, host) });
  return planTurns({ title: `restart ${name}`, verb: 'restart', subject: name }, hosts, getInputs, sources);
}
