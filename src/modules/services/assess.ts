import type { Inventory } from '../../inventory/index.ts';
import { HostService, type CheckResult, type HostAnswer } from '../contract/checks.ts';
import { describeService, isDown, portsIn } from '../contract/services.ts';
import { readNumber, readStatus, type HostStatus } from '../shared/assess.ts';
import { assessHosts, type Finding } from '../shared/assess-hosts.ts';

/** What has been stopped for a week is not missed by anybody. */
const STALE_SECONDS = 7 * 24 * 3600;

/** Undefined when the host's list is missing or incomplete. */
function readServices(status: HostStatus): HostService[] | undefined {
  const services = Object.entries(status.facts).flatMap(([key, line]) => {
    if (!key.startsWith('service.')) return [];
    const [name, runtime, state = '', restarts, seconds, image, ports] = line.split(' ');
    const parsed = HostService.safeParse({
      host: status.host.name,
      name,
      runtime,
      state,
      restarts: Number(restarts),
      ports: portsIn(ports),
      image: image === '-' ? '' : image,
      isStale: ['stopped', 'failed'].includes(state) && Number(seconds) > STALE_SECONDS,
    });
    return parsed.data ?? [];
  });
  if (services.length !== readNumber(status, 'services')) return undefined;
  return services.sort((a, b) => a.name.localeCompare(b.name));
}

function toFinding(service: HostService): Finding {
  return { answer: service.isStale ? 'warn' : 'fail', text: describeService(service) };
}

/** The check `running`, with the services of every host that has listed them. */
export function assessServices({ hosts }: Inventory, answers: readonly HostAnswer[]): CheckResult[] {
  const statuses = hosts.map((host) => readStatus(host, answers));
  const services: Record<string, HostService[]> = {};
  for (const status of statuses) {
    const listed = readServices(status);
    if (listed !== undefined) services[status.host.name] = listed;
  }
  const result = assessHosts(statuses, {
    check: 'running',
    passText: (where) => `All services are running on ${where}`,
    assess: (_, { name }) =>
      services[name]?.filter(isDown).map(toFinding) ?? [{ answer: 'unknown', text: 'Services not reported' }],
  });
  return [{ ...result, services }];
}
