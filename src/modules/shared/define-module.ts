import { DefectError } from '../../core/errors.ts';
import { select, type Host, type Inventory, type Platform, type Selector } from '../../inventory/index.ts';
import { importsCredentials } from '../contract/adopted.ts';
import { TRANSFER_SECONDS, type BackupSource } from '../contract/backups.ts';
import type { HostReport } from '../contract/checks.ts';
import type { Adoption, Module, Operation, Refusal, Restarted, Role, Roles } from '../contract/module.ts';
import { type Choice, type Inputs, type Step, BOT_ITSELF } from '../contract/plan.ts';
import { runCheck, type Check } from './checks.ts';
import { assessClusterPorts, CLUSTER_PORTS, listClusterPortProbes } from './cluster-ports.ts';
import { guardNodes } from './guards/index.ts';
import { backupInputs, clusterInputs } from './inputs.ts';
import { hasClusterPorts } from './ports.ts';
import { chooseRepair, listRepairTasks, withSafeRepair, type Repair } from './repairs.ts';
import { findSite, listMembers, selectMembers, withAnySize, type Site } from './roles.ts';
import { checksStep, expandScript, expandTask, type HostScript, type ScriptTask, type Task } from './steps.ts';

/** Returns a module's tasks for a command, in order. `host` is the host that the command names, if any. */
export type Tasks<R extends string> = (site: Site<R>, host?: string) => Task[];

/** Compares the hosts, and makes a choice for a task. `hosts` are the names of that task's hosts. */
export type Choose<State> = (state: State, hosts: readonly string[]) => Choice | Refusal;

/** A source of backups with its hosts. `stores` has the backup host, or is empty on a platform without one. */
interface SourceSite extends Pick<BackupSource, 'name' | 'hosts'> {
  stores: readonly Host[];
  platform: Platform;
}

/** By default, the script of such a task runs on all hosts of the source, and may take TRANSFER_SECONDS. */
type BackupTasks = (source: SourceSite) => (Step | (Omit<ScriptTask, 'on' | 'timeoutSeconds'> & Partial<HostScript>))[];

/**
 * A module's backup as its author writes it. The hosts of the module's first role are one source, which has the
 * module's name. BackupSource explains the fields.
 */
export interface Backup extends Pick<BackupSource, 'schedule' | 'stream' | 'onlyAdds' | 'packages'> {
  /** Selects hosts outside the cluster. Each of these hosts is a source of its own, which has the host's name. */
  standalone?: Selector;
  /** Returns the inputs that all scripts get, in addition to SOURCE, BACKUP_ADDRESS and those of `clusterInputs`. */
  inputs?: (source: SourceSite) => Inputs;
  access: BackupTasks;
  fetch?: BackupTasks;
  replace?: BackupTasks;
}

type Derived =
  | 'backups'
  | 'roles'
  | 'hosts'
  | 'probes'
  | 'outsideProbes'
  | 'tracesProbe'
  | 'checks'
  | 'assess'
  | 'operations'
  | 'adoption'
  | 'leave'
  | 'rejoin'
  | 'catchUp'
  | 'chooseRepair'
  | 'choose';
type Defaulted = 'requires' | 'locks' | 'credentials' | 'guard';

/** A module as its author writes it. Its functions get the hosts of its roles, and the platform. */
export interface Definition<R extends string, State>
  extends Omit<Module, Derived | Defaulted>, Partial<Pick<Module, Defaulted>> {
  roles?: Readonly<Record<R, Role>>;
  /** Returns every host that the module touches. Defaults to the hosts of its roles. */
  hosts?: (site: Site<R>) => readonly Host[];
  /** Returns the inputs that all of the module's scripts get, in addition to HOST and ADDRESS. */
  inputs?: (site: Site<R>) => Inputs;
  /** Returns the status scripts, whose reports `read` gets. */
  status: (site: Site<R>) => HostScript[];
  /** Parses the facts of the status scripts into the state that the checks judge. */
  read: (site: Site<NoInfer<R>>, reports: readonly HostReport[]) => State;
  checks: readonly Check<State>[];
  /** The module's tasks by command, such as `deploy` or `deploy --prune`. */
  operations?: Readonly<Record<string, Tasks<R>>>;
  /** A module with repairs also gets the operation `repair`, whether it is deployed or adopted. */
  repairs?: readonly Repair<NoInfer<R>, NoInfer<State>>[];
  /** The decisions that compare hosts, by name. A task names one in its field `choice`. */
  choices?: Readonly<Record<string, Choose<NoInfer<State>>>>;
  /** A module with this field also needs a driver in scripts/lib/backup. See src/modules/backup/README.md. */
  backup?: Backup;
  /** A module with this field also gets the operations `adopt` and `adopt --undo`. */
  adoption?: Omit<Adoption, 'repair'> & { repair?: { check: string; purpose: string; tasks: Tasks<R> } };
  leave?: (site: Site<R>, restarted: Restarted) => Task[];
  rejoin?: (site: Site<R>, restarted: Restarted) => Task[];
  catchUp?: (site: Site<R>, restarted: Restarted) => Task[];
}

/** The steps of `adopt`, or of `adopt --undo`. They change no service. */
function adoptionSteps(module: Module, ports: Adoption['ports'], isUndo: boolean): Operation {
  const { name, roles = {} } = module;
  return (inventory) => {
    const portsByHost = new Map(
      Object.entries(roles).flatMap(([role, { hosts }]) =>
        role in ports ? select(inventory, hosts).map((host) => [host, ports[role] ?? []] as const) : [],
      ),
    );
    const onHosts = expandTask(
      {
        id: 'services',
        title: isUndo ? 'Forget the services' : 'Record the services',
        script: 'base/adopt-services.sh',
        on: [...portsByHost.keys()],
        inputs: (host) => ({ PORTS: portsByHost.get(host) ?? [] }),
        timeoutSeconds: 60,
      },
      { name, inputs: { ACTION: isUndo ? 'undo' : 'adopt' } },
    );
    const services = portsByHost.size === 0 ? [] : [onHosts];
    const where = { places: [BOT_ITSELF], targets: [], onlyChanged: false };
    const record = { kind: 'adopt' as const, id: 'adopt', risk: 'disruptive' as const, ...where, module: name, isUndo };
    if (isUndo) {
      const effect = 'No service changes now, but deploy can change them later';
      return [...services, { ...record, title: 'Forget the adoption', effect }];
    }
    return [
      { ...checksStep('checks', 'Check health', [], 0), isRequirement: true, isStrict: true },
      ...services,
      importsCredentials(module)
        ? {
            ...record,
            title: 'Import the credentials',
            effect: 'No service changes now, but failover can stop them later',
          }
        : { ...record, title: 'Record the adoption', effect: 'Turns on alerts; nothing changes on the hosts' },
    ];
  };
}

/** Adds the operations `adopt` and `adopt --undo` to a module. `expand` turns the module's tasks into an operation. */
function withAdoption<R extends string>(
  module: Module,
  { repair, ...adoption }: NonNullable<Definition<R, never>['adoption']>,
  expand: (tasks: Tasks<R>) => Operation,
): Module {
  return {
    ...module,
    adoption: { ...adoption, ...(repair && { repair: { ...repair, operation: expand(repair.tasks) } }) },
    operations: {
      ...module.operations,
      adopt: adoptionSteps(module, adoption.ports, false),
      'adopt --undo': adoptionSteps(module, adoption.ports, true),
    },
  };
}

/** Adds the check `cluster-ports` to a module that has ports which only its cluster may use. */
function withClusterPorts(module: Module): Module {
  const { roles = {} } = module;
  if (!hasClusterPorts(roles)) return module;
  return {
    ...module,
    checks: [...module.checks, CLUSTER_PORTS],
    outsideProbes: (inventory) => listClusterPortProbes(roles, inventory),
    assess(inventory, reports) {
      const outsiders = listClusterPortProbes(roles, inventory).map(({ host }) => host);
      const own = reports.filter(({ host }) => !outsiders.includes(host));
      return [...module.assess(inventory, own), assessClusterPorts(roles, inventory, reports)];
    },
  };
}

/** Returns a module's sources of backups. Unlike an operation, a backup accepts any number of hosts. */
function listBackupSources(kind: string, roles: Roles, backup: Backup, inventory: Inventory): BackupSource[] {
  const { standalone, inputs, access, fetch, replace, ...settings } = backup;
  const defineSource = (name: string, hosts: readonly Host[]): BackupSource => {
    const site = { name, hosts, stores: select(inventory, { role: 'backup' }), platform: inventory.platform };
    const owner = {
      name: kind,
      inputs: { ...clusterInputs({ servers: hosts }), ...backupInputs(inventory), SOURCE: name, ...inputs?.(site) },
    };
    const expand = (tasks?: BackupTasks) =>
      tasks?.(site).map((task) =>
        'kind' in task ? task : expandTask({ on: hosts, timeoutSeconds: TRANSFER_SECONDS, ...task }, owner),
      ) ?? [];
    return { ...settings, name, kind, hosts, access: expand(access), fetch: expand(fetch), replace: expand(replace) };
  };
  const [first] = Object.values(roles);
  const nodes = first ? selectMembers(first, inventory) : [];
  const others = standalone ? select(inventory, standalone) : [];
  return [
    ...(nodes.length === 0 ? [] : [defineSource(kind, nodes)]),
    ...others.map((host) => defineSource(host.name, [host])),
  ];
}

/** Returns the choice with this name. Throws DefectError if a task names a choice that its module doesn't have. */
function getChoice<State>(choices: Readonly<Record<string, Choose<State>>>, name: string): Choose<State> {
  const choose = choices[name];
  if (choose !== undefined) return choose;
  throw new DefectError(`The module has no choice named ${name}.`, {
    code: 'KEYBUZZ_STEP_UNKNOWN',
    fix: 'Update all workers to the same version.',
  });
}

/**
 * Builds a module from its definition. By default, a module requires no other module, has no credentials, and takes the
 * lock that has its name.
 */
export function defineModule<State, R extends string = never>(definition: Definition<R, State>): Module {
  const { hosts, inputs, status, read, repairs = [], choices, adoption, backup, ...rest } = definition;
  const { leave, rejoin, catchUp, ...data } = rest;
  const { name, roles = {} as Record<R, Role> } = definition;
  const checkedRoles = adoption?.isAnySize ? withAnySize(roles) : roles;
  const siteIn = (inventory: Inventory) => findSite(name, checkedRoles, inventory);
  const ownerAt = (site: Site<R>) => ({ name, inputs: inputs?.(site) ?? {} });
  const expand =
    <Argument>(tasks: (site: Site<R>, argument: Argument) => Task[], needed = checkedRoles) =>
    (inventory: Inventory, argument: Argument): Step[] => {
      const site = findSite(name, needed, inventory);
      return tasks(site, argument).map((task) => expandTask(task, ownerAt(site)));
    };
  const repairTasks: Tasks<R> = (site, target = '') => listRepairTasks(name, repairs, site, target);
  const operations = { ...definition.operations, ...(repairs.length > 0 && { repair: repairTasks }) };
  const runChecks = (state: State) => definition.checks.map((check) => runCheck(check, state));
  const module: Module = {
    requires: [],
    locks: [name],
    credentials: [],
    ...data,
    async guard(...given) {
      await definition.guard?.(...given);
      await guardNodes(...given);
    },
    ...(data.traces && {
      tracesProbe: { script: 'base/status-service.sh', inputs: { TRACES: data.traces }, timeoutSeconds: 20 },
    }),
    operations: Object.fromEntries(
      Object.entries(operations).map(([command, tasks]) => [command, expand(tasks, roles)]),
    ),
    ...(backup && { backups: (inventory) => listBackupSources(name, roles, backup, inventory) }),
    ...(leave && { leave: expand(leave) }),
    ...(rejoin && { rejoin: expand(rejoin) }),
    ...(catchUp && { catchUp: expand(catchUp) }),
    hosts(inventory) {
      const site = siteIn(inventory);
      return [...new Set(hosts?.(site) ?? listMembers(roles, site))];
    },
    probes(inventory) {
      const site = siteIn(inventory);
      return status(site).flatMap((call) => {
        const { script, work } = expandScript(call, ownerAt(site));
        const { timeoutSeconds, redactsAll } = call;
        return work.map((share) => ({ ...share, script, timeoutSeconds, ...(redactsAll && { redactsAll }) }));
      });
    },
    assess(inventory, reports) {
      const state = read(siteIn(inventory), reports);
      const isPartial = reports.some(({ outcome }) => outcome === 'unknown');
      return runChecks(state)
        .map((result) => withSafeRepair(repairs, state, result))
        .map((result) => (isPartial && result.answer === 'fail' ? { ...result, isPartial } : result));
    },
    chooseRepair(inventory, reports, wanted) {
      const site = siteIn(inventory);
      const state = read(site, reports);
      return chooseRepair(repairs, { site, state, results: runChecks(state) }, wanted);
    },
    choose: (inventory, reports, choice, on = []) =>
      getChoice(choices ?? {}, choice)(read(siteIn(inventory), reports), on),
  };
  return withClusterPorts(adoption === undefined ? module : withAdoption(module, adoption, expand));
}
