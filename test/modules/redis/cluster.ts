import {
  listPeers,
  listProxyFacts,
  listRedisFacts,
  listSentinelFacts,
  type RedisNode,
} from '../../../sandbox/fleet/redis-facts.ts';
import { DEFAULT_PLATFORM, type Host, type Inventory } from '../../../src/inventory/index.ts';
import type { CheckResult, HostReport } from '../../../src/modules/contract/checks.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { type Fault, faultyAnswers, silentReports, keepOwnResults } from '../answers.ts';

export const SERVERS = { 'redis-01': '10.0.0.123', 'redis-02': '10.0.0.124', 'redis-03': '10.0.0.125' };
const PROXIES = { 'haproxy-01': '10.0.0.11', 'haproxy-02': '10.0.0.12' };

/** The module's hosts and a similar one; `change` may drop or alter them. */
export function buildInventory(change: (host: Host) => Host | undefined = (host) => host): Inventory {
  const host = (name: string, privateIp: string, roles: Pick<Host, 'role' | 'subrole'>, line: number): Host => ({
    name,
    privateIp,
    ...roles,
    line,
    env: 'prod',
    publicIp: `203.0.113.${line}`,
    fqdn: `${name}.example.test`,
    user: 'root',
    pool: 'p',
    stack: roles.role,
    core: 'core',
    notes: '',
  });
  const servers = Object.entries(SERVERS).map(([name, address], index) =>
    host(name, address, { role: 'redis', subrole: index === 0 ? 'master' : 'replica' }, index + 2),
  );
  const proxies = Object.entries(PROXIES).map(([name, address], index) =>
    host(name, address, { role: 'lb', subrole: 'internal-haproxy' }, index + 5),
  );
  const probeHost = host('install-01', '10.0.0.250', { role: 'orchestrator', subrole: 'base' }, 8);
  const other = host('api-gateway-01', '10.0.0.135', { role: 'lb', subrole: 'api-gateway' }, 7);
  const hosts = [...servers, ...proxies, other, probeHost].flatMap((one) => change(one) ?? []);
  return { file: 'servers.tsv', hosts, platform: DEFAULT_PLATFORM };
}

const ADDRESSES: Readonly<Record<string, string>> = SERVERS;
const ALL_RUNNING = { servers: Object.values(SERVERS), sentinels: Object.values(SERVERS) };

/** The node redis-01 has the `run_id` id-of-01. */
const toNode = (host: string): RedisNode => ({ address: ADDRESSES[host] ?? '', runId: host.replace('redis', 'id-of') });

/** The other Sentinels and the replicas, as the Sentinel of a healthy cluster lists them. */
export function peersSeenBy(host: string, primary = 'redis-01'): string {
  return listPeers(toNode(host).address, { ...ALL_RUNNING, servers: [toNode(primary).address] });
}

/** The answers of a healthy cluster whose primary is redis-01. The demo's hosts report the same facts. */
export function healthy(): HostReport[] {
  const report = (host: string, facts: HostReport['facts']): HostReport => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts,
  });
  return [
    ...Object.keys(SERVERS).map((host) =>
      report(host, { ...listRedisFacts(toNode(host), ALL_RUNNING), ...listSentinelFacts(toNode(host), ALL_RUNNING) }),
    ),
    ...Object.keys(PROXIES).map((host) => report(host, listProxyFacts(toNode('redis-01')))),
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

/** Results that don't pass, as `check: answer` in the order of the checks. */
export function notPassing(answers: HostReport[]): string[] {
  return assessAnswers(answers)
    .filter((result) => result.answer !== 'pass')
    .map((result) => `${result.check}: ${result.answer}`);
}

export function assessAnswers(answers: HostReport[]): CheckResult[] {
  return keepOwnResults(redis.assess(buildInventory(), answers));
}
