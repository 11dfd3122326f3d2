import type { Host, Inventory } from '../../inventory/index.ts';
import { HostService, type HostReport } from '../contract/checks.ts';
import { portsIn } from '../contract/services.ts';
import { readReport, wholeNumber, type ReportOn } from '../shared/facts.ts';

/** What has been stopped for a week is not missed by anybody. */
const STALE_SECONDS = 7 * 24 * 3600;

/** `services` is the number of facts `service.<n>`. */
const HOST = { facts: { services: wholeNumber } };

/** A URL of platform.yaml. `result` is the HTTP status, or the script's word for why there is none. */
export interface RequestedUrl {
  address: string;
  status: number;
  result: string | undefined;
}

export interface Fleet {
  /** `services` is undefined when the host's list is missing or incomplete. */
  hosts: (ReportOn<typeof HOST> & { services: HostService[] | undefined; urls: RequestedUrl[] })[];
}

function parseService(host: Host, line: string): HostService | undefined {
  const [name, runtime, state = '', restarts, seconds, image, ports, isTemporary, container] = line.split(' ');
  return HostService.safeParse({
    host: host.name,
    name,
    runtime,
    state,
    restarts: Number(restarts),
    ports: portsIn(ports),
    image: image === '-' ? '' : image,
    isStale: ['stopped', 'failed'].includes(state) && Number(seconds) > STALE_SECONDS,
    ...(isTemporary === 'true' && { isTemporary: true }),
    ...(container !== undefined && { container }),
  }).data;
}

function listServices(host: Host, facts: HostReport['facts']): HostService[] {
  const detached = facts.detached?.split(' ') ?? [];
  return Object.entries(facts)
    .filter(([name]) => name.startsWith('service.'))
    .flatMap(([, line]) => parseService(host, line) ?? [])
    .map((service): HostService => (detached.includes(service.name) ? { ...service, isDetached: true } : service))
    .sort((a, b) => a.name.localeCompare(b.name));
}

/** Parses the hosts' reports for the checks. */
export function readFleet({ hosts, platform }: Inventory, reports: readonly HostReport[]): Fleet {
  return {
    hosts: hosts.map((host) => {
      const report = readReport(HOST, host, reports);
      const facts = reports.findLast((answer) => answer.host === host.name)?.facts ?? {};
      const listed = listServices(host, facts);
      const urls = (platform.urls[host.name] ?? []).map((url, at) => ({ ...url, result: facts[`url.${at}`] }));
      return { ...report, urls, services: listed.length === report.known.services ? listed : undefined };
    }),
  };
}
