import * as z from 'zod';
import { ConfigError } from '../../core/errors.ts';
import type { Host, Inventory, Platform, Selector } from '../../inventory/index.ts';
import type { BackupSource } from './backups.ts';
import type { CheckResult, CheckSpec, HostReport, NamedRepair, CheckReport } from './checks.ts';
import type { DesiredCloud } from './cloud.ts';
import type { Choice, HostWork, Step, Inputs } from './plan.ts';

/** A status script to run on one host, for `assess`. */
export interface Probe extends HostWork {
  script: string;
  timeoutSeconds: number;
  /** If true, all known credentials are redacted in the script's output, as for a step with `redactsAll`. */
  redactsAll?: boolean | undefined;
}

/** A credential in the file `<module>.env`. If `of` names another module, the credential is in that module's file. */
export interface CredentialSpec {
  name: string;
  of?: string;
  /**
   * A deploy generates the credential from this many random bytes, in hex. Without `bytes`, an operator provides the credential,
   * or `adopt` imports it.
   */
  bytes?: number;
  /**
   * Where `adopt` finds the credential below KEYBUZZ_IMPORT, such as `redis.env:REDIS_PASSWORD`. Without this field, an adopted
   * service may lack the credential, and scripts then run without it.
   */
  importedFrom?: string;
  /** Set if the value is the name of a user or database. A name isn't redacted, as it is often a common word such as `keybuzz`. */
  isName?: true;
  /**
   * Set for the password of a second service. `fact` is the fact that is `wrong-password` when that service rejects our password.
   */
  service?: { title: string; fact: string };
  /** The only files on hosts that may contain the credential. Each file must have the mode 0640 or a stricter mode. */
  files: string[];
}

/**
 * Returns the steps of a command, without the hashes of their scripts. `target` is the host or slot that the command names, if
 * any. Throws ConfigError when the inventory lacks hosts, and CommandError for a target that the module doesn't have.
 */
export type Operation = (inventory: Inventory, target?: string) => Step[];

/** A host that is rebooted, or one of whose services is restarted. */
export interface Restarted {
  host: string;
  /** The service that is restarted. It is missing if the whole host is rebooted. */
  service?: string;
}

/** How to take over a service that KeyBuzz didn't deploy. */
export interface Adoption {
  /**
   * For each role, one port of each service on the role's hosts. The main service comes first. A question mark, as in `6432?`,
   * marks a service that a cluster may lack.
   */
  ports: Readonly<Record<string, readonly string[]>>;
  /** True if `validate`, `failover` and `drill` were tested on adopted services. Otherwise these commands are refused. */
  canFailOver: boolean;
  /** The module can be checked and adopted with any number of hosts in each role. Its operations still need the usual numbers. */
  isAnySize?: true;
  /**
   * The only operation that `deploy` runs on the adopted service. No node is stopped until the check `check` passes. `purpose` is
   * a phrase for messages, such as "repair its HAProxy".
   */
  repair?: { check: string; purpose: string; operation: Operation };
}

/** Why something must not be done now, and what to do instead. Both fields are whole sentences. */
export interface Refusal {
  reason: string;
  fix: string;
}

/** A repair with the choice for its steps, or with the reason why it must not run now. */
export type ChosenRepair = NamedRepair & { choice?: Choice; refusal?: Refusal };

/**
 * Who may connect to a port.
 *
 * - `peers`: the hosts of the same role, as for replication or elections.
 * - `cluster`: the hosts of all roles of the module, such as its nodes and their proxies.
 * - `network`: the whole private network. The port must ask for a login, or offer nothing worth protecting.
 * - `pods`, `services`: the networks `k3s.pods` and `k3s.services` of platform.yaml.
 * - `any`: the Internet too.
 */
export type PortSource = 'peers' | 'cluster' | 'network' | 'pods' | 'services' | 'any';

/** A port and who may connect to it: `5432 from network`, `2379:2380 from peers`, `8472/udp from cluster`, `any from pods`. */
export type Port = `${number | `${number}:${number}` | `${number}/udp` | 'any'} from ${PortSource}`;

/** Equivalent hosts that a module needs. They must reach each other, and only some of them are changed at a time. */
export interface Role {
  hosts: Selector;
  /** Exactly this many hosts, or at least this many with `isMinimum`. */
  count: number;
  isMinimum?: boolean;
  /** Advice that is added to the error when the inventory has the wrong number of hosts. */
  advice?: string;
  /** Sorts the hosts. Defaults to the order of the inventory. A new cluster starts on the first host. */
  order?: (a: Host, b: Host) => number;
  /** The ports to open, by service. `base` makes firewall rules of them, and the check `cluster-ports` tries them. */
  ports?: Readonly<Record<string, readonly Port[]>>;
  /** The addresses of peers that are not hosts of this role, such as an arbitrator. */
  otherPeers?: (platform: Platform) => readonly string[];
}

/** A module's roles by name. */
export type Roles = Readonly<Record<string, Role>>;

/** The sections of the checklist, in order. */
export const CHECKLIST_SECTIONS = {
  base: 'Base',
  stateful: 'Stateful',
  stateless: 'Stateless',
  balancers: 'Load balancers',
  failovers: 'Failovers tested',
} as const;

/** A line of the platform's checklist, which `validate` goes through. */
export interface ChecklistLine {
  /** A line in the section `failovers` shows when the last failover was. All other lines show the results of checks. */
  section: keyof typeof CHECKLIST_SECTIONS;
  title: string;
  /** IDs of the checks that the line covers. Defaults to all checks. */
  checks?: readonly string[];
  /** Names of the modules that the line covers. Defaults to the module that defines the line. */
  modules?: readonly string[];
}

/** What `status` and alerts say about a service as a whole, besides its checks. */
export interface ServiceSummary {
  /**
   * Up to four facts, each of which shows the value of a check. `counts` says what a value such as `2/3` counts. With "in sync",
   * the fact reads "2 of 3 in sync".
   */
  facts: readonly { label: string; check: string; counts?: string }[];
  /** What still works while one node is down: "Reads and writes work". */
  works: string;
  /** What happens if one more node fails: "If one more node fails, writes stop". */
  atRisk: string;
  /** What users notice when the service is down: "Applications can't read or write". */
  outage: string;
}

/** How the monitor treats a module that is not an ordinary service. */
export interface Monitoring {
  /** Set for a module that can't be deployed. Its alerts begin when the module of this name is deployed. */
  beginsWith?: string;
  /** Every host lacks the module's settings until its first deploy, which is no fault. */
  lacksSettingsAtFirst?: true;
  /** The ID of the module's check of a host's disks. On KeyBuzz's own host, that check also raises the alert `disk`. */
  diskCheck?: string;
  /**
   * The module's results list the services of each host. Its alert then has one check for each service, not the module's checks.
   */
  listsServices?: true;
  /** The module's results list the apps of the cluster. An app that vanishes from the list raises an alert. */
  listsApps?: true;
  /** No application depends on the module, so its outage pages nobody. */
  isBackground?: true;
}

/** Says whether KeyBuzz has deployed a module, has adopted it, or has done neither. */
export const Management = z.enum(['deployed', 'adopted', 'unmanaged']);
export type Management = z.infer<typeof Management>;

/** What a module may ask the worker to find out. None of these methods changes a host. */
export interface Inspector {
  inventory: Inventory;
  /** Runs a module's checks. `unmounted` names the hosts on which a volume with the module's data is missing. */
  runChecks(module: Module): Promise<CheckReport & { unmounted: string[] }>;
  readManagement(module: string): Promise<Management>;
  /**
   * Logs in to a second sshd, which the script starts on the host. Returns why the login failed, or undefined if it
   * worked. Throws HostError if the script itself fails.
   */
  tryLogin(host: string, script: string, inputs: Inputs): Promise<string | undefined>;
}

/** What a script has reported on one host, and the inputs that it got. */
export interface ScriptReport extends HostWork {
  facts: Readonly<Record<string, string>>;
}

/** A script's report in check mode, and what the plan says about the script's step. */
export interface ScriptPreview extends ScriptReport {
  /** The name of the module whose stage the step is in. */
  module: string;
  /** The name of another module whose primary the step would move, as it does before a reboot. */
  handsOver: string | undefined;
  /** True if the plan takes its one host down, as a reboot does. */
  isReboot: boolean;
}

/** A module as the engine sees it: data and pure functions. `defineModule` and `defineCluster` make one. */
export interface Module {
  name: string;
  /** Other names that people may type for the module. */
  aliases?: readonly string[];
  /** The module's number in the platform's list of modules. */
  number: number;
  title: string;
  /** Set if the title is a plural, so that messages say "Hosts are healthy". */
  isPlural?: true;
  /** The name of another module under which overviews count this module. `deploy all` and the checklist then skip this module. */
  partOf?: string;
  /** Modules that must be valid before this one. */
  requires: readonly string[];
  /** True if the module's checks assess each host on its own, so that the checks can run for some of the hosts only. */
  isPerHost?: boolean;
  /**
   * The module's operations by command, such as `deploy` or `deploy --prune`. A module with `deploy` also has the command `plan`,
   * and every module has `status`.
   */
  operations: Readonly<Record<string, Operation>>;
  /** Names of the locks for the module's cluster, and for whatever the module shares with other modules. */
  locks: readonly string[];
  credentials: readonly CredentialSpec[];
  checks: readonly CheckSpec[];
  monitoring?: Monitoring;
  /** What messages say about the module's service. A module that runs no service of its own doesn't have this field. */
  service?: ServiceSummary;
  /** The hosts that the module needs. By default, a module has no hosts of its own. */
  roles?: Roles;
  checklist?: readonly ChecklistLine[];
  /**
   * Signs that the service is installed on a host, even if it is stopped or somebody else installed it. They are the input TRACES
   * of base/status-service.sh. A module that installs no service on hosts has no traces.
   */
  traces?: readonly string[];
  /** The script that looks for the traces on a host, and reports the fact `installed`. */
  tracesProbe?: Omit<Probe, 'host'>;
  /** Returns what the module `backup` backs up for this module. */
  backups?: (inventory: Inventory) => BackupSource[];
  /** `deploy all` skips the module, because its deploy can only be planned once the other modules run. */
  isDeployedAlone?: true;
  /** How to adopt the module's service. Only a module that offers `adopt` has this field. */
  adoption?: Adoption;
  /** `withAdopted` sets this field on a module that was adopted. */
  isAdopted?: true;
  /** Every host the module touches. Throws ConfigError when the inventory lacks roles it needs. */
  hosts(inventory: Inventory): Host[];
  /** Returns the steps that hand over the work of a host's node before `restart` and `reboot`. A host without a node gets none. */
  leave?: (inventory: Inventory, restarted: Restarted) => Step[];
  /** Returns the steps that bring the host's node back after `leave`, even if the work in between has failed. */
  rejoin?: (inventory: Inventory, restarted: Restarted) => Step[];
  /** The steps that follow `restart` and `reboot`, for modules whose nodes don't catch up by themselves. */
  catchUp?: (inventory: Inventory, restarted: Restarted) => Step[];
  probes(inventory: Inventory): Probe[];
  /** Probes on hosts that only look at the module from outside. If such a host is unreachable, the module is no less healthy. */
  outsideProbes?: (inventory: Inventory) => Probe[];
  /**
   * Returns the resources that the module should have at Hetzner. The worker compares them with the current state, and `assess`
   * gets the comparison as the report of the host `hetzner`.
   */
  cloud?(inventory: Inventory): DesiredCloud;
  /** Returns exactly one result for each check, in the order of `checks`. A result is `unknown` if its hosts were unreachable. */
  assess(inventory: Inventory, reports: readonly HostReport[]): CheckResult[];
  /**
   * Judges the preview of a script, and throws RefusedError if the change would harm the module. The worker calls the guard
   * of every module, because the plan of one module can disturb the nodes of another. `module` is this module.
   */
  guard: (module: Module, preview: ScriptPreview, inspector: Inspector) => Promise<void>;
  /** Returns facts that only the worker can find out. They are added to the facts of a status script before `assess`. */
  addFacts?: (report: ScriptReport, inspector: Inspector) => Promise<Record<string, string>>;
  /** If set, `assess` also gets the images that the repository `apps.git` names, as the fact `images` of the host `git`. */
  readsGit?: true;
  /** Returns the names that people may type for the things that the checks have found, such as `shop/api`. */
  listNames?: (results: readonly CheckResult[]) => string[];
  /**
   * Returns the repair to run, or undefined if there is none. The result has a `refusal` if the repair's safety rule forbids it
   * now. `wanted` is a repair or a typed target. If `wanted` is empty, the first repair that a check names is chosen.
   */
  chooseRepair?: (
    inventory: Inventory,
    reports: readonly HostReport[],
    wanted: NamedRepair | string,
  ) => ChosenRepair | undefined;
  /**
   * Makes a choice for a step, such as which replica to promote. `name` is the step's field `choice`, and `hosts` are the step's
   * hosts. Returns a refusal if the reports allow no choice.
   */
  choose?: (
    inventory: Inventory,
    reports: readonly HostReport[],
    name: string,
    hosts?: readonly string[],
  ) => Choice | Refusal;
}

/** The verbs that work on a module. */
export function listVerbs({ operations }: Pick<Module, 'operations'>): string[] {
  const verbs = Object.keys(operations).filter((command) => !command.includes(' '));
  return ['status', ...('deploy' in operations ? ['plan'] : []), ...verbs];
}

/** IDs of the checks that must pass for modules that require this one. */
export function listRequiredChecks({ checks }: Pick<Module, 'checks'>): string[] {
  return checks.filter(({ isAdvisory }) => !isAdvisory).map(({ id }) => id);
}

/**
 * Calls `find`, but returns an empty list if the inventory lacks the module's roles. The module's own commands report that fault.
 */
function orEmpty(find: () => string[]): string[] {
  try {
    return find();
  } catch (error) {
    if (error instanceof ConfigError) return [];
    throw error;
  }
}

/** Returns the names of a module's hosts. The list is empty if the inventory lacks the module's roles. */
export function hostsOfModule(module: Pick<Module, 'hosts'>, inventory: Inventory): string[] {
  return orEmpty(() => module.hosts(inventory).map(({ name }) => name));
}

/** Returns the names of the hosts that a module's checks probe. The list is empty if the inventory lacks the module's roles. */
export function listCheckedHosts(module: Pick<Module, 'probes'>, inventory: Inventory): string[] {
  return orEmpty(() => [...new Set(module.probes(inventory).map(({ host }) => host))]);
}
