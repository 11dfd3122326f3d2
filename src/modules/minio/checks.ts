import type { CheckSpec } from '../contract/checks.ts';

/** Disk usage at which the check warns and fails, percent. */
export const DISK_PERCENT_WARN = 80;
export const DISK_PERCENT_MAX = 95;

const HEALTH = 'MinIO, docs/metrics/healthcheck';
const ADMIN = 'MinIO admin API, ServerInfo (madmin.InfoMessage)';
const OWN_LIMIT = 'our own choice, see README.md of this module';

/** In the order in which `assessMinio` returns the results. */
export const CHECKS: readonly CheckSpec[] = [
  {
    id: 'live',
    title: 'All nodes are running',
    failure: 'A MinIO node is not running',
    criterion: '/minio/health/live returns 200 on all three nodes',
    source: HEALTH,
  },
  {
    id: 'quorum',
    title: 'All nodes accept reads and writes',
    failure: 'A MinIO node does not accept reads or writes',
    criterion: '/minio/health/cluster and /minio/health/cluster/read return 200 on all three nodes',
    source: HEALTH,
    isVital: true,
  },
  {
    id: 'maintenance',
    title: 'One node can fail safely',
    failure: "MinIO can't spare another node",
    criterion:
      '/minio/health/cluster?maintenance=true returns 200 on all nodes (412: writes would stop without it), ' +
      'and no node has been away since the last heal',
    source: HEALTH,
  },
  {
    id: 'drives',
    title: 'All drives are online',
    failure: 'A MinIO drive is offline',
    criterion: 'every node sees all nodes of the inventory online, no others, and all of their drives in state ok',
    source: ADMIN,
  },
  {
    id: 'healing',
    title: 'All objects are healed',
    failure: 'A MinIO node may lack its part of some objects',
    criterion:
      'no node or drive has been away since KeyBuzz last healed all objects; a warning while MinIO fills a new drive',
    source: `our own measurement: a node does not catch up by itself; ${ADMIN}`,
  },
  {
    id: 'one-cluster',
    title: 'One cluster, one version',
    failure: 'MinIO nodes run different clusters or versions',
    criterion: 'all nodes report the same deployment ID, and the same version for every node',
    source: ADMIN,
  },
  {
    id: 'entry',
    title: 'The S3 endpoint works',
    failure: 'The S3 endpoint does not work',
    criterion: 'on each node, the S3 endpoint accepts a request signed with our password, and rejects an unsigned one',
    source: 'Amazon S3 API: ListBuckets, Signature Version 4',
    isSetting: true,
  },
  {
    id: 'dns-records',
    title: 'DNS names resolve to the nodes',
    failure: 'DNS names of MinIO have wrong addresses',
    criterion: 'on each node, the names of all nodes and s3 resolve to exactly their addresses in servers.tsv',
    source: "the platform's document, module 6; MinIO finds its own drives by these names",
    isSetting: true,
  },
  {
    id: 'disk',
    title: 'Enough disk space',
    failure: 'A MinIO disk may fill up or is read-only',
    criterion:
      `each drive's file system is mounted, writable and less than ${DISK_PERCENT_WARN}% full (fails from ${DISK_PERCENT_MAX}%); ` +
      "a warning if it is also the system's",
    source: `MinIO, deployment checklist: separate drives; the limits are ${OWN_LIMIT}`,
    isCause: true,
  },
  {
    id: 'end-of-life',
    title: 'MinIO gets security updates',
    failure: 'MinIO gets no more security updates',
    criterion: 'the installed software is still maintained; MinIO is not, so this always warns',
    source: 'github.com/minio/minio, README of 2026-02-12: no longer maintained',
    upkeep: 'end of life',
  },
];
