import type { Inventory } from '../../inventory/index.ts';
import type { CheckResult, HostAnswer } from '../contract/checks.ts';
import { HETZNER, type DesiredRecord } from '../contract/cloud.ts';
import { toCheckResult, listErrors, readStatus, type HostStatus } from '../shared/assess.ts';
import { listDnsRecords } from '../shared/dns-records.ts';
import { findProbeHost } from '../shared/roles.ts';
import { hostsInDns, listBalancers } from './balancers.ts';
import { CHECKS } from './checks.ts';

const PROBLEMS: Readonly<Record<string, string>> = {
  refused: 'refuses connections',
  silent: 'is not responding',
  odd: 'responds in another protocol',
};

function assessRequests({ platform }: Inventory, status: HostStatus): CheckResult {
  const faults: string[] = [];
  const unknowns = listErrors([status]);
  const ports = listBalancers(platform).flatMap(({ name, services }) => services.map(({ port }) => ({ name, port })));
  let answered = 0;
  for (const { name, port } of status.error === '' ? ports : []) {
    const outcome = status.facts[`request.${name}.${port}`];
    if (outcome === 'answers') answered += 1;
    else if (outcome === undefined) unknowns.push(`Port ${port} of ${name} was not checked`);
    else faults.push(`${name} ${PROBLEMS[outcome] ?? outcome} on port ${port}`);
  }
  const value = `${answered}/${ports.length}`;
  return toCheckResult('requests', {
    faults,
    unknowns,
    warnings: [],
    value,
    passText: `All ${ports.length} ports respond`,
  });
}

/** Why the orchestrator resolves a name to wrong addresses; empty when they are right. */
function describeWrongRecord({ name, zone, addresses }: DesiredRecord, status: HostStatus): string {
  const found = status.facts[`dns.${name}.${zone}`] ?? '';
  const wanted = [...addresses].sort().join(',');
  if (found.split(',').sort().join(',') === wanted) return '';
  const actual = found === '' ? 'does not resolve' : `resolves to ${found.replaceAll(',', ', ')}`;
  return `${name}.${zone} ${actual}, should be ${wanted.replaceAll(',', ', ')}`;
}

/** Assesses the zone at Hetzner, and what the orchestrator resolves: that must be right wherever the zone is hosted. */
function assessDnsRecords(inventory: Inventory, zone: CheckResult | undefined, status: HostStatus): CheckResult {
  const records = listDnsRecords(hostsInDns(inventory), inventory.platform);
  const isElsewhere = zone?.value === 'elsewhere';
  const wrong =
    status.error === ''
      ? records.map((record) => describeWrongRecord(record, status)).filter((text) => text !== '')
      : [];
  const entry = ({ name, addresses }: DesiredRecord) => `${name} A ${addresses.join(' ')}`;
  const advice = `Create these records at the DNS host of ${records[0]?.zone ?? ''}: ${records.map(entry).join(', ')}`;
  return toCheckResult('dns', {
    faults: [
      ...(zone?.answer === 'fail' ? [zone.text] : []),
      ...wrong,
      ...(isElsewhere && wrong.length > 0 ? [advice] : []),
    ],
    unknowns: [...listErrors([status]), ...(zone === undefined ? ['The zone at Hetzner was not checked'] : [])],
    warnings: [],
    value: isElsewhere ? 'elsewhere' : 'hetzner',
    passText: isElsewhere ? 'All names are correct; the zone is not at Hetzner' : 'All names are correct',
  });
}

/** One result per check, in the order of CHECKS, from the responses of Hetzner's API and of the orchestrator. */
export function assessLb(inventory: Inventory, answers: readonly HostAnswer[]): CheckResult[] {
  const cloud = answers.findLast(({ host }) => host === HETZNER);
  const status = readStatus(findProbeHost('lb', inventory), answers);
  const reported = (id: string): CheckResult | undefined => {
    const found = cloud?.checks.find((check) => check.id === id);
    return found && { check: id, answer: found.answer, value: found.value, text: found.text };
  };
  const reason = cloud?.reason.replace(/\.$/, '') ?? '';
  const error = reason === '' ? "Hetzner's API was not checked" : reason;
  return CHECKS.map(({ id }) => {
    if (id === 'requests') return assessRequests(inventory, status);
    if (id === 'dns') return assessDnsRecords(inventory, reported(id), status);
    return reported(id) ?? { check: id, answer: 'unknown', value: '', text: error };
  });
}
