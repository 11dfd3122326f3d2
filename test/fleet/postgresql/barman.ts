import { expect } from '@jest/globals';
import { until } from '../host/process.ts';
import { CANARIES, findPrimary, SERVERS, streamingFrom, type WithFleet } from './cluster.ts';

/** A node, because it has pg_receivewal and pg_hba.conf lets it replicate. */
const HOST = 'db-slave-02';

const PRIMARY = `host=${Object.values(SERVERS).join(',')} target_session_attrs=primary`;
const REPLICATOR = `${PRIMARY} user=replicator password=${CANARIES.REPLICATION_PASSWORD}`;

/** Barman's application_name, and one with every separator of our facts. */
export const STREAMS = ['barman_receive_wal', 'cdc | a,name=db-slave-01 100%'] as const;

const START = `set -e
DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends barman
cat >/etc/barman.d/main.conf <<END
[main]
conninfo = ${PRIMARY} user=postgres password=${CANARIES.POSTGRES_PASSWORD}
streaming_conninfo = ${REPLICATOR}
backup_method = postgres
streaming_archiver = on
slot_name = barman
create_slot = auto
END
keep() { systemd-run -q -p Restart=always -p RestartSec=2 -p StartLimitIntervalSec=0 "$@"; }
keep --unit=stream-barman --uid=barman barman receive-wal main
keep --unit=stream-other -E 'PGAPPNAME=${STREAMS[1]}' pg_receivewal --no-loop -D "$(mktemp -d)" -d '${REPLICATOR}'`;

/** Starts Barman and a plain pg_receivewal, and waits until both stream. They follow the primary after a failover. */
export async function startStreams(real: WithFleet): Promise<void> {
  expect(await real.fleet.exec(HOST, START)).toMatchObject({ exitCode: 0 });
  await until('Barman and pg_receivewal streaming', 120_000, async () => {
    const names = await streamingFrom(real, await findPrimary(real));
    return STREAMS.every((name) => names.includes(name)) || undefined;
  });
}

/** Stops both, and waits until the primary no longer lists them. */
export async function stopStreams(real: WithFleet): Promise<void> {
  await real.fleet.exec(HOST, 'systemctl stop stream-barman stream-other; rm /etc/barman.d/main.conf');
  await until('only replicas streaming', 120_000, async () => {
    const names = await streamingFrom(real, await findPrimary(real));
    return !STREAMS.some((name) => names.includes(name)) || undefined;
  });
}
