import * as z from 'zod';
import { ConfigError } from '../../core/errors.ts';
import type { Host, Inventory, Platform, Selector } from '../../inventory/index.ts';
import type { BackupSource } from './backups.ts';
import type { CheckResult, CheckSpec, HostReport, NamedRepair, CheckReport } from './checks.ts';
import type { DesiredCloud } from './cloud.ts';
import type { HostWork, Step, Inputs } from './plan.ts';

/** A status script to run on one host, for `assess`. */
export interface Probe extends HostWork {
  script: string;
  timeoutSeconds: number;
  /** As for a step. */
  redactsAll?: boolean | undefined;
}

/** A credential in `<module>.env`, or in that of module `of`. */
export interface CredentialSpec {
  name: string;
  of?: string;
  /** A deploy creates it from this many random bytes, in hex. Left out: an operator provides it, or `adopt` imports it. */
  bytes?: number;
  /**
   * Where `adopt` finds it below KEYBUZZ_IMPORT: `redis.env:REDIS_PASSWORD`. Left out: an adopted service may lack it, and
   * scripts then run without it.
   */
  importedFrom?: string;
  /** The name of a user or database. It isn't redacted, as it is often a common word such as `keybuzz`. */
  isName?: true;
  /** For the password of a second service: its name, and the fact that is `wrong-password` when it rejects ours. */
  service?: { title: string; fact: string };
  /** The only files on hosts that may contain it, each with mode 0640 or stricter. */
  files: string[];
}

/**
 * The steps of a command, without the hashes of their scripts. `target` is the host or slot that it names, if any. Throws
 * ConfigError when the inventory lacks hosts, CommandError for a target that the module doesn't have.
 */
export type Operation = (inventory: Inventory, target?: string) => Step[];

/** A host that is rebooted, or one of whose services is restarted. */
export interface Restarted {
  host: string;
  /** Left out for a reboot. */
  service?: string;
}

/** How to take over a service that KeyBuzz didn't deploy. */
export interface Adoption {
  /** By role, one port of each service on its hosts, the main one first; `6432?` for a service that a cluster may lack. */
  ports: Readonly<Record<string, readonly string[]>>;
  /** `validate`, `failover` and `drill` were tested on adopted services; otherwise they are refused. */
  canFailOver: boolean;
  /** It can be checked and adopted with any number of hosts in each role. Its operations still need the usual numbers. */
  isAnySize?: true;
  /** The only thing that `deploy` does. Until `check` passes, no node is stopped. `purpose`: "repair its HAProxy". */
  repair?: { check: string; purpose: string; operation: Operation };
}

/** Why something must not be done now, and what to do instead: both in sentences. */
export interface Refusal {
  reason: string;
  fix: string;
}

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
  /** Added to the error when the inventory has another number. */
  advice?: string;
  /** Sorts the hosts; default: as in the inventory. A new cluster starts on the first. */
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
  /** Lines in `failovers` show when the last failover was, all others the results of checks. */
  section: keyof typeof CHECKLIST_SECTIONS;
  title: string;
  /** IDs of the checks it covers; default: all. */
  checks?: readonly string[];
  /** Names of the modules it covers; default: the module that defines the line. */
  modules?: readonly string[];
}

/** What `status` and alerts say about a service as a whole, besides its checks. */
export interface ServiceSummary {
  /**
   * Up to four facts, each the value of a check, with what a count such as `2/3` counts: "in sync" makes it "2 of 3 in
   * sync".
   */
  facts: readonly { label: string; check: string; counts?: string }[];
  /** What still works while one node is down: "Reads and writes work". */
  works: string;
  /** What happens if one more fails: "If one more node fails, writes stop". */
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
  /** The ID of its check of a host's disks. On KeyBuzz's own host, that check also raises the alert `disk`. */
  diskCheck?: string;
  /** Its results list the services of each host. Its alert has a check for each service, instead of the module's checks. */
  listsServices?: true;
  /** Its results list the apps of the cluster. An app that vanishes from the list alerts. */
  listsApps?: true;
  /** No application depends on the module, so its outage pages nobody. */
  isBackground?: true;
}

/** Says whether KeyBuzz has deployed a module, has adopted it, or has done neither. */
export const Management = z.enum(['deployed', 'adopted', 'unmanaged']);
export type Management = z.infer<typeof Management>;

/** What a module may ask the worker to find out. Nothing in it changes a host. */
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
  /** Other names that people may type for it. */
  aliases?: readonly string[];
  /** Its number in the platform's list. */
  number: number;
  title: string;
  /** "Hosts are healthy". */
  isPlural?: true;
  /** The module under which overviews count it. `deploy all` and the checklist leave it out. */
  partOf?: string;
  /** Modules that must be valid before this one. */
  requires: readonly string[];
  /** Its checks assess each host on its own, so they can be run for some hosts only. */
  isPerHost?: boolean;
  /** What it does, by command: `deploy`, `deploy --prune`. `plan` comes with `deploy`, and `status` with every module. */
  operations: Readonly<Record<string, Operation>>;
  /** Names of the locks for its cluster and for what it shares with other modules. */
  locks: readonly string[];
  credentials: readonly CredentialSpec[];
  checks: readonly CheckSpec[];
  monitoring?: Monitoring;
  /** Left out for modules that run no service of their own. */
  service?: ServiceSummary;
  /** The hosts it needs; default: none of its own. */
  roles?: Roles;
  checklist?: readonly ChecklistLine[];
  /**
   * Signs that the service is installed on a host, running or not and whoever installed it: TRACES of
   * base/status-service.sh. Left out when the module installs no service on hosts.
   */
  traces?: readonly string[];
  /** The script that looks for the traces on a host, and reports the fact `installed`. */
  tracesProbe?: Omit<Probe, 'host'>;
  /** What the module `backup` backs up for it. */
  backups?: (inventory: Inventory) => BackupSource[];
  /** `deploy all` leaves it out: it can only be planned once the other modules run. */
  isDeployedAlone?: true;
  /** For modules that offer `adopt`. */
  adoption?: Adoption;
  /** Set by `withAdopted`. */
  isAdopted?: true;
  /** Every host the module touches. Throws ConfigError when the inventory lacks roles it needs. */
  hosts(inventory: Inventory): Host[];
  /** The steps that hand over the work of a host's node before `restart` and `reboot`; none if it has no node. */
  leave?: (inventory: Inventory, restarted: Restarted) => Step[];
  /** The steps that bring that node back, whatever happened. */
  rejoin?: (inventory: Inventory, restarted: Restarted) => Step[];
  /** The steps that follow `restart` and `reboot`, for modules whose nodes don't catch up by themselves. */
  catchUp?: (inventory: Inventory, restarted: Restarted) => Step[];
  probes(inventory: Inventory): Probe[];
  /** Probes on hosts that only look at the module from outside. If such a host is unreachable, the module is no less healthy. */
  outsideProbes?: (inventory: Inventory) => Probe[];
  /** Its resources at Hetzner. The worker compares them with the current state; `assess` gets that as host `hetzner`. */
  cloud?(inventory: Inventory): DesiredCloud;
  /** Returns exactly one result per check, in the order of `checks`; `unknown` when hosts didn't answer. */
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
   * The repair to run, with the reason if its safety rule forbids it now; undefined: there is none. `wanted` is a repair, a
   * typed target, or empty for the first repair that a check names.
   */
  chooseRepair?: (
    inventory: Inventory,
    reports: readonly HostReport[],
    wanted: NamedRepair | string,
  ) => (NamedRepair & { refusal?: Refusal }) | undefined;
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

/** An empty list when the inventory lacks the module's roles; the module's own commands report that. */
function orEmpty(find: () => string[]): string[] {
  try {
    return find();
  } catch (error) {
    if (error instanceof ConfigError) return [];
    throw error;
  }
}

/** Names of a module's hosts; none when the inventory lacks its roles. */
export function hostsOfModule(module: Pick<Module, 'hosts'>, inventory: Inventory): string[] {
  return orEmpty(() => module.hosts(inventory).map(({ name }) => name));
}

/** Names of the hosts that a module's checks ask; none when the inventory lacks its roles. */
export function listCheckedHosts(module: Pick<Module, 'probes'>, inventory: Inventory): string[] {
  return orEmpty(() => [...new Set(module.probes(inventory).map(({ host }) => host))]);
}
