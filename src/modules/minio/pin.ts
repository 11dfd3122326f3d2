import type { Pin } from '../shared/inputs.ts';

const VERSION = 'RELEASE.2025-09-07T16-13-09Z';

/** The last release with binaries, for linux-amd64: the project is archived. */
export const SERVER_PIN: Pin = {
  name: 'minio',
  version: VERSION,
  sha256: '7c5bd8512c6e966455b1d198209358b2d191c77a83ab377c4073281065fb855f',
  path: `minio/minio.${VERSION}`,
  release: `https://github.com/minio/minio/releases/download/${VERSION}/minio.linux-amd64.${VERSION}`,
};
