import { listNames } from '../../core/text.ts';
import { listErrors, type Assessment, type HostStatus } from '../shared/assess.ts';
import type { Cluster } from './cluster.ts';

/** Assesses a fact that lists a node's defects, or is `none`. Each defect is described once, with all its hosts. */
function assessDefects(
  servers: readonly HostStatus[],
  fact: { key: string; subject: string },
  describe: (defect: string, hosts: string) => string,
): Omit<Assessment, 'passText'> {
  const unknowns = listErrors(servers);
  const hostsByFinding = new Map<string, string[]>();
  for (const { host, facts } of servers.filter(({ error }) => error === '')) {
    const defects = facts[fact.key]?.split(' ');
    if (defects === undefined) unknowns.push(`${host.name} did not report ${fact.subject}`);
    for (const defect of defects ?? []) hostsByFinding.set(defect, [...(hostsByFinding.get(defect) ?? []), host.name]);
  }
  const value = `${hostsByFinding.get('none')?.length ?? 0}/${servers.length}`;
  hostsByFinding.delete('none');
  const faults = [...hostsByFinding].map(([defect, hosts]) => describe(defect, listNames(hosts)));
  return { faults, unknowns, warnings: [], value };
}

/** Whether Patroni's REST API and RAFT have passwords. */
export function assessPassword({ servers }: Cluster): Assessment {
  const fact = { key: 'patroni.no-password', subject: "Patroni's configuration" };
  const describe = (part: string, hosts: string) =>
    `${part === 'raft' ? 'RAFT' : "Patroni's REST API"} has no password on ${hosts}`;
  return { ...assessDefects(servers, fact, describe), passText: 'Patroni has a password on every node' };
}

/** Whether a unit starts Patroni's container detached. Stopping such a unit may stop the container. */
export function assessUnit({ servers }: Cluster): Assessment {
  const fact = { key: 'detached-unit', subject: 'its systemd units' };
  const describe = (unit: string, hosts: string) =>
    `${unit} on ${hosts} uses docker run -d, so it keeps failing or stops Patroni (systemctl disable ${unit}, without --now)`;
  return { ...assessDefects(servers, fact, describe), passText: 'No unit starts Patroni with docker run -d' };
}
