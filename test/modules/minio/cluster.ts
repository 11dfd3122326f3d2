import type { Inventory } from '../../../src/inventory/index.ts';
import type { CheckResult, HostReport } from '../../../src/modules/contract/checks.ts';
import { minio } from '../../../src/modules/minio/index.ts';
import { type Fault, faultyAnswers, silentReports } from '../answers.ts';
import { inventoryWith, type HostChange } from '../hosts.ts';

/** As in the real inventory, the addresses are not in the order of the names. */
export const SERVERS = { 'minio-01': '10.0.0.134', 'minio-02': '10.0.0.131', 'minio-03': '10.0.0.132' };

export const VERSION = '2025-09-07T16:13:09Z';

/** Three nodes, not sorted by name, a similar host and the orchestrator. */
export function buildInventory(change?: HostChange): Inventory {
  const { 'minio-01': first, ...others } = SERVERS;
  const groups = [
    { role: 'storage', subrole: 'minio', addresses: { ...others, 'minio-01': first } },
    { role: 'storage', subrole: 'backup', addresses: { 'backup-01': '10.0.0.140' } },
  ];
  return inventoryWith(groups, change);
}

/** The fact `minio.servers`. `change` overrides fields of some nodes. */
export function seen(change: Record<string, Record<string, string>> = {}): string {
  return Object.keys(SERVERS)
    .map((name) => ({
      host: `${name}.keybuzz.io`,
      state: 'online',
      version: VERSION,
      ok: '1',
      all: '1',
      healing: '0',
      ...change[name],
    }))
    .map((node) =>
      Object.entries(node)
        .map(([key, value]) => `${key}=${value}`)
        .join(','),
    )
    .join(' ');
}

/** The answers of a healthy cluster, as three hosts gave them. */
export function healthy(): HostReport[] {
  const names = Object.entries(SERVERS).map(([name, address]): [string, string] => [`dns.${name}.keybuzz.io`, address]);
  return Object.keys(SERVERS).map((host): HostReport => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: {
      minio: 'answers',
      'minio.info': 'answers',
      ...(host === 'minio-01' ? { 'minio.healed': 'yes' } : {}),
      'minio.live': '200',
      'minio.write': '200',
      'minio.read': '200',
      'minio.maintenance': '200',
      'minio.deployment': '3f0c7b52-64a5-4d5e-9d5b-2d8f1b6a7c90',
      'minio.parity': '1',
      'minio.servers': seen(),
      entry: 'answers',
      'entry.unsigned': '403',
      ...Object.fromEntries(names),
      'dns.s3.keybuzz.io': '10.0.0.131,10.0.0.132,10.0.0.134',
      'disk.used': '23',
      'disk.own': 'yes',
    },
  }));
}

/** The healthy answers with other facts; `''` removes a fact. */
export function withFaults(...faults: Fault[]): HostReport[] {
  return faultyAnswers(healthy(), faults);
}

/** The healthy answers, with these hosts unreachable. */
export function withSilence(...hosts: string[]): HostReport[] {
  return silentReports(healthy(), hosts);
}

export function assessAnswers(answers: HostReport[]): CheckResult[] {
  return minio.assess(buildInventory(), answers);
}

/** The checks that don't pass, as `check: answer`, without the permanent end-of-life warning. */
export function notPassing(answers: HostReport[]): string[] {
  return assessAnswers(answers)
    .map(({ check, answer }) => `${check}: ${answer}`)
    .filter((line) => !line.endsWith(': pass') && line !== 'end-of-life: warn');
}
