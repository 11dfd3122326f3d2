import * as z from 'zod';
import { AppSummary } from './apps.ts';

const CHECK_STATUSES = ['pass', 'warn', 'fail', 'unknown'] as const;
/** The status of a check. A result has it in the field `answer`, because the run log and `--json` use that name. */
export const CheckStatus = z.enum(CHECK_STATUSES);
export type CheckStatus = z.infer<typeof CheckStatus>;

/** True for `pass` and `warn`, because a warning doesn't make a check fail. */
export const isPassing = (answer: CheckStatus): boolean => answer === 'pass' || answer === 'warn';

/**
 * The ID of a check that every module with a primary has. While the check passes, its value is the name of the
 * primary's host.
 */
export const ONE_PRIMARY = 'one-primary';

/** The check of each module whose nodes can have data that the others lack. Its result lists them as `unreplicated`. */
export const REPLICATED = 'replicated';

type Gate = 'failover' | 'restart' | 'reboot';

/** Describes a health check of a module. */
export interface CheckSpec {
  id: string;
  /**
   * A statement that is true when the check passes, such as "HAProxy routes to the primary". It has at most 45
   * characters and no full stop.
   */
  title: string;
  /**
   * The headline of an alert about the check, such as "HAProxy does not route to the primary". It has at most 60
   * characters.
   */
  failure: string;
  /** Exactly what the check tests, such as "all three Sentinels name the same address, and ROLE there is master". */
  criterion: string;
  /**
   * The situations in which the check must pass before the work starts. `failover` applies whenever a primary is moved
   * or killed, and the check must then pass again afterwards. `restart` applies when a node that still responds is
   * restarted or rebooted. `reboot` also applies when a node of an adopted cluster is rebooted.
   */
  gates?: readonly Gate[];
  /**
   * Set if the check counts the nodes that serve clients. At 0 of 3 the module is down, and at 1 of 3 it is only
   * degraded.
   */
  isVital?: true;
  /** Set if the check's failure makes other checks fail, as a full disk does. Messages then name it as the cause. */
  isCause?: true;
  /**
   * Set if the check judges configuration, and not health. On an adopted module, such a check only raises an alert or
   * blocks a failover if it finds an outage.
   */
  isSetting?: true;
  /** Sentences that tell a person how to make the check pass on an adopted module, which KeyBuzz doesn't configure. */
  manualFix?: string;
  /** Set if the modules that require this module may be deployed while the check fails. */
  isAdvisory?: true;
  /**
   * Set if a deploy can't make the check pass, except by starting a service. Messages then offer no deploy, and `deploy
   * base` doesn't wait for the check.
   */
  isBeyondDeploy?: true;
  /**
   * The operations that would hang or do harm while the check fails. They are only refused if the result names a
   * `cause`, such as a missing volume. `restart` includes a reboot.
   */
  forbids?: readonly ('deploy' | 'restart')[];
  /**
   * Set if data can't be restored while the check fails. KeyBuzz pages somebody once the check has failed for a day.
   */
  guardsRestore?: true;
  /** The topic of a check that warns of routine work. The daily digest lists such a check while it doesn't pass. */
  upkeep?: 'certificates' | 'backups' | 'end of life';
}

/** A service that doesn't run or respond on a host. */
export const StoppedService = z.object({
  service: z.string(),
  host: z.string(),
  /** Set if the service runs but doesn't respond, so that starting it would not help. */
  isHung: z.literal(true).optional(),
  /** Set if the service runs but has certainly left its cluster, so that a restart costs nothing. */
  hasLeft: z.literal(true).optional(),
  /** Why the service must not be started in its current state, as a sentence without a full stop. */
  danger: z.string().optional(),
});
export type StoppedService = z.infer<typeof StoppedService>;

/** A container or systemd unit on a host. */
export const HostService = z.object({
  host: z.string(),
  name: z.string(),
  runtime: z.enum(['docker', 'systemd']),
  /** `exited` means that the service has ended and has no restart policy, so nobody expects it to run. */
  state: z.enum(['running', 'exited', 'restarting', 'paused', 'stopped', 'failed']),
  /** True if the service has been down for more than a week. */
  isStale: z.boolean(),
  /**
   * Set for a service that is meant to end: a container with `--rm`, a transient unit, or a unit that a timer or socket
   * starts.
   */
  isTemporary: z.literal(true).optional(),
  /** Set for a stopped unit that only runs `docker run -d`. Docker keeps that container running without the unit. */
  isDetached: z.literal(true).optional(),
  /** The name of the container that this unit runs. */
  container: z.string().optional(),
  /** The container's image. It is empty for a service without a container. */
  image: z.string(),
  ports: z.array(z.number()),
  restarts: z.number(),
});
export type HostService = z.infer<typeof HostService>;

/** The key figures of a host. A figure that the host has not reported is missing. */
export const Vitals = z.object({
  /** The host's fullest file system. `isFailing` is true if any of the host's file systems fails the disk check. */
  disk: z.object({ percent: z.number(), path: z.string(), isFailing: z.boolean().optional() }).optional(),
  memory: z.object({ percent: z.number(), totalBytes: z.number() }).optional(),
  securityUpdates: z.number().optional(),
});
export type Vitals = z.infer<typeof Vitals>;

/** Says for each backup source what could be restored. Times are Unix times in seconds. */
export const BackupOverview = z.object({
  sources: z.array(
    z.object({
      name: z.string(),
      /** The worst status among the source's checks. `problem` has the finding and the advice of that check. */
      answer: CheckStatus,
      problem: z.string(),
      /**
       * How many seconds of writes would be lost if the source's hosts were lost now. It is missing if everything would
       * be lost, or if that is unknown.
       */
      lossSeconds: z.number().optional(),
      newest: z.object({ at: z.number(), bytes: z.number() }).optional(),
      /** The time of the last restore test. It is missing unless that test has passed. */
      testedAt: z.number().optional(),
      /** The periods to which the source can be restored, as start and end times. The oldest period comes first. */
      windows: z.array(z.tuple([z.number(), z.number()])),
    }),
  ),
  notBackedUp: z.array(z.string()),
});
export type BackupOverview = z.infer<typeof BackupOverview>;

/** Something that a node has and its successor would lack, such as a replication slot. */
export const Unreplicated = z.object({
  host: z.string(),
  /** For example "replication slot debezium". */
  name: z.string(),
  /** The sentence of a plan that says what happens to the object when the node leaves. It has no full stop. */
  text: z.string(),
});
export type Unreplicated = z.infer<typeof Unreplicated>;

/** How many things are fine (`ok`), and how many there are in total (`of`). */
export const Count = z.object({ ok: z.number(), of: z.number() });
export type Count = z.infer<typeof Count>;

/** One of a module's repairs, with the host or slot that needs it. */
export const NamedRepair = z.object({ name: z.string(), target: z.string().optional() });
export type NamedRepair = z.infer<typeof NamedRepair>;

/** The fields of a result that explain a failure and say what to do about it. Alerts store these fields. */
export const Explanation = z.object({
  /** The two numbers of a value such as `2/3`. */
  count: Count.optional(),
  /** The stopped services that have made the check fail, if there are any. */
  stopped: z.array(StoppedService).optional(),
  /** A fault that explains the module's other faults, such as a missing volume. It becomes the headline. */
  cause: z.string().optional(),
  /** Set if applications can't write, no matter how many nodes respond. */
  isOutage: z.literal(true).optional(),
  /** One of the module's hosts could not be checked, so a deploy could not be planned either. */
  isPartial: z.literal(true).optional(),
  /** What a person has to do, in sentences. */
  fix: z.string().optional(),
  repair: NamedRepair.optional(),
  /**
   * The end of a log that shows the cause, and the full name of the app that wrote the log. Either field may be empty.
   */
  log: z.object({ app: z.string(), text: z.string() }).optional(),
  /**
   * For an unreachable host, this field has a sentence about each of the host's modules, such as "Redis still works."
   */
  impact: z.array(z.string()).optional(),
});
export type Explanation = z.infer<typeof Explanation>;

/** The result of one check for the whole cluster. `text` names the hosts where that matters. */
export const CheckResult = z.object({
  check: z.string(),
  answer: CheckStatus,
  value: z.string(),
  text: z.string(),
  ...Explanation.shape,
  /** The single findings that `text` lists. It is missing if there are fewer than two. */
  findings: z.array(z.string()).optional(),
  /** Unrelated failures within one check. `about` names the app or the host name that each failure concerns. */
  separate: z.array(Explanation.extend({ about: z.string(), text: z.string() })).optional(),
  /** The hosts that are at fault. `restart` and `reboot` use this list to decide which hosts the cluster can spare. */
  faulty: z.array(z.string()).optional(),
  /**
   * Set if a setting of an adopted module has failed its check. The status is then lowered to `warn`, so that it stops
   * no change.
   */
  isTolerated: z.literal(true).optional(),
  /** The objects that the check `replicated` has found, if any. A plan names the objects of each node that it takes out. */
  unreplicated: z.array(Unreplicated).optional(),
  /** What the module `base` has found, by host. */
  vitals: z.record(z.string(), Vitals).optional(),
  /** What the module `services` has found, by host. */
  services: z.record(z.string(), z.array(HostService)).optional(),
  /** What the module `apps` has found. */
  apps: z.array(AppSummary).optional(),
  /** What the module `backup` has found. */
  backups: BackupOverview.optional(),
  /**
   * How many hosts have pending security updates, and how many days the oldest update has waited. It is missing if none
   * is pending.
   */
  updates: z.object({ hosts: z.number(), days: z.number() }).optional(),
});
export type CheckResult = z.infer<typeof CheckResult>;

/** Converts a measured text or count into the fields `value` and `count` of a result. */
export function toValue(measured: string | Count): Pick<CheckResult, 'value' | 'count'> {
  return typeof measured === 'string'
    ? { value: measured }
    : { value: `${measured.ok}/${measured.of}`, count: measured };
}

const EXPLANATION_FIELDS = Explanation.keyof().options;

/** Copies only the fields of an Explanation from a result. Fields without a value are left out. */
export function pickExplanation(explanation: Explanation): Explanation {
  const fields = EXPLANATION_FIELDS.map((name) => [name, explanation[name]] as const);
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined));
}

/** What a status script has reported on one host, or why there is no report. */
export interface HostReport {
  host: string;
  outcome: 'ok' | 'failed' | 'unknown';
  /** The `::fact` lines that the script has printed. */
  facts: Record<string, string>;
  /**
   * The `::check` lines that the script has printed. For the host `hetzner`, these are the results from Hetzner's API.
   */
  checks: ({ id: string } & Pick<CheckResult, 'answer' | 'value' | 'count' | 'text'>)[];
  /** Why the outcome is not `ok`, as a sentence that names the host. It is empty if the outcome is `ok`. */
  reason: string;
}

/** The results of a module's checks, and whether each of its hosts could be checked. */
export interface CheckReport {
  results: CheckResult[];
  /** Only a host that responds, but doesn't let us log in, has a `fix`. */
  hosts: (Pick<HostReport, 'host' | 'outcome' | 'reason'> & { fix?: string | undefined })[];
}

/** Returns the IDs of the checks that must pass before the operation `gate`. */
export function listGating(checks: readonly CheckSpec[], gate: Gate): string[] {
  return checks.filter(({ gates }) => gates?.includes(gate)).map(({ id }) => id);
}

/**
 * Finds the result whose cause becomes the headline. A service's own error is the last choice, because a fault of the
 * host or the cluster, such as a missing volume, would explain that error.
 */
export function findCausal(results: readonly CheckResult[]): CheckResult | undefined {
  const causal = results.filter(({ answer, cause }) => !isPassing(answer) && cause !== undefined);
  return causal.find(({ isOutage }) => isOutage) ?? causal.find(({ stopped }) => stopped === undefined) ?? causal[0];
}

/**
 * Returns the results which show that applications can't write, because the service refuses writes or no node serves
 * clients.
 */
export function findOutages(checks: readonly CheckSpec[], results: readonly CheckResult[]): CheckResult[] {
  const vital = checks.filter(({ isVital }) => isVital).map(({ id }) => id);
  return results.filter(({ check, count, isOutage }) => isOutage ?? (vital.includes(check) && count?.ok === 0));
}
