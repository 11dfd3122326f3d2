import { select, type Inventory } from '../../inventory/index.ts';
import type { HostReport } from '../contract/checks.ts';
import { HETZNER, type DesiredRecord } from '../contract/cloud.ts';
import { listDnsRecords } from '../shared/dns-records.ts';
import { readReport, text } from '../shared/facts.ts';
import type { Finding } from '../shared/findings.ts';
import { findProbeHost } from '../shared/roles.ts';
import { hostsInDns, listBalancers, listTargetPorts } from './balancers.ts';

/** What Hetzner's API and the orchestrator report. */
export interface Balancers {
  hetzner: Pick<HostReport, 'checks' | 'reason'>;
  /** Why the orchestrator could not be checked. */
  problem: Finding | undefined;
  /**
   * Each port of each load balancer, with the outcome of the orchestrator's request. `isServed`: the service behind a
   * private one responds on one of its targets.
   */
  ports: { name: string; port: number; outcome: string | undefined; isPublic: boolean; isServed: boolean }[];
  /** Each name, with the addresses that it resolves to on the orchestrator. */
  records: (DesiredRecord & { resolved: string[] })[];
}

/** Combines the answers of Hetzner's API and the orchestrator. */
export function readBalancers(inventory: Inventory, reports: readonly HostReport[]): Balancers {
  const orchestrator = findProbeHost('lb', inventory);
  const readFact = (key: string, name: string) =>
    readReport({ key, facts: { [name]: text } }, orchestrator, reports).known[name];
  return {
    hetzner: reports.findLast(({ host }) => host === HETZNER) ?? { checks: [], reason: '' },
    problem: readReport({ facts: {} }, orchestrator, reports).problem,
    ports: listBalancers(inventory.platform).flatMap(({ name, services, isPublic, targets }) =>
      services.map((service) => ({
        name,
        port: service.port,
        outcome: readFact('request', `${name}.${service.port}`),
        isPublic,
        isServed: select(inventory, targets).some((host) =>
          listTargetPorts(service).some((port) => readFact('request', `${host.name}.${port}`) === 'answers'),
        ),
      })),
    ),
    records: listDnsRecords(hostsInDns(inventory), inventory.platform).map((record) => ({
      ...record,
      resolved: readFact('dns', `${record.name}.${record.zone}`)?.split(',').filter(Boolean) ?? [],
    })),
  };
}
