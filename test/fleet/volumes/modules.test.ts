import { afterAll, beforeAll, expect, it } from '@jest/globals';
import type { Module } from '../../../src/modules/contract/module.ts';
import { k3s } from '../../../src/modules/k3s/index.ts';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { minio } from '../../../src/modules/minio/index.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { proxysql } from '../../../src/modules/proxysql/index.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openK3s } from '../k3s/cluster.ts';
import { describeLong } from '../long.ts';
import { openMinio } from '../minio/cluster.ts';
import { command, openLiveDeployment, restartService, type LiveDeployment } from '../operator.ts';
import { openPostgresql } from '../postgresql/cluster.ts';
import { openProxysql } from '../proxysql/cluster.ts';
import { openRabbitmq } from '../rabbitmq/cluster.ts';
import { HOSTS as REDIS_HOSTS } from '../redis/moves.ts';
import { attach, detach, on, rebootWithoutVolume, readRefusal, untilCause } from './volume.ts';

interface Cluster {
  name: string;
  open: () => Promise<LiveDeployment>;
  setup: string[];
  /** Each on another host. */
  nodes: [unit: string, host: string, directory: string, module: Module][];
}

const CLUSTERS: Cluster[] = [
  {
    name: 'Redis',
    open: () => openLiveDeployment(REDIS_HOSTS),
    setup: ['deploy redis'],
    nodes: [['redis-server', 'redis-02', '/opt/keybuzz/redis/data', redis]],
  },
  {
    name: 'PostgreSQL',
    open: () => openPostgresql(),
    setup: ['deploy postgresql', 'migrate postgresql'],
    nodes: [
      ['patroni', 'db-slave-01', '/opt/keybuzz/postgresql/data', postgresql],
      ['etcd', 'db-slave-02', '/opt/keybuzz/postgresql/etcd', postgresql],
    ],
  },
  {
    name: 'RabbitMQ',
    open: () => openRabbitmq(),
    setup: ['deploy rabbitmq'],
    nodes: [['rabbitmq-server', 'queue-02', '/opt/keybuzz/rabbitmq', rabbitmq]],
  },
  {
    name: 'MariaDB and ProxySQL',
    open: openProxysql,
    setup: ['deploy mariadb', 'deploy proxysql'],
    nodes: [
      ['proxysql', 'proxysql-02', '/var/lib/proxysql', proxysql],
      ['mariadb', 'maria-02', '/opt/keybuzz/mariadb/data', mariadb],
    ],
  },
  {
    name: 'MinIO',
    open: () => openMinio(),
    setup: ['deploy minio'],
    nodes: [['minio', 'minio-02', '/opt/keybuzz/minio/data/drive1', minio]],
  },
  {
    name: 'K3s',
    open: () => openK3s(),
    setup: ['deploy k3s'],
    nodes: [
      ['k3s', 'k8s-master-02', '/opt/keybuzz/k3s/data', k3s],
      ['k3s-agent', 'k8s-worker-01', '/opt/keybuzz/k3s/data', k3s],
    ],
  },
];

describeLong.each(CLUSTERS)('$name on a host that boots without its volume', ({ open, setup, nodes }) => {
  let real: LiveDeployment;

  beforeAll(async () => {
    real = await open();
    for (const text of setup) expect(describeOutcome(await command(real, text))).toMatch(/^ok/);
  });

  afterAll(async () => {
    await real.close();
  });

  it.each(nodes)('does not start %s, says why, and rejoins with the volume', async (unit, host, directory, module) => {
    const reason = `${directory} is not mounted on ${host}`;
    await on(real.fleet, host, `systemctl stop ${unit}; ${detach(directory)}`);
    await rebootWithoutVolume(real.fleet, host);
    expect(await on(real.fleet, host, `journalctl --boot --unit ${unit}`)).toContain('Dependency failed');
    await untilCause(real, module, reason);
    expect(await readRefusal(real, `restart ${host} ${unit}`)).toContain(reason);
    expect(await readRefusal(real, setup.findLast((text) => text.endsWith(module.name)) ?? '')).toContain(reason);
    expect(await on(real.fleet, host, `ls -A ${directory}`)).toBe('');
    await on(real.fleet, host, attach(directory));
    await restartService(real, host, unit);
    await untilCause(real, module, '');
  });
});
