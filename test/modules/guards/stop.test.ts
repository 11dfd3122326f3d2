import { describe, expect, it } from '@jest/globals';
import { guardStop } from '../../../src/modules/shared/guards/stop.ts';
import type { Module, Inspector } from '../../../src/modules/contract/module.ts';
import { k3s } from '../../../src/modules/k3s/index.ts';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { proxysql } from '../../../src/modules/proxysql/index.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { stub } from '../../helpers/stub.ts';
import * as k3sCluster from '../k3s/cluster.ts';
import * as mariadbCluster from '../mariadb/cluster.ts';
import * as postgresqlCluster from '../postgresql/cluster.ts';
import * as proxysqlCluster from '../proxysql/cluster.ts';
import * as rabbitmqCluster from '../rabbitmq/cluster.ts';
import * as redisCluster from '../redis/cluster.ts';

type Cluster = Pick<typeof postgresqlCluster, 'buildInventory' | 'withFaults'>;
type Fault = Parameters<Cluster['withFaults']>[number];

/** Makes a function that guards the restart of a host's service on this port, in a cluster with some faults. */
function guardFor(module: Module, cluster: Cluster, port: number) {
  const inventory = cluster.buildInventory();
  return (host: string, ...faults: Fault[]) => {
    const hosts = cluster.withFaults(...faults);
    const runChecks = () => Promise.resolve({ results: module.assess(inventory, hosts), hosts });
    return guardStop(module, { host, ports: [port] }, stub<Inspector>({ inventory, runChecks }));
  };
}

describe("a restart while Patroni's store is unhealthy on one node", () => {
  const guard = guardFor(postgresql, postgresqlCluster, 5432);
  const leaderless: Fault = ['db-slave-02', { 'raft.leader': 'None' }];

  it('is refused on another node, even if PostgreSQL hangs there', async () => {
    await expect(guard('db-slave-01', leaderless)).rejects.toThrow('db-slave-02 has no leader');
    const hanging: Fault = ['db-slave-01', { postgresql: 'silent' }];
    await expect(guard('db-slave-01', leaderless, hanging)).rejects.toThrow('db-slave-02 has no leader');
  });

  it('is allowed on that node', async () => {
    await expect(guard('db-slave-02', leaderless)).resolves.toBeUndefined();
  });
});

describe('a restart while Patroni is paused', () => {
  const guard = guardFor(postgresql, postgresqlCluster, 5432);
  const paused: Fault = ['db-master-01', { 'patroni.cluster': postgresqlCluster.clusterJson({ pause: true }) }];

  it('is refused for a replica that works', async () => {
    await expect(guard('db-slave-01', paused)).rejects.toThrow('is paused');
  });

  it('is allowed for one that hangs', async () => {
    await expect(guard('db-slave-01', paused, ['db-slave-01', { patroni: 'silent' }])).resolves.toBeUndefined();
  });
});

describe('a restart while etcd is unhealthy on one K3s master', () => {
  const guard = guardFor(k3s, k3sCluster, 10250);
  const leaderless: Fault = ['k8s-master-03', { 'etcd.has-leader': '0' }];

  it('is refused on another master', async () => {
    await expect(guard('k8s-master-02', leaderless)).rejects.toThrow('k8s-master-03 has no leader');
  });

  it.each(['k8s-master-03', 'k8s-worker-01'])('is allowed on %s', async (host) => {
    await expect(guard(host, leaderless)).resolves.toBeUndefined();
  });
});

describe('a restart in a split cluster', () => {
  it('is refused for a MariaDB node that takes writes on its own', async () => {
    const alone: Fault = ['maria-01', { 'mariadb.wsrep_cluster_conf_id': '1' }];
    await expect(guardFor(mariadb, mariadbCluster, 3306)('maria-01', alone)).rejects.toThrow('wsrep_cluster_conf_id');
  });

  it('is refused for one of the two RabbitMQ nodes that are left', async () => {
    const alone: Fault = ['queue-03', { 'broker.nodes': rabbitmqCluster.nodesJson({}, ['queue-03']) }];
    await expect(guardFor(rabbitmq, rabbitmqCluster, 5672)('queue-01', alone)).rejects.toThrow('is not in a cluster');
  });
});

describe('a restart of the last host that works', () => {
  it.each<[string, string, ReturnType<typeof guardFor>, Fault[1]]>([
    ['postgresql', 'haproxy', guardFor(postgresql, postgresqlCluster, 5432), { write: 'silent' }],
    ['redis', 'haproxy', guardFor(redis, redisCluster, 6379), { proxy: 'silent', 'proxy.up': 'none' }],
    ['rabbitmq', 'haproxy', guardFor(rabbitmq, rabbitmqCluster, 5672), { entry: 'silent' }],
    ['proxysql', 'proxysql', guardFor(proxysql, proxysqlCluster, 3306), { entry: 'refuses' }],
  ])('is refused for a proxy of %s, but not that of a faulty one', async (_, prefix, guard, facts) => {
    const [first, second] = [`${prefix}-01`, `${prefix}-02`];
    await expect(guard(first, [second, facts])).rejects.toThrow(second);
    await expect(guard(second, [second, facts])).resolves.toBeUndefined();
    await expect(guard(first, [first, facts], [second, facts])).resolves.toBeUndefined();
  });

  it('is refused for a K3s worker while the other is cordoned', async () => {
    const nodes = k3sCluster.nodesText({ 'k8s-worker-02': { cordoned: 'yes' } });
    const faults = Object.keys(k3sCluster.MASTERS).map((host): Fault => [host, { 'api.nodes': nodes }]);
    await expect(guardFor(k3s, k3sCluster, 10250)('k8s-worker-01', ...faults)).rejects.toThrow('is cordoned');
  });

  it('is refused for a K3s worker, but not that of one that is not ready', async () => {
    const guard = guardFor(k3s, k3sCluster, 10250);
    const nodes = k3sCluster.nodesText({ 'k8s-worker-02': { ready: 'False' } });
    const faults = Object.keys(k3sCluster.MASTERS).map((host): Fault => [host, { 'api.nodes': nodes }]);
    await expect(guard('k8s-worker-01', ...faults)).rejects.toThrow('k8s-worker-02 is not ready');
    await expect(guard('k8s-worker-02', ...faults)).resolves.toBeUndefined();
  });
});

describe("a restart while one node's disk is full", () => {
  const guard = guardFor(mariadb, mariadbCluster, 3306);
  const full: Fault = ['maria-02', { 'disk.used': '100' }];

  it('is refused on another node, although all still serve', async () => {
    await expect(guard('maria-03', full)).rejects.toThrow('The disk of maria-02 is 100% full');
  });

  it('is allowed on that node', async () => {
    await expect(guard('maria-02', full)).resolves.toBeUndefined();
  });

  it('is allowed on a node that has dropped out, even if another has, too', async () => {
    const dropped = { 'mariadb.wsrep_cluster_status': 'Disconnected' };
    await expect(guard('maria-03', full, ['maria-02', dropped], ['maria-03', dropped])).resolves.toBeUndefined();
  });
});
