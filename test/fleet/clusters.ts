import { PROGRAM } from '../../src/modules/k3s/constants.ts';
import { SERVER_PIN } from '../../src/modules/minio/pin.ts';
import type { Pin } from '../../src/modules/shared/inputs.ts';
import * as k3s from './k3s/cluster.ts';
import * as mariadb from './mariadb/cluster.ts';
import * as minio from './minio/cluster.ts';
import * as postgresql from './postgresql/cluster.ts';
import * as proxysql from './proxysql/cluster.ts';
import * as rabbitmq from './rabbitmq/cluster.ts';
import * as redis from './redis/moves.ts';

/** What a module needs on test hosts. */
export interface TestCluster {
  /** The first host has the first primary. */
  readonly hosts: readonly string[];
  /** The imported credentials by name. Their values are canaries, which tests look for in logs and files. */
  readonly credentials: Readonly<Record<string, string>>;
  /** Shell that these hosts need before a deploy. It must be idempotent. */
  readonly preparation?: { readonly hosts: readonly string[]; readonly script: string };
  /** The program that a deploy downloads from a mirror. */
  readonly pin?: Pin;
  /** Hosts of the module that are left out of the inventory. */
  readonly leftOut?: readonly string[];
  /** The settings with which the cached disks were deployed, as YAML for platform.yaml. */
  readonly cachedSettings?: string;
  /** Shell for the hosts before their disks are saved. The deploy after the boot must undo it. */
  readonly beforeSaving?: string;
}

const clusters = {
  postgresql: { hosts: postgresql.HOSTS, credentials: postgresql.CANARIES },
  redis: { hosts: redis.HOSTS, credentials: redis.CANARIES },
  rabbitmq: {
    hosts: rabbitmq.HOSTS,
    credentials: rabbitmq.CANARIES,
    preparation: { hosts: rabbitmq.servers, script: rabbitmq.SHARE_CORES },
  },
  minio: {
    hosts: minio.HOSTS,
    credentials: minio.CANARIES,
    preparation: { hosts: minio.HOSTS, script: minio.ADD_NAMES },
    pin: SERVER_PIN,
  },
  mariadb: {
    hosts: [...mariadb.servers, mariadb.PROBE_HOST],
    credentials: mariadb.CANARIES,
    cachedSettings: mariadb.SMALL_CACHE,
    // A node that starts without a cluster forgets that it was stopped cleanly, and then needs a repair.
    beforeSaving: 'if systemctl is-enabled mariadb; then systemctl disable mariadb; fi',
  },
  proxysql: { hosts: proxysql.HOSTS, credentials: proxysql.CANARIES },
  k3s: {
    hosts: k3s.HOSTS,
    credentials: k3s.CANARIES,
    preparation: { hosts: k3s.NODES, script: k3s.IS_FAKE ? k3s.INSTALL_FAKE_K3S : '' },
    pin: PROGRAM,
    leftOut: k3s.OTHER_WORKERS,
  },
} satisfies Record<string, TestCluster>;

export type ClusterName = keyof typeof clusters;

/** The modules that `openLiveDeployment` can set up, by name. */
export const CLUSTERS: Readonly<Record<ClusterName, TestCluster>> = clusters;
