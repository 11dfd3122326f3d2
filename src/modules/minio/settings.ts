import type { Pin } from '../../inventory/artifacts.ts';

/** For clients and between the nodes. minio.sh has the same, with the console's port. */
export const API_PORT = 9000;

/** DNS name that resolves to all nodes. */
export const ENTRY = 's3.keybuzz.io';

/**
 * Each drive is a directory `drive1`, `drive2`... below DATA, ideally a file system of its own. Can't be changed once the cluster
 * has data.
 */
export const DRIVES_PER_NODE = 1;

export const DATA = '/opt/keybuzz/minio/data';

const VERSION = 'RELEASE.2025-09-07T16-13-09Z';

/** The last release with binaries, for linux-amd64: the project is archived. */
export const SERVER_PIN: Pin = {
  name: 'minio',
  version: VERSION,
  sha256: '7c5bd8512c6e966455b1d198209358b2d191c77a83ab377c4073281065fb855f',
  path: `minio/minio.${VERSION}`,
  release: `https://github.com/minio/minio/releases/download/${VERSION}/minio.linux-amd64.${VERSION}`,
};
