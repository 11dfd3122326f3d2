import { expect } from '@jest/globals';
import type { Module } from '../../../src/modules/contract/module.ts';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { minio } from '../../../src/modules/minio/index.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import * as galera from '../mariadb/cluster.ts';
import * as storage from '../minio/cluster.ts';
import { command } from '../operator.ts';
import * as patroni from '../postgresql/cluster.ts';
import * as queues from '../rabbitmq/cluster.ts';
import * as sentinel from '../redis/moves.ts';
import * as theirMariadb from '../running/mariadb.ts';
import * as theirMinio from '../running/minio-setup.ts';
import * as theirPostgresql from '../running/postgresql-setup.ts';
import * as theirRabbitmq from '../running/rabbitmq.ts';
import * as theirRedis from '../running/redis-setup.ts';
import { openRunningFleet, type RunningFleet } from '../running/running-fleet.ts';
import type { Application } from '../witness/record.ts';

/** A cluster that the fault suite can build. */
export interface Target {
  name: Application['service'];
  module: Module;
  /** The addresses of its nodes, by host. */
  servers: Readonly<Record<string, string>>;
  /** The unit of a node; if it is adopted, its container. */
  service: string;
  /** Only of an adopted one: the directories with a node's data, below the mount point. */
  adoptedData?: readonly string[];
  /** A primary that fails may lose its last writes. */
  isAsynchronous?: boolean;
  /** Shell that each new node needs. */
  preparation?: string;
  /** Opens the hosts, and returns them with what builds the cluster once they have their volumes. */
  open(): Promise<{ real: LiveDeployment; build: () => Promise<void> }>;
}

async function mustRun(real: LiveDeployment, text: string): Promise<void> {
  expect(describeOutcome(await command(real, text))).toMatch(/^ok/);
}

/** The cached disks have their data on the root disk. These nodes need it on a volume, so they are deployed anew. */
function deployed(target: Omit<Target, 'open'>): Target {
  return {
    ...target,
    async open() {
      const real = await openLiveDeployment({ empty: [target.name], platform: galera.SMALL_CACHE });
      return { real, build: () => mustRun(real, `deploy ${target.name}`) };
    },
  };
}

const REDIS = deployed({
  name: 'redis',
  module: redis,
  servers: sentinel.SERVERS,
  service: 'redis-server.service',
  isAsynchronous: true,
});

const POSTGRESQL = deployed({
  name: 'postgresql',
  module: postgresql,
  servers: patroni.SERVERS,
  service: 'patroni.service',
});

const RABBITMQ = deployed({
  name: 'rabbitmq',
  module: rabbitmq,
  servers: queues.SERVERS,
  service: 'rabbitmq-server.service',
  preparation: queues.SHARE_CORES,
});

const MARIADB = deployed({ name: 'mariadb', module: mariadb, servers: galera.SERVERS, service: 'mariadb.service' });

const MINIO = deployed({
  name: 'minio',
  module: minio,
  servers: storage.SERVERS,
  service: storage.UNIT,
  preparation: storage.ADD_NAMES,
});

export const DEPLOYED = { redis: REDIS, postgresql: POSTGRESQL, rabbitmq: RABBITMQ, mariadb: MARIADB, minio: MINIO };

/** As in the running fleet, after its operators have corrected what KeyBuzz says would not survive a boot. */
function adopted(
  target: Target & Required<Pick<Target, 'adoptedData'>>,
  openHosts: () => Promise<RunningFleet>,
  start: (real: RunningFleet) => Promise<unknown>,
): Target {
  return {
    ...target,
    preparation: `${target.preparation ?? ''}
      systemctl edit --stdin --drop-in volume docker <<<$'[Unit]\\nRequiresMountsFor=/opt/keybuzz'`,
    async open() {
      const real = await openHosts();
      const build = async () => {
        await start(real);
        await mustRun(real, `adopt ${target.name}`);
      };
      return { real, build };
    },
  };
}

export const ADOPTED = {
  redis: adopted(
    { ...REDIS, service: 'redis', adoptedData: ['redis/data'] },
    () => openRunningFleet(Object.keys({ ...sentinel.SERVERS, ...sentinel.PROXIES }), theirRedis.IMPORTS),
    theirRedis.startRedis,
  ),
  postgresql: adopted(
    { ...POSTGRESQL, service: 'patroni', adoptedData: ['postgres/data', 'postgres/raft'], isAsynchronous: true },
    () => openRunningFleet(theirPostgresql.HOSTS, theirPostgresql.IMPORTS),
    (real) => theirPostgresql.startPostgresql(real, theirPostgresql.CONTAINERS),
  ),
  rabbitmq: adopted(
    { ...RABBITMQ, service: 'rabbitmq', adoptedData: ['rabbitmq/data'] },
    () => openRunningFleet(theirRabbitmq.HOSTS, theirRabbitmq.IMPORTS),
    async (real) => {
      await theirRabbitmq.startRabbitmq(real);
      await theirRabbitmq.correctProxies(real);
    },
  ),
  mariadb: adopted(
    { ...MARIADB, service: 'mariadb', adoptedData: ['mariadb/data'] },
    () => openRunningFleet(galera.servers, theirMariadb.IMPORTS),
    async (real) => {
      await theirMariadb.startGalera(real);
      await theirMariadb.stopBootstrapping(real);
    },
  ),
  minio: adopted(
    { ...MINIO, service: 'storage', adoptedData: ['minio/data'] },
    () => openRunningFleet(storage.servers, theirMinio.IMPORTS),
    async (real) => {
      await theirMinio.installMinio(real);
      await real.sh(storage.PROBE_HOST, storage.ADD_NAMES);
      await Promise.all(
        storage.servers.map((host) => real.sh(host, `${theirMinio.RUN_CONTAINER}\n${theirMinio.WAIT}`)),
      );
    },
  ),
};
