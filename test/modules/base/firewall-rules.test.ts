import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { findHost, loadInventory, parsePlatform } from '../../../src/inventory/index.ts';
import { listFirewallRules } from '../../../src/modules/base/firewall-rules.ts';
import { MODULES } from '../../../src/modules/index.ts';

const inventory = loadInventory(join(import.meta.dirname, '../../../inventory/servers.tsv'));

const clusters = MODULES.map((module) => module.roles ?? {});

/** The ports of a host beside SSH, as `name port/protocol source`. */
function listPorts(name: string): string[] {
  const host = findHost(inventory, name);
  if (host === undefined) throw new Error(`no ${name}`);
  return listFirewallRules(host, inventory, clusters)
    .filter((rule) => rule.name !== 'ssh')
    .map(({ name: of, protocol, port, from }) => {
      return `${of} ${port}/${protocol}${from === inventory.platform.network ? '' : ` from ${from}`}`;
    });
}

/** The rules that open each of these ports to each of the addresses 10.0.0.<number>. */
const onlyFrom = (numbers: number[], ...ports: string[]): string[] =>
  ports.flatMap((port) => numbers.map((number) => `${port} from 10.0.0.${number}`));

const PROXIES = [11, 12];
const PATRONI = [120, 121, 122];
const MASTERS = [100, 101, 102];
const K3S = [...MASTERS, 110, 111, 112, 113, 114];

/** What each kind of host opens. A port without a source is open to the private network. */
const TABLE: [host: string, ports: string[]][] = [
  [
    'db-slave-01',
    [
      'postgresql 5432/tcp',
      ...onlyFrom([...PATRONI, ...PROXIES], 'postgresql 8008/tcp'),
      ...onlyFrom(PATRONI, 'postgresql 7000/tcp'),
      'postgresql 6432/tcp',
      ...onlyFrom(PATRONI, 'postgresql 2379:2380/tcp'),
    ],
  ],
  ['analytics-db-01', ['postgresql 5432/tcp']],
  ['redis-02', ['redis 6379/tcp', ...onlyFrom([123, 124, 125, ...PROXIES], 'redis 26379/tcp')]],
  [
    'queue-01',
    [
      'rabbitmq 5672/tcp',
      'rabbitmq 15672/tcp',
      ...onlyFrom([126, 127, 128], 'rabbitmq 25672/tcp', 'rabbitmq 4369/tcp'),
    ],
  ],
  ['minio-03', ['minio 9000/tcp', 'minio 9001/tcp']],
  [
    'maria-01',
    [
      'mariadb 3306/tcp',
      ...onlyFrom([170, 171, 172], 'mariadb 4567/tcp', 'mariadb 4567/udp', 'mariadb 4568/tcp', 'mariadb 4444/tcp'),
    ],
  ],
  ['proxysql-02', ['proxysql 3306/tcp']],
  ['haproxy-01', ['5432', '5433', '6432', '6379', '5672', '8404'].map((port) => `haproxy ${port}/tcp`)],
  [
    'k8s-master-01',
    [
      ...onlyFrom(K3S, 'k3s 8472/udp', 'k3s 10250/tcp'),
      'k3s 6443/tcp',
      ...onlyFrom(MASTERS, 'k3s 2379:2380/tcp'),
      'pods any/any from 10.42.0.0/16',
      'pods any/any from 10.43.0.0/16',
    ],
  ],
  [
    'k8s-worker-05',
    [
      ...onlyFrom(K3S, 'k3s 8472/udp', 'k3s 10250/tcp'),
      'ingress 80/tcp',
      'ingress 443/tcp',
      'ingress 10254/tcp',
      'pods any/any from 10.42.0.0/16',
      'pods any/any from 10.43.0.0/16',
    ],
  ],
  ['api-gateway-01', ['gateway 80/tcp from any', 'gateway 443/tcp from any']],
  ['mail-mx-02', ['mail 25/tcp from any']],
  ['vault-01', []],
  ['install-01', []],
];

describe('the firewall rules', () => {
  it.each(TABLE)('of %s open what its role needs', (host, ports) => {
    expect(listPorts(host)).toEqual(ports);
  });

  it("open Galera's ports to an arbitrator in mariadb.otherNodes", () => {
    const platform = parsePlatform('mariadb: { otherNodes: [10.0.0.152] }', 'platform.yaml');
    const rules = inventory.hosts.flatMap((host) =>
      listFirewallRules(host, { ...inventory, platform }, clusters)
        .filter(({ from, port }) => from === '10.0.0.152' && port === '4567')
        .map(() => host.name),
    );
    expect([...new Set(rules)]).toEqual(['maria-01', 'maria-02', 'maria-03']);
  });

  it("open SSH on every host to the private network and the orchestrator's public address", () => {
    for (const host of inventory.hosts) {
      const ssh = listFirewallRules(host, inventory, clusters).filter(({ name }) => name === 'ssh');
      expect(ssh.map(({ port, from }) => [port, from])).toEqual([
        ['22', '10.0.0.0/16'],
        ['22', '203.0.113.250'],
      ]);
    }
  });

  it('are unique on each host, so that no rule is both added and removed', () => {
    for (const host of inventory.hosts) {
      const keys = listFirewallRules(host, inventory, clusters).map(
        ({ protocol, port, from }) => `${protocol} ${port} ${from}`,
      );
      expect(new Set(keys).size).toBe(keys.length);
    }
  });
});
