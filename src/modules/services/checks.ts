import { describeService, isDown } from '../contract/services.ts';
import type { Check } from '../shared/checks.ts';
import { eachHost } from '../shared/each-host.ts';
import { fail, unknown, warn } from '../shared/findings.ts';
import type { Fleet } from './state.ts';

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

/** The result also has the services of every host that has listed them. */
export const CHECKS: Check<Fleet>[] = [
  {
    ...running,
    assess(fleet) {
      const lists = fleet.hosts.flatMap(({ host, services }) => (services ? [[host.name, services] as const] : []));
      return { ...running.assess(fleet), services: Object.fromEntries(lists) };
    },
  },
];
