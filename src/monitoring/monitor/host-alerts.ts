import { hostNamed } from '../../inventory/index.ts';
import { findOutages, type Explanation } from '../../modules/contract/checks.ts';
import { HETZNER } from '../../modules/contract/cloud.ts';
import { listCheckedHosts } from '../../modules/contract/module.ts';
import type { AlarmRule, Observation } from '../alerts/alarm-rules.ts';
import { readLatestResults, type LatestResults } from '../alerts/latest-results.ts';
import { HOSTS_SUBJECT, type SubjectState, type Watch } from '../alerts/state.ts';
import type { AlertStore } from '../alerts/store.ts';
import { readManagement } from '../../jobs/audit/management.ts';
import type { ProbeAnswers } from '../../jobs/steps/checks.ts';
import type { WorkerContext } from '../../jobs/steps/worker-context.ts';

/** An alert doesn't wait longer than this for Hetzner. */
const POWER_MS = 3_000;

/** For each module with a node or proxy on an unreachable host, a sentence: "Redis still works." An outage: one of them doesn't. */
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

/** `off` or `running` at Hetzner, else `unreachable`. Read once, before the alert opens: requests are limited by the hour. */
async function readPower(context: WorkerContext, host: string, watch: Watch | undefined): Promise<string> {
  const known = watch?.value ?? '';
  if (['off', 'running'].includes(known)) return known;
  if (known !== 'unreachable' || watch?.isAlarming === true) return 'unreachable';
  const address = hostNamed(context.inventory, host)?.privateIp ?? '';
  const power = await context.hetzner
    ?.readPower({ host, address }, AbortSignal.timeout(POWER_MS))
    .catch((error: unknown) => context.warn(`could not read the power state of ${host}`, error));
  return power === 'off' || power === 'running' ? power : 'unreachable';
}

/** Updates the alert about hosts with those of one module. Nothing changes for `busy` ones that are unreachable. */
export async function observeHosts(
  context: WorkerContext,
  alerts: AlertStore,
  { answers, unreachable, unenrolled }: ProbeAnswers,
  { at, rule, busy }: { at: string; rule: AlarmRule; busy: ReadonlySet<string> },
): Promise<SubjectState> {
  const { watches } = await alerts.subject(HOSTS_SUBJECT);
  const latest = unreachable.length === 0 ? [] : await readLatestResults(context.store);

  async function observe(host: string): Promise<Observation[]> {
    const problem = unreachable.find((one) => one.host === host);
    if (problem === undefined) return [{ key: host, answer: 'pass', value: '', text: '', severity: 'critical' }];
    // A host that has lost its key does alert.
    if (busy.has(host) || (unenrolled.includes(host) && !(host in watches))) return [];
    const { reason, fix } = problem;
    const failure = { key: host, answer: 'fail', severity: 'critical' } as const;
    const impact = await describeImpact(context, host, latest);
    if (fix !== undefined)
      return [{ ...failure, value: 'refused', text: `${reason} ${fix}`, ...(impact.isOutage && impact) }];
    const value = await readPower(context, host, watches[host]);
    return [{ ...failure, value, text: reason, ...impact }];
  }

  const hosts = answers.hosts.map(({ host }) => host).filter((host) => host !== HETZNER);
  const observations = (await Promise.all(hosts.map(observe))).flat();
  const input = { at, rule, observations, isWhole: false, unreachable: [], suppressedBy: '' };
  return (await alerts.apply(HOSTS_SUBJECT, { type: 'observed', ...input })).state;
}
