import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { APPS_MODULE } from '../../src/modules/contract/apps.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import { MODULES } from '../../src/modules/index.ts';
import { addShop } from '../fleet/apps/cluster.ts';
import { SCRIPTS } from '../fleet/index.ts';
import { killRedisPrimary } from '../fleet/redis-failover.ts';
import type { World } from '../fleet/world.ts';
import type { FaultSpec } from '../web/faults.ts';
import { loopbackInventory, type Site } from './site.ts';

/** The start of the hosts' names, and a container that they run: name, image, ports. */
const CONTAINERS: readonly [string, string, string, ...number[]][] = [
  ['redis-', 'redis', 'redis:7-alpine', 6379],
  ['redis-', 'redis-sentinel', 'redis:7-alpine', 26379],
  ['db-', 'patroni', 'patroni-pg16', 5432, 7000, 8008],
  ['queue-', 'rabbitmq', 'rabbitmq:3.12-management', 5672, 15672, 25672],
  ['haproxy-', 'haproxy', 'haproxy:2.8', 5432, 8404],
  ['haproxy-', 'pgbouncer', 'edoburu/pgbouncer', 6432],
  ['haproxy-', 'haproxy-redis', 'haproxy:2.9', 6379],
  ['haproxy-', 'redis-sentinel-watcher', 'alpine'],
  ['haproxy-', 'haproxy-rabbitmq', 'haproxy:2.9', 5672],
  ['minio-', 'minio', 'minio/minio', 9000, 9001],
  ['maria-', 'mariadb', 'bitnami/mariadb-galera:10.11.6', 3306, 4567],
  ['proxysql-', 'proxysql', 'proxysql:2.6.4', 3306, 6032],
  ['vector-db-', 'qdrant', 'qdrant/qdrant', 6333],
  ['vault-', 'vault', 'hashicorp/vault', 8200],
  ['monitor-', 'prometheus', 'prom/prometheus', 9090],
  ['monitor-', 'grafana', 'grafana/grafana', 3000],
  ['nocodb-', 'nocodb', 'nocodb/nocodb', 8080],
];

/** Plays a module's deploy without its pauses. */
export function preinstall(world: World, module: Module, inventory = loopbackInventory()): void {
  const steps = module.operations.deploy?.(inventory) ?? [];
  for (const { script, work } of steps.filter((step) => step.kind === 'script')) {
    for (const { host: name, inputs } of work) {
      const host = world.get(name);
      if (host !== undefined) SCRIPTS[script]?.({ world, host, script, mode: 'apply', inputs }).onEnd?.();
    }
  }
}

/** Starts every service that can be adopted in containers, and writes the credentials files of such a fleet. */
export function startRunningFleet(world: World, { importDirectory }: Site): void {
  const modules = MODULES.filter(({ name, adoption }) => adoption !== undefined && name !== APPS_MODULE);
  for (const module of modules) preinstall(world, module);
  addShop(world);
  for (const host of world.values()) {
    const own = CONTAINERS.filter(([start]) => host.name.startsWith(start));
    host.containers = own.map(([, name, image, ...ports]) => ({ name, image, ports }));
    if (own.length > 0) host.inherited = { adoptedPorts: new Set(), isRepaired: false };
  }
  mkdirSync(importDirectory);
  for (const source of new Set(
    modules.flatMap(({ credentials }) => credentials.flatMap((one) => one.importedFrom ?? [])),
  )) {
    const [file = '', name = ''] = source.split(':');
    appendFileSync(join(importDirectory, file), `export ${name}="${randomBytes(16).toString('hex')}"\n`);
  }
}

/** Failures that can be simulated on the running fleet. */
export function runningFaults(world: World): FaultSpec[] {
  return [
    {
      id: 'stop-qdrant',
      group: 'Hosts',
      kind: 'push',
      label: 'Stop Qdrant on vector-db-01',
      hint: 'It has no module, but an alert opens in #ops once the host is enrolled.',
      make: () => {
        for (const container of world.get('vector-db-01')?.containers ?? []) container.state = 'stopped';
        return undefined;
      },
    },
    {
      id: 'kill-primary',
      group: 'Hosts',
      kind: 'push',
      label: 'Kill the Redis primary',
      hint: 'A replica takes over and an alert opens in #ops.',
      make: () => void killRedisPrimary(world),
    },
  ];
}
