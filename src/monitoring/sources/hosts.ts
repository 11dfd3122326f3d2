import { hostNamed } from '../../inventory/index.ts';
import { findOutages, type Explanation } from '../../modules/contract/checks.ts';
import { HETZNER } from '../../modules/contract/cloud.ts';
import { listCheckedHosts } from '../../modules/contract/module.ts';
import { CHECK_RULE, type Observation } from '../alerts/alarm-rules.ts';
import { readLatestResults, type LatestResults } from '../alerts/latest-results.ts';
import { HOSTS_SUBJECT, type CheckState } from '../alerts/state.ts';
import { failure, success } from '../alerts/source.ts';
import { readManagement } from '../../jobs/store/managed-modules.ts';
import type { WorkerContext } from '../../jobs/steps/worker-context.ts';
import { RECHECK_PACE, type MonitorSource } from './round.ts';

/** An alert waits at most this long for the power state from Hetzner. */
const POWER_MS = 3_000;
/** Several modules probe the same host, but its result counts only once in this share of an interval. */
const HOST_PACE = 0.75;

/**
 * Describes each module that has a node or proxy on an unreachable host in a sentence: "Redis still works." `isOutage` is
 * set if one of these modules is down, or may be.
 */
async function describeImpact(
  context: WorkerContext,
  host: string,
  all: readonly LatestResults[],
): Promise<Explanation> {
  const reading = context.modules.map(async (module) => {
    const { name, title, checks, roles, service, isPlural } = module;
    if (!roles || !service || !listCheckedHosts(module, context.inventory).includes(host)) return [];
    if ((await readManagement(context.store, name)) === 'unmanaged') return [];
    const latest = all.find((one) => one.module === name && one.unreachable.some((other) => other.host === host));
    const outages = findOutages(checks, latest?.results ?? []);
    const [is, works] = isPlural ? ['are', 'work'] : ['is', 'works'];
    const isOutage = outages.length > 0;
    if (outages.some(({ answer }) => answer === 'fail')) return { isOutage, text: `${title} ${is} down.` };
    return { isOutage, text: latest === undefined || isOutage ? `${title} may be down.` : `${title} still ${works}.` };
  });
  const impacts = (await Promise.all(reading)).flat();
  return {
    impact: impacts.map(({ text }) => text),
    ...(impacts.some(({ isOutage }) => isOutage) && { isOutage: true }),
  };
}

/**
 * Returns `off` or `running` as Hetzner reports it, or else `unreachable`. Hetzner limits the requests for each hour, so
 * the state is only read at the second failure, before the alert opens.
 */
async function readPower(context: WorkerContext, host: string, check: CheckState | undefined): Promise<string> {
  const known = check?.value ?? '';
  if (['off', 'running'].includes(known)) return known;
  if (known !== 'unreachable' || check?.isAlarming === true) return 'unreachable';
  const address = hostNamed(context.inventory, host)?.privateIp ?? '';
  const power = await context.hetzner
    ?.readPower({ host, address }, AbortSignal.timeout(POWER_MS))
    .catch((error: unknown) => context.warn(`could not read the power state of ${host}`, error));
  return power === 'off' || power === 'running' ? power : 'unreachable';
}

/** Alerts about the hosts that are unreachable or refuse our login, whichever module has probed them. */
export const hostsSource: MonitorSource = {
  subject: HOSTS_SUBJECT,
  pages: 'outage',
  noun: 'This host',
  follows: () => true,
  listKeys: (module, { inventory }) => listCheckedHosts(module, inventory),
  async *observe({ context, probes, suppressions, everyMs, isRecheck }, { state: { watches } }) {
    const { unreachable, unenrolled } = probes;
    const latest = unreachable.length === 0 ? [] : await readLatestResults(context.store);

    async function observeHost(host: string): Promise<Observation[]> {
      const problem = unreachable.find((one) => one.host === host);
      if (problem === undefined) return [success(host)];
      // A host that was never enrolled raises no alert, unlike a known host that has lost its key.
      if (suppressions.hosts.has(host) || (unenrolled.includes(host) && !(host in watches))) return [];
      const { reason, fix } = problem;
      const impact = await describeImpact(context, host, latest);
      if (fix !== undefined)
        return [{ ...failure(host, `${reason} ${fix}`), value: 'refused', ...(impact.isOutage && impact) }];
      return [{ ...failure(host, reason), value: await readPower(context, host, watches[host]), ...impact }];
    }

    const hosts = probes.hosts.map(({ host }) => host).filter((host) => host !== HETZNER);
    const rule = { ...CHECK_RULE, apartMs: HOST_PACE * everyMs * (isRecheck ? RECHECK_PACE : 1) };
    yield { observations: (await Promise.all(hosts.map(observeHost))).flat(), rule, covers: 'listed' };
  },
};
