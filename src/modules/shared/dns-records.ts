import type { Host, Platform } from '../../inventory/index.ts';
import type { HetznerStep } from '../../jobs/kinds/hetzner.ts';
import type { DesiredRecord } from '../contract/cloud.ts';
import { hetznerStep } from './steps.ts';

/** Short, so that clients soon notice a new address. */
const TTL_SECONDS = 300;

/** How long the change may go without progress. */
const NO_PROGRESS_SECONDS = 300;

/** The name of all MinIO nodes together, which applications use. */
export function s3Host({ domain }: Platform): string {
  return `s3.${domain}`;
}

/** The name of a MinIO node, as `listDnsRecords` creates it. Its FQDN in servers.tsv may be in another zone. */
export function nodeHost({ name }: Host, { domain }: Platform): string {
  return `${name}.${domain}`;
}

/** The DNS records of MinIO: one for each node, and `s3` for all of them. */
export function listDnsRecords(nodes: readonly Host[], { domain }: Platform): DesiredRecord[] {
  const record = (name: string, hosts: readonly Host[]): DesiredRecord => {
    return { zone: domain, name, addresses: hosts.map(({ privateIp }) => privateIp).sort(), ttlSeconds: TTL_SECONDS };
  };
  const sorted = [...nodes].sort((a, b) => (a.name < b.name ? -1 : 1));
  return [...sorted.map((host) => record(host.name, [host])), record('s3', nodes)];
}

/** Writes MinIO's records if the zone is in the worker's project. MinIO can't start without them; `lb` checks them. */
export function dnsRecordsStep(nodes: readonly Host[], platform: Platform): HetznerStep {
  return hetznerStep({
    id: 'dns-records',
    risk: 'safe',
    timeoutSeconds: NO_PROGRESS_SECONDS,
    title: 'Create the DNS records of MinIO',
    work: [{ do: 'records', zone: platform.domain, records: listDnsRecords(nodes, platform) }],
  });
}
