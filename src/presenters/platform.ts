import type { Monitored, LatestResults } from '../monitoring/alerts/latest-results.ts';
import type { Module } from '../modules/contract/module.ts';
import { groupBy } from './run/changes.ts';
import { assessHealth, onlyLacksDeploy, STATES, type ModuleState } from './run/health.ts';

export interface PlatformFacts {
  /** ISO 8601, UTC. */
  now: string;
  /** The modules to show. `hosts` has the names of the hosts that a module's checks cover. */
  modules: readonly (Pick<Module, 'name' | 'title' | 'isPlural' | 'checks' | 'partOf'> & {
    hosts: readonly string[];
  })[];
  latestResults: readonly LatestResults[];
  monitored: readonly Monitored[];
}

export interface ModuleStatus {
  module: string;
  title: string;
  isPlural?: true | undefined;
  state: ModuleState;
  /** What is wrong, or why the module is unknown or not deployed. It is empty if there is nothing to explain. */
  cause: string;
  /** When the module was checked, in ISO 8601 and UTC. It is empty if the module was never checked. */
  checkedAt: string;
}

/** The state of the platform, according to the monitor's latest results. */
export interface Platform {
  /** The time of this state, ISO 8601, UTC. */
  at: string;
  /** The modules, with the most urgent state first. */
  modules: ModuleStatus[];
  hosts: { reachable: number; all: number };
  /** True if none of the checked hosts is enrolled. */
  isUnenrolled?: true;
  /**
   * The time of the oldest result that is still current, in ISO 8601 and UTC. It is empty if there is no such result.
   */
  checkedAt: string;
}

type Assessment = Pick<ModuleStatus, 'state' | 'cause'>;

/** Hosts that were never deployed only need attention for what a deploy wouldn't correct, such as a full disk. */
function assessResults(module: PlatformFacts['modules'][number], latest: LatestResults): Assessment {
  const health = assessHealth(module, latest);
  const isNew = latest.isUnmanaged === true && health.state === 'degraded' && onlyLacksDeploy(module, latest);
  return isNew ? { state: 'not-deployed', cause: 'not managed yet' } : health;
}

function assessModule(
  module: PlatformFacts['modules'][number],
  { now, latestResults, monitored }: PlatformFacts,
): Assessment {
  const latest = latestResults.find((one) => one.module === module.name);
  const schedule = monitored.find((one) => one.module === module.name);
  const unknown = (cause: string): Assessment => ({ state: 'unknown', cause });
  if (schedule === undefined) return unknown('monitoring is off');
  if (latest === undefined) return unknown('not checked yet');
  if (latest.lacksHosts === true) return { state: 'not-deployed', cause: 'not in the inventory' };
  if (latest.isAbsent === true) return { state: 'not-deployed', cause: '' };
  const problem = latest.isUnenrolled === true ? 'hosts are not enrolled yet' : latest.problem;
  const { state, cause } = problem === '' ? assessResults(module, latest) : unknown(problem);
  if (!isOld(latest, schedule, now)) return { state, cause };
  const when = `last checked ${age(latest.at, now)} ago`;
  if (state === 'unknown' || state === 'not-deployed') return unknown(when);
  return unknown(`${state} when ${when}${cause === '' ? '' : ` (${cause})`}`);
}

/**
 * Assesses a module together with the monitored modules that are `partOf` it. A degraded part decides the state. An
 * unknown part only decides it if the module itself needs no attention.
 */
function assessWithParts(
  whole: PlatformFacts['modules'][number],
  facts: PlatformFacts,
): Assessment & { module: string } {
  const own = { module: whole.name, ...assessModule(whole, facts) };
  const worse = facts.modules
    .filter(({ name, partOf }) => partOf === whole.name && facts.monitored.some(({ module }) => module === name))
    .map((part) => ({ module: part.name, ...assessModule(part, facts) }))
    .find(({ state }) => state === 'degraded' || (state === 'unknown' && !needsAttention(own)));
  return worse ?? own;
}

/** How many hosts were reachable when they were last checked. */
function countHosts({ modules }: PlatformFacts, current: readonly LatestResults[]): Platform['hosts'] {
  const reached = new Map<string, boolean>();
  for (const { module, unreachable } of current) {
    const hosts = modules.find(({ name }) => name === module)?.hosts ?? [];
    for (const name of hosts) reached.set(name, !unreachable.some(({ host }) => host === name));
  }
  return { reachable: [...reached.values()].filter(Boolean).length, all: reached.size };
}

/**
 * True if a module's results prove that SSH works. Modules are checked at different times, so the results of other
 * modules may still say that no host is enrolled.
 */
function hasReachedHost({ isUnenrolled, isAbsent, results }: LatestResults): boolean {
  // A warning doesn't prove that a host responded, because `cluster-ports` also warns when it gets no answer.
  const hasAnswer = results.some(({ answer }) => answer === 'pass' || answer === 'fail');
  return isUnenrolled !== true && (isAbsent === true || hasAnswer);
}

/** Derives the platform's state from stored results, without contacting any host. */
export function summarizePlatform(facts: PlatformFacts): Platform {
  const { now, modules, latestResults, monitored } = facts;
  const current = latestResults
    .filter((latest) => {
      const schedule = monitored.find(({ module }) => module === latest.module);
      const isShown = modules.some(({ name }) => name === latest.module);
      const wasChecked = latest.problem === '' && latest.lacksHosts !== true;
      return isShown && schedule !== undefined && wasChecked && !isOld(latest, schedule, now);
    })
    .sort((a, b) => a.at.localeCompare(b.at));
  const hosts = countHosts(facts, current);
  const unenrolled = countHosts(
    facts,
    current.filter(({ isUnenrolled }) => isUnenrolled),
  );
  return {
    at: now,
    modules: modules
      .filter(({ partOf }) => !modules.some(({ name }) => name === partOf))
      .map((module) => ({
        title: module.title,
        isPlural: module.isPlural,
        ...assessWithParts(module, facts),
        checkedAt: latestResults.find((one) => one.module === module.name)?.at ?? '',
      }))
      // The inventory is no service: it only matters when it is wrong.
      .filter((one) => one.module !== 'inventory' || needsAttention(one))
      .sort((a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state)),
    hosts,
    ...(unenrolled.all > 0 && unenrolled.all === hosts.all && !current.some(hasReachedHost) && { isUnenrolled: true }),
    checkedAt: current[0]?.at ?? '',
  };
}

/** True for a state that somebody should look at. */
export function needsAttention({ state }: Pick<ModuleStatus, 'state'>): boolean {
  return state !== 'healthy' && state !== 'not-deployed';
}

/** Groups the modules that share a state and its cause. */
export function groupModules({ modules }: Platform): (Assessment & { modules: ModuleStatus[] })[] {
  const groups = groupBy(modules, ({ state, cause }) => `${state} ${cause}`);
  return [...groups.values()].flatMap((alike) => {
    const [first] = alike;
    return first === undefined ? [] : [{ state: first.state, cause: first.cause, modules: alike }];
  });
}

/** Results are old after this many check intervals. */
const OLD_AFTER_INTERVALS = 3;

/** A round of checks takes time too. With a very short interval, three intervals may pass before a healthy round has ended. */
const OLD_AFTER_MS_MIN = 30_000;

/** True when newer results are overdue, or the time is in the future or can't be read. */
function isOld({ at }: Pick<LatestResults, 'at'>, { everyMs }: Pick<Monitored, 'everyMs'>, now: string): boolean {
  return !(Math.abs(Date.parse(now) - Date.parse(at)) <= Math.max(OLD_AFTER_INTERVALS * everyMs, OLD_AFTER_MS_MIN));
}

/**
 * Formats the time between two ISO 8601 times in the largest unit that fits, such as "3 h" or "2 days". Returns "?" if
 * a time is invalid.
 */
export function age(from: string, to: string): string {
  const seconds = Math.max(0, Math.round((Date.parse(to) - Date.parse(from)) / 1000));
  if (Number.isNaN(seconds)) return '?';
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} days`;
}
