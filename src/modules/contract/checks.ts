import * as z from 'zod';
import { AppSummary } from './apps.ts';

const CHECK_STATUSES = ['pass', 'warn', 'fail', 'unknown'] as const;
/** The status of a check. A result has it in the field `answer`, because the run log and `--json` use that name. */
export const CheckStatus = z.enum(CHECK_STATUSES);
export type CheckStatus = z.infer<typeof CheckStatus>;

/** A check passes with a warning, too. */
export const isPassing = (answer: CheckStatus): boolean => answer === 'pass' || answer === 'warn';

/** The check of each module with a primary. While it passes, its value is the primary's host. */
export const ONE_PRIMARY = 'one-primary';

/** The check of each module whose nodes can have data that the others lack. Its result lists them as `unreplicated`. */
export const REPLICATED = 'replicated';

type Gate = 'failover' | 'restart' | 'reboot';

/** A health check: what must be true. */
export interface CheckSpec {
  id: string;
  /** A statement that is true when it passes: "HAProxy routes to the primary". At most 45 characters, no full stop. */
  title: string;
  /** The opposite, as the headline of an alert: "HAProxy does not route to the primary". At most 60 characters. */
  failure: string;
  /** For example "all three Sentinels name the same address, and ROLE there is master". */
  criterion: string;
  /**
   * What it must pass before. `failover`: a failover or drill, and again afterwards; also a restart or reboot that moves a
   * primary. `restart`: the restart or reboot of a node that still responds. `reboot`: the reboot of a node of an adopted
   * cluster.
   */
  gates?: readonly Gate[];
  /** It counts what serves clients: at 0 of 3 the module is down, at 1 of 3 only degraded. */
  isVital?: true;
  /** Something that makes other checks fail, such as a full disk: named first as their cause. */
  isCause?: true;
  /** It judges configuration, not health. On an adopted module it is shown, but only an outage alerts or blocks a failover. */
  isSetting?: true;
  /** How a person makes it pass on an adopted module, which KeyBuzz doesn't configure: in sentences. */
  manualFix?: string;
  /** The modules that require this one may be deployed although it fails. */
  isAdvisory?: true;
  /** A deploy can't make it pass, unless by starting a service, so none is offered. `deploy base` doesn't wait for it. */
  isBeyondDeploy?: true;
  /** What would hang or make things worse while it fails with a cause, and is refused; `restart` includes a reboot. */
  forbids?: readonly ('deploy' | 'restart')[];
  /** While it fails, data could not be restored. It pages somebody when it has failed for a day. */
  guardsRestore?: true;
  /** The section of the daily digest that shows its result, also when it passes. */
  upkeep?: 'certificates' | 'backups' | 'end of life';
}

/** A service that doesn't run or respond on a host. */
export const StoppedService = z.object({
  service: z.string(),
  host: z.string(),
  /** It runs, so starting it is no help. */
  isHung: z.literal(true).optional(),
  /** It runs, but is certain to be of no use to its cluster, so a restart costs nothing. */
  hasLeft: z.literal(true).optional(),
  /** Why it must not be started as it is: a sentence without a full stop. */
  danger: z.string().optional(),
  /** There is no danger if the node on its host starts too, as in a reboot. */
  isSafeWithNode: z.literal(true).optional(),
});
export type StoppedService = z.infer<typeof StoppedService>;

/** A container or systemd unit on a host. */
export const HostService = z.object({
  host: z.string(),
  name: z.string(),
  runtime: z.enum(['docker', 'systemd']),
  /** `exited`: it has no restart policy, so it isn't expected to run. */
  state: z.enum(['running', 'exited', 'restarting', 'paused', 'stopped', 'failed']),
  /** It has been down for more than a week. */
  isStale: z.boolean(),
  /** It is meant to go away: a container with `--rm`, a transient unit, or one that a timer or socket starts. */
  isTemporary: z.literal(true).optional(),
  /** It is down and not needed: it runs `docker run -d` for a container that Docker keeps running by itself. */
  isDetached: z.literal(true).optional(),
  /** The name of the container that this unit runs. */
  container: z.string().optional(),
  /** Empty without a container. */
  image: z.string(),
  ports: z.array(z.number()),
  restarts: z.number(),
});
export type HostService = z.infer<typeof HostService>;

/** A host's figures at a glance. What it has not reported is left out. */
export const Vitals = z.object({
  /** Its fullest file system, and whether any of them fails the disk check. */
  disk: z.object({ percent: z.number(), path: z.string(), isFailing: z.boolean().optional() }).optional(),
  memory: z.object({ percent: z.number(), totalBytes: z.number() }).optional(),
  securityUpdates: z.number().optional(),
});
export type Vitals = z.infer<typeof Vitals>;

/** What could be restored. Times are seconds since 1970. */
export const BackupOverview = z.object({
  sources: z.array(
    z.object({
      name: z.string(),
      /** The worst answer of its checks, and what that one has found and advises. */
      answer: CheckStatus,
      problem: z.string(),
      /** How much would be lost if its hosts were lost now; left out: everything, or it is unknown. */
      lossSeconds: z.number().optional(),
      newest: z.object({ at: z.number(), bytes: z.number() }).optional(),
      /** Left out unless the last restore test passed. */
      testedAt: z.number().optional(),
      /** From when until when it can be restored, oldest first. */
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

/** How many of all are fine. */
export const Count = z.object({ ok: z.number(), of: z.number() });
export type Count = z.infer<typeof Count>;

/** One of a module's repairs, with the host or slot that needs it. */
export const NamedRepair = z.object({ name: z.string(), target: z.string().optional() });
export type NamedRepair = z.infer<typeof NamedRepair>;

/** What explains a bad answer, and what to do about it. Alerts keep this part of a result. */
export const Explanation = z.object({
  /** For a value such as `2/3`. */
  count: Count.optional(),
  /** Services that are why it failed; left out without any. */
  stopped: z.array(StoppedService).optional(),
  /** The fault that explains all others of the module, such as a missing volume: the headline. */
  cause: z.string().optional(),
  /** Applications can't write, however many nodes respond. */
  isOutage: z.literal(true).optional(),
  /** One of the module's hosts could not be checked, so a deploy could not be planned either. */
  isPartial: z.literal(true).optional(),
  /** What a person has to do, in sentences. */
  fix: z.string().optional(),
  repair: NamedRepair.optional(),
  /** The end of the log that shows why, and the full name of its app. Either may be empty. */
  log: z.object({ app: z.string(), text: z.string() }).optional(),
  /** Of an unreachable host, a sentence for each module on it: "Redis still works." */
  impact: z.array(z.string()).optional(),
});
export type Explanation = z.infer<typeof Explanation>;

/** The answer to one check, for the cluster as a whole; `text` names hosts where it matters. */
export const CheckResult = z.object({
  check: z.string(),
  answer: CheckStatus,
  value: z.string(),
  text: z.string(),
  ...Explanation.shape,
  /** The findings that `text` lists; left out with fewer than two. */
  findings: z.array(z.string()).optional(),
  /** Failures that have nothing to do with each other, each `about` another app or host name; left out without any. */
  separate: z.array(Explanation.extend({ about: z.string(), text: z.string() })).optional(),
  /** The hosts at fault, from checks that tell `restart` and `reboot` which ones can be spared; left out without any. */
  faulty: z.array(z.string()).optional(),
  /** A setting of an adopted module that did not pass. Its answer is `warn` here, so that it stops no change. */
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
  /** How many hosts have security updates waiting, and for how many days the first of them has; left out: none. */
  updates: z.object({ hosts: z.number(), days: z.number() }).optional(),
});
export type CheckResult = z.infer<typeof CheckResult>;

/** The fields of a result for what a check has measured. */
export function toValue(measured: string | Count): Pick<CheckResult, 'value' | 'count'> {
  return typeof measured === 'string'
    ? { value: measured }
    : { value: `${measured.ok}/${measured.of}`, count: measured };
}

/** What explains a bad answer, without the keys that have no value. */
export function pickExplanation(explanation: Explanation): Explanation {
  const { count, stopped, cause, isOutage, isPartial, fix, repair, log, impact } = explanation;
  const fields = Object.entries({ count, stopped, cause, isOutage, isPartial, fix, repair, log, impact });
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined));
}

/** What a status script has reported on one host, or why there is no report. */
export interface HostReport {
  host: string;
  outcome: 'ok' | 'failed' | 'unknown';
  /** `::fact` lines. */
  facts: Record<string, string>;
  /** `::check` lines of the host itself, or the results from Hetzner's API. */
  checks: ({ id: string } & Pick<CheckResult, 'answer' | 'value' | 'count' | 'text'>)[];
  /** Why the outcome is not ok, as a sentence that names the host; empty when it is. */
  reason: string;
}

/** The results of a module's checks, and whether each of its hosts could be checked. */
export interface CheckReport {
  results: CheckResult[];
  /** Only a host that responds, but doesn't let us log in, has a `fix`. */
  hosts: (Pick<HostReport, 'host' | 'outcome' | 'reason'> & { fix?: string | undefined })[];
}

/** IDs of the checks that must pass before this. */
export function listGating(checks: readonly CheckSpec[], gate: Gate): string[] {
  return checks.filter(({ gates }) => gates?.includes(gate)).map(({ id }) => id);
}

/**
 * The result whose cause is the headline. A service's own error comes last: a fault of the host or of the whole cluster,
 * such as a missing volume, would explain it.
 */
export function findCausal(results: readonly CheckResult[]): CheckResult | undefined {
  const causal = results.filter(({ answer, cause }) => !isPassing(answer) && cause !== undefined);
  return causal.find(({ isOutage }) => isOutage) ?? causal.find(({ stopped }) => stopped === undefined) ?? causal[0];
}

/** The results by which applications can't write: the service refuses, or nothing serves them any more. */
export function findOutages(checks: readonly CheckSpec[], results: readonly CheckResult[]): CheckResult[] {
  const vital = checks.filter(({ isVital }) => isVital).map(({ id }) => id);
  return results.filter(({ check, count, isOutage }) => isOutage ?? (vital.includes(check) && count?.ok === 0));
}
