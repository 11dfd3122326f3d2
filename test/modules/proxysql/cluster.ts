import type { Inventory } from '../../../src/inventory/index.ts';
import type { CheckResult, HostReport } from '../../../src/modules/contract/checks.ts';
import { proxysql } from '../../../src/modules/proxysql/index.ts';
import { type Fault, faultyAnswers } from '../answers.ts';
import { inventoryWith, type HostChange } from '../hosts.ts';

export const PROXIES = { 'proxysql-01': '10.0.0.173', 'proxysql-02': '10.0.0.174' };
export const SERVERS = { 'maria-01': '10.0.0.170', 'maria-02': '10.0.0.171', 'maria-03': '10.0.0.172' };

/** Two proxies, three nodes and the orchestrator. */
export function buildInventory(change?: HostChange): Inventory {
  const groups = [
    { role: 'db', subrole: 'mariadb', addresses: SERVERS },
    { role: 'db_proxy', subrole: 'proxysql', addresses: PROXIES },
  ];
  return inventoryWith(groups, change);
}

const backend = (group: number, host: string, status = 'ONLINE') => `group=${group},host=${host},status=${status}`;

/** The fact `admin.servers` with this writer. */
export function serversWith(writer: string, offline: readonly string[] = []): string {
  return Object.values(SERVERS)
    .map((address) => backend(offline.includes(address) ? 9999 : address === writer ? 10 : 20, address))
    .join(' ');
}

/** The answers of healthy proxies behind a load balancer, with 10.0.0.170 as writer. */
export function healthy(): HostReport[] {
  return Object.keys(PROXIES).map((host): HostReport => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: {
      admin: 'answers',
      'admin.factory': 'no',
      'admin.galera': 'writers=10,backups=20,max=1,active=1',
      'admin.servers': serversWith('10.0.0.170'),
      'admin.users': 'user=erpnext,group=10',
      'admin.rules': 'group=10,apply=1',
      'admin.checksums':
        'name=mysql_query_rules,checksum=0x1 name=mysql_servers,checksum=0x2 name=mysql_users,checksum=0x3',
      'admin.unsaved': '0',
      'admin.errors': '0',
      entry: 'answers',
      'entry.node': '10.0.0.170',
      balancer: 'answers',
      'balancer.node': '10.0.0.170',
      'peer-admin': 'closed',
    },
  }));
}

/** The healthy answers with other facts; `''` removes a fact. */
export function withFaults(...faults: Fault[]): HostReport[] {
  return faultyAnswers(healthy(), faults);
}

export function assessAnswers(answers: HostReport[]): CheckResult[] {
  return proxysql.assess(buildInventory(), answers);
}

/** The checks that don't pass, as `check: answer`. */
export function notPassing(answers: HostReport[]): string[] {
  return assessAnswers(answers)
    .filter((result) => result.answer !== 'pass')
    .map((result) => `${result.check}: ${result.answer}`);
}
