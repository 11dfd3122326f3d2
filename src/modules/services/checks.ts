import { describeService, isDown, URLS_CHECK } from '../contract/services.ts';
import { testEach, type Check } from '../shared/checks.ts';
import { eachHost } from '../shared/each-host.ts';
import { fail, unknown, warn, type Findings } from '../shared/findings.ts';
import type { Fleet, RequestedUrl } from './state.ts';

// Docker's restart policies; systemd.service(5), Restart=
const running = eachHost<Fleet>({
  id: 'running',
  title: 'All services are running',
  failure: 'A service is not running',
  criterion: 'no unit has failed, and no container or enabled unit with a restart policy is stopped or restarting',
  isCause: true,
  passText: (hosts) => `All services are running on ${hosts}`,
  test({ services }) {
    if (services === undefined) return unknown('Services not reported');
    return services.filter(isDown).map((service) => (service.isStale ? warn : fail)(describeService(service)));
  },
});

const FAILURES = new Map([
  ['unresolved', 'does not resolve'],
  ['refused', 'refuses connections'],
  ['timeout', 'is not responding'],
  ['invalid', 'gives no valid response'],
]);

function testUrl(host: string, { address, status, result = '' }: RequestedUrl): Findings {
  if (result === String(status)) return [];
  if (result === 'no-client') return unknown(`${host} needs curl to check ${address}`);
  const failure = /^\d{3}$/.test(result) ? `returns ${result}, not ${status}` : FAILURES.get(result);
  return failure === undefined ? unknown(`${host} did not check ${address}`) : fail(`${address} on ${host} ${failure}`);
}

const urls: Check<Fleet> = {
  id: URLS_CHECK,
  title: 'All URLs respond',
  failure: 'A URL does not respond as expected',
  criterion: 'each URL of platform.yaml, requested on its host, returns the expected status within 10 s',
  isCause: true,
  assess({ hosts }) {
    const checked = hosts.filter((one) => one.urls.length > 0);
    return {
      ...testEach(checked, (one) => one.urls.map((url) => testUrl(one.label, url))),
      passText: checked.length === 0 ? 'None in platform.yaml' : undefined,
    };
  },
};

/** The first result also has the services of every host that has listed them. */
export const CHECKS: Check<Fleet>[] = [
  {
    ...running,
    assess(fleet) {
      const lists = fleet.hosts.flatMap(({ host, services }) => (services ? [[host.name, services] as const] : []));
      return { ...running.assess(fleet), details: { services: Object.fromEntries(lists) } };
    },
  },
  urls,
];
