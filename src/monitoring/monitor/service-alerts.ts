import { withoutFullStop } from '../../core/text.ts';
import { isPassing, type HostAnswer, type HostService } from '../../modules/contract/checks.ts';
import { hostsOfModule } from '../../modules/contract/module.ts';
import {
  adviseOnService,
  describeService,
  isDown,
  roleServing,
  SERVICES_MODULE,
  toStopped,
  URLS_CHECK,
} from '../../modules/contract/services.ts';
import { CHECK_RULE, isSuspect, type Observation } from '../alerts/alarm-rules.ts';
import type { SubjectState } from '../alerts/state.ts';
import type { AlertStore } from '../alerts/store.ts';
import type { ProbeAnswers } from '../../jobs/steps/checks.ts';
import type { WorkerContext } from '../../jobs/steps/worker-context.ts';
import { observeGone, trackServices } from './vanished.ts';

type Platform = Pick<WorkerContext, 'modules' | 'inventory'>;

const formatKey = ({ host, name }: HostService): string => `${host}/${name}`;
const parseHost = (key: string): string => key.split('/', 1).join('');

/** True when a module alerts about it. A stopped unit has no ports, unless it was adopted: then its host has to do. */
function isCovered({ modules, inventory }: Platform, subjects: readonly SubjectState[], service: HostService): boolean {
  const isPortless = service.runtime === 'systemd' && service.ports.length === 0;
  return modules.some((module) => {
    if (module.service === undefined) return false;
    const watches = Object.values(subjects.find(({ subject }) => subject === module.name)?.watches ?? {});
    const isMissed = watches.some(({ stopped = [] }) => stopped.some(({ host }) => host === service.host));
    return isMissed && (isPortless || roleServing(module, inventory, service) !== undefined);
  });
}

/** Names the modules on whose hosts a failed service awaits confirmation. Takes the state of the subject `services`. */
export function listSuspectModules({ modules, inventory }: Platform, { watches }: SubjectState): string[] {
  const hosts = Object.entries(watches).flatMap(([key, watch]) => (isSuspect(watch) ? [parseHost(key)] : []));
  return modules
    .filter(
      (module) => module.service !== undefined && hostsOfModule(module, inventory).some((host) => hosts.includes(host)),
    )
    .map(({ name }) => name);
}

function describeFailure(service: HostService): Observation {
  return {
    key: formatKey(service),
    answer: 'fail',
    value: service.state,
    text: describeService(service),
    stopped: [toStopped(service)],
    fix: adviseOnService(service),
    severity: 'critical',
  };
}

/** The failure of one host's URLs, if any. */
function observeUrls({ modules, inventory }: Platform, host: string, reports: readonly HostAnswer[]): Observation[] {
  if (!(host in inventory.platform.urls)) return [];
  const alone = { ...inventory, hosts: inventory.hosts.filter(({ name }) => name === host) };
  const results = modules.find(({ name }) => name === SERVICES_MODULE)?.assess(alone, reports) ?? [];
  return results
    .filter(({ check, answer }) => check === URLS_CHECK && !isPassing(answer))
    .map(({ answer, value, text }) => ({
      key: `${host}/URLs`,
      answer,
      value,
      text,
      cause: text,
      severity: 'critical',
    }));
}

/**
 * Updates the alert of the module `services`. Each service is watched on its own, so that one that stays down hides no
 * other. Nothing changes for unreachable hosts, which have their own alert, and for `busy` ones, where somebody is at work.
 */
export async function observeServices(
  platform: WorkerContext,
  alerts: AlertStore,
  { answers, reports, unreachable }: Pick<ProbeAnswers, 'answers' | 'reports' | 'unreachable'>,
  { at, busy }: { at: string; busy: ReadonlySet<string> },
): Promise<void> {
  const lists = answers.results[0]?.services ?? {};
  const gone = await trackServices(platform, alerts, (host) => (busy.has(host) ? undefined : lists[host]), at);
  const subjects = await alerts.subjects();
  const watches = subjects.find(({ subject }) => subject === SERVICES_MODULE)?.watches ?? {};
  const needsAlert = (service: HostService) =>
    watches[formatKey(service)]?.isAlarming === true || (!service.isStale && !isCovered(platform, subjects, service));
  const observations = answers.hosts.flatMap(({ host, reason }): Observation[] => {
    if (busy.has(host) || unreachable.some((one) => one.host === host)) return [];
    const services = lists[host];
    if (services === undefined) {
      const text = withoutFullStop(reason) || `${host} did not report its services`;
      return [{ key: host, answer: 'unknown', value: '', text, severity: 'warning' }];
    }
    const failures = [
      ...services.filter(isDown).filter(needsAlert).map(describeFailure),
      ...gone
        .filter(({ service }) => service?.host === host && !isCovered(platform, subjects, service))
        .map(observeGone),
      ...observeUrls(platform, host, reports),
    ];
    const recovered = Object.keys(watches)
      .filter((key) => parseHost(key) === host && !failures.some((one) => one.key === key))
      .map((key): Observation => ({ key, answer: 'pass', value: '', text: '', severity: 'critical' }));
    return [...failures, ...recovered];
  });
  const { state } = await alerts.apply(SERVICES_MODULE, {
    type: 'observed',
    at,
    rule: CHECK_RULE,
    observations,
    isWhole: false,
    unreachable: [],
    suppressedBy: '',
  });
  // What was counted before a module took over would add up, and look like flapping.
  const covered = Object.values(lists)
    .flat()
    .filter((service) => isDown(service) && isCovered(platform, subjects, service))
    .map(formatKey);
  const isOver = (key: string) =>
    state.watches[key]?.isAlarming === false && (covered.includes(key) || !state.watches[key].recent.includes('1'));
  const keys = Object.keys(watches).filter(
    (key) => isOver(key) || !answers.hosts.some(({ host }) => host === parseHost(key)),
  );
  if (keys.length > 0) await alerts.apply(SERVICES_MODULE, { type: 'forget', at, keys, why: '' });
}
