import { withoutFullStop } from '../../core/text.ts';
import { isPassing, type HostService } from '../../modules/contract/checks.ts';
import { hostsOfModule, type Module } from '../../modules/contract/module.ts';
import {
  adviseOnService,
  describeService,
  isDown,
  roleServing,
  toStopped,
  URLS_CHECK,
} from '../../modules/contract/services.ts';
import { CHECK_RULE, isSuspect, type Observation } from '../alerts/alarm-rules.ts';
import type { SubjectState } from '../alerts/state.ts';
import { failure, success, type Poll, type Report } from '../alerts/source.ts';
import type { WorkerContext } from '../../jobs/steps/worker-context.ts';
import type { MonitorSource, Round } from './round.ts';
import { isGoneKey, observeGone, trackServices } from './vanished.ts';

type Platform = Pick<WorkerContext, 'modules' | 'inventory'>;

const formatKey = ({ host, name }: HostService): string => `${host}/${name}`;
const parseHost = (key: string): string => key.split('/', 1).join('');

/**
 * Whether the alert of a module already reports this service. A stopped unit has no ports unless it was adopted, so it is
 * matched by its host alone.
 */
function isCovered({ modules, inventory }: Platform, subjects: readonly SubjectState[], service: HostService): boolean {
  const isPortless = service.runtime === 'systemd' && service.ports.length === 0;
  return modules.some((module) => {
    if (module.service === undefined) return false;
    const checks = Object.values(subjects.find(({ subject }) => subject === module.name)?.watches ?? {});
    const isMissed = checks.some(({ stopped = [] }) => stopped.some(({ host }) => host === service.host));
    return isMissed && (isPortless || roleServing(module, inventory, service) !== undefined);
  });
}

/** Names the modules on whose hosts a failed service awaits confirmation. It takes the state of the subject of `servicesSource`. */
export function listSuspectModules({ modules, inventory }: Platform, { watches }: SubjectState): string[] {
  const hosts = Object.entries(watches).flatMap(([key, check]) => (isSuspect(check) ? [parseHost(key)] : []));
  return modules
    .filter(
      (module) => module.service !== undefined && hostsOfModule(module, inventory).some((host) => hosts.includes(host)),
    )
    .map(({ name }) => name);
}

function describeFailure(service: HostService): Observation {
  return {
    ...failure(formatKey(service), describeService(service)),
    value: service.state,
    stopped: [toStopped(service)],
    fix: adviseOnService(service),
  };
}

/** The failure of one host's URLs, if there is one. */
function observeUrls({ context: { inventory }, module, probes }: Round, host: string): Observation[] {
  if (!(host in inventory.platform.urls)) return [];
  return module
    .assess({ ...inventory, hosts: inventory.hosts.filter(({ name }) => name === host) }, probes.reports)
    .filter(({ check, answer }) => check === URLS_CHECK && !isPassing(answer))
    .map(({ answer, value, text }) => ({ ...failure(`${host}/URLs`, text), answer, value, cause: text }));
}

async function* observe(round: Round, poll: Poll): AsyncIterable<Report> {
  const { context, alerts, probes, suppressions } = round;
  const { watches } = poll.state;
  const lists = probes.results[0]?.services ?? {};
  const gone = await trackServices(round, poll, (host) => (suppressions.hosts.has(host) ? undefined : lists[host]));
  const subjects = await alerts.subjects();
  const isOurs = (service: HostService) => !isCovered(context, subjects, service);
  const isAlarming = (service: HostService) => watches[formatKey(service)]?.isAlarming === true;
  const isSkipped = (host: string) =>
    suppressions.hosts.has(host) || probes.unreachable.some((one) => one.host === host);

  function observeHost(host: string, services: readonly HostService[]): Observation[] {
    const down = services.filter(isDown);
    const failures = [
      ...down.filter((service) => isAlarming(service) || (!service.isStale && isOurs(service))).map(describeFailure),
      ...gone.filter(({ service }) => service?.host === host && isOurs(service)).map(observeGone),
      ...observeUrls(round, host),
    ];
    // When a module's own alert starts to report a service, we drop the failures that were counted here. Otherwise the failures
    // would add up and look like flapping.
    const handedOver = down.filter((service) => !isOurs(service)).map(formatKey);
    const recovering = Object.entries(watches)
      .filter(([key, { recent }]) => parseHost(key) === host && recent.includes('1'))
      .filter(([key]) => !handedOver.includes(key) && !failures.some((one) => one.key === key));
    return [...failures, ...recovering.map(([key]) => success(key))];
  }

  const { hosts } = probes;
  const observations = hosts.flatMap(({ host, reason }): Observation[] => {
    if (isSkipped(host)) return [];
    const services = lists[host];
    if (services !== undefined) return observeHost(host, services);
    const text = withoutFullStop(reason) || `${host} did not report its services`;
    return [{ ...failure(host, text, 'warning'), answer: 'unknown' }];
  });
  const unchecked = hosts.map(({ host }) => host).filter((host) => isSkipped(host) || lists[host] === undefined);
  yield { observations, rule: CHECK_RULE, covers: (key) => !unchecked.includes(parseHost(key)) };
}

/**
 * Alerts about the services of all hosts. Each service is a check of its own, so that a service that stays down hides no
 * other. Nothing changes for an unreachable host, which has its own alert, or for a host on which somebody is at work.
 */
export function servicesSource({ name }: Module): MonitorSource {
  const follows = (module: Module) => module.name === name;
  return { subject: name, pages: 'on-request', noun: 'This module', follows, endsOnAck: isGoneKey, observe };
}
