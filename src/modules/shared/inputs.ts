import { select, type Host, type Inventory, type Platform } from '../../inventory/index.ts';
import type { Inputs } from '../contract/plan.ts';

/** `name=address` of each host, or with a port `name=address:port`. */
export function withAddresses(hosts: readonly Host[], port?: number | string): string[] {
  return hosts.map(({ name, privateIp }) => `${name}=${privateIp}${port === undefined ? '' : `:${port}`}`);
}

/**
 * The inputs that describe a cluster: SERVERS and PROXIES as `name=address`, SERVER_ADDRESSES and PROXY_ADDRESSES without
 * the names, and as SEED the name of the first server, on which a new cluster starts.
 */
export function clusterInputs({ servers, proxies }: { servers: readonly Host[]; proxies?: readonly Host[] }): Inputs {
  const addresses = (hosts: readonly Host[]) => hosts.map(({ privateIp }) => privateIp);
  return {
    SERVERS: withAddresses(servers),
    SERVER_ADDRESSES: addresses(servers),
    SEED: servers[0]?.name ?? '',
    ...(proxies && { PROXIES: withAddresses(proxies), PROXY_ADDRESSES: addresses(proxies) }),
  };
}

/** BACKUP_ADDRESS, that of the backup host; empty on a platform without one. */
export function backupInputs(inventory: Pick<Inventory, 'hosts'>): Inputs {
  return { BACKUP_ADDRESS: select(inventory, { role: 'backup' })[0]?.privateIp ?? '' };
}

/** A program that no package repository offers, pinned by checksum: hosts accept only this file, from any server. */
export interface Pin {
  /** Such as `minio`. */
  name: string;
  version: string;
  /** In hex. */
  sha256: string;
  /** Relative to `downloads.base` of platform.yaml. */
  path: string;
  /** Where its makers publish it; used without a base. */
  release?: string;
}

/**
 * The inputs of artifact.sh. A pin in platform.yaml overrides the module's own. Without a base or a release DOWNLOAD_URL is
 * `-`, which is enough for a host that already has the file.
 */
export function downloadInputs(own: Pin, { downloads: { base, pins } }: Platform): Inputs {
  const { version, sha256, path, release = '-' }: Omit<Pin, 'name'> = pins[own.name] ?? own;
  return {
    DOWNLOAD_URL: base === '' ? release : `${base}/${path}`,
    DOWNLOAD_VERSION: version,
    DOWNLOAD_SHA256: sha256,
  };
}
