import { SERVER_PIN } from '../../../src/modules/minio/pin.ts';
import { startMirror } from '../host/mirror.ts';
import { CANARIES, SERVERS, servers } from '../minio/cluster.ts';
import { DOCKER_RUN, IMAGE, type RunningFleet } from './running-fleet.ts';

// The user's name is a word of our facts and messages, so it must not be redacted.
const MINIO_ENV = `MINIO_ROOT_USER=minio\nMINIO_ROOT_PASSWORD=${CANARIES.ROOT_PASSWORD}\n`;

/** The command of a node with its drive at this path. */
export const serve = (path: string): string =>
  `/opt/minio server ${Object.values(SERVERS)
    .map((address) => `http://${address}:9000${path}`)
    .join(' ')}`;

export const WAIT = `timeout 300 bash -c 'until curl -sf localhost:9000/minio/health/cluster?maintenance=true; do sleep 0.5; done'`;

export const RUN_CONTAINER = `${DOCKER_RUN} --name storage --env-file /etc/default/minio -v /opt/minio:/opt/minio -v /opt/keybuzz/minio/data:/data ${IMAGE} ${serve('/data')}`;

/** The fleet's credentials file. */
export const IMPORTS = { 'minio.env': MINIO_ENV };

/** Puts MinIO's program and its credentials on the nodes. */
export async function installMinio(real: RunningFleet): Promise<void> {
  const mirror = await startMirror([SERVER_PIN]);
  const install = `DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install curl
    curl -fsS -o /opt/minio ${mirror.base}/${SERVER_PIN.path}; chmod +x /opt/minio
    echo '${MINIO_ENV}' >/etc/default/minio`;
  await Promise.all(servers.map((host) => real.sh(host, install))).finally(() => mirror.close());
}
