import type { Inventory } from '../../../src/inventory/index.ts';
import type { CheckResult, HostReport } from '../../../src/modules/contract/checks.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { type Fault, faultyAnswers, silentReports, keepOwnResults } from '../answers.ts';
import { inventoryWith, type HostChange } from '../hosts.ts';

export const SERVERS = { 'db-master-01': '10.0.0.120', 'db-slave-01': '10.0.0.121', 'db-slave-02': '10.0.0.122' };
const PROXIES = { 'haproxy-01': '10.0.0.11', 'haproxy-02': '10.0.0.12' };

/** The module's hosts and two similar ones. */
export function buildInventory(change?: HostChange): Inventory {
  const groups = [
    { role: 'db', subrole: 'postgres', stack: 'patroni-node', addresses: SERVERS },
    { role: 'lb', subrole: 'internal-haproxy', addresses: PROXIES },
    { role: 'db', subrole: 'postgres', stack: 'postgres-standalone', addresses: { 'temporal-db-01': '10.0.0.129' } },
    { role: 'lb', subrole: 'api-gateway', addresses: { 'api-gateway-01': '10.0.0.135' } },
  ];
  return inventoryWith(groups, change);
}

/** The answer to GET /cluster, recorded from Patroni 4.0.7, without unused fields. */
export function clusterJson(more: Record<string, unknown> = {}, primary = 'db-master-01'): string {
  const members = Object.keys(SERVERS).map((name) => ({
    name,
    role: name === primary ? 'leader' : name === 'db-slave-01' ? 'sync_standby' : 'replica',
    state: name === primary ? 'running' : 'streaming',
    timeline: 1,
    ...(name !== primary && { lag: 0 }),
  }));
  return JSON.stringify({ members, scope: 'keybuzz-pg', ...more });
}

/** The answer to GET /patroni. */
export function patroniJson(name: string, more: Record<string, unknown> = {}): string {
  return JSON.stringify({
    state: 'running',
    timeline: null,
    patroni: { version: '4.0.7', scope: 'keybuzz-pg', name },
    ...more,
  });
}

/**
 * The answers of a healthy cluster whose primary is db-master-01, recorded from three hosts with PostgreSQL 17 and
 * Patroni 4.0.7.
 */
export function healthy(): HostReport[] {
  const server = (host: string, own: Record<string, string>): HostReport => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: {
      patroni: 'answers',
      'patroni.patroni': patroniJson(host),
      'patroni.cluster': clusterJson(),
      postgresql: 'answers',
      'postgresql.directory': '/opt/keybuzz/postgresql/data',
      'postgresql.timeline': '1',
      'postgresql.archive': 'on',
      'postgresql.checksums': 'on',
      'postgresql.position': '300000000',
      'postgresql.oldest-wal': '167772160',
      'postgresql.oldest': '{"database" : "postgres", "age" : 14, "isOpen" : true}',
      'postgresql.sessions': '{"used" : 4, "user" : "postgres", "stuck" : 0, "limit" : 197}',
      'postgresql.vector': '1',
      'postgresql.distance': '5',
      store: 'raft',
      'patroni.no-password': 'none',
      'detached-unit': 'none',
      etcd: 'stopped',
      raft: 'answers',
      'raft.partners': Object.entries(SERVERS)
        .flatMap(([name, address]) => (name === host ? [] : [`address=${address},connected=yes`]))
        .join(' '),
      'raft.leader': '10.0.0.120:7000',
      'disk.used': '28',
      ...own,
    },
  });
  const replica = { 'postgresql.recovery': 't', 'postgresql.synchronous': 'f' };
  const proxy = (host: string): HostReport => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: {
      write: 'answers',
      'write.node': SERVERS['db-master-01'],
      'write.recovery': 'f',
      'write.read-only': 'off',
      'write.commit': 'on',
      read: 'answers',
      'read.node': SERVERS['db-slave-01'],
      'read.recovery': 't',
      pooler: 'answers',
      'pooler.node': SERVERS['db-master-01'],
      'pooler.recovery': 'f',
    },
  });
  return [
    server('db-master-01', {
      'postgresql.recovery': 'f',
      'postgresql.synchronous': 't',
      'postgresql.all-databases': 'yes',
      'postgresql.replicas':
        'name=db-slave-01,state=streaming,sync=sync,lag=0 name=db-slave-02,state=streaming,sync=async,lag=480',
    }),
    server('db-slave-01', replica),
    server('db-slave-02', replica),
    proxy('haproxy-01'),
    proxy('haproxy-02'),
  ];
}

/** The healthy answers with these faults; a fact set to `''` is missing. */
export function withFaults(...faults: Fault[]): HostReport[] {
  return faultyAnswers(healthy(), faults);
}

/** The healthy answers, with these hosts unreachable. */
export function withSilence(...hosts: string[]): HostReport[] {
  return silentReports(healthy(), hosts);
}

/** Results that don't pass, as `check: answer` in the order of the checks, without the constant warning about RAFT. */
export function notPassing(answers: HostReport[]): string[] {
  return assessAnswers(answers)
    .filter((result) => result.answer !== 'pass')
    .map((result) => `${result.check}: ${result.answer}`)
    .filter((line) => line !== 'dcs-supported: warn');
}

export function assessAnswers(answers: HostReport[]): CheckResult[] {
  return keepOwnResults(postgresql.assess(buildInventory(), answers));
}
