import type { LiveDeployment } from '../deployment.ts';

export const SERVERS = { 'db-master-01': '10.0.0.120', 'db-slave-01': '10.0.0.121', 'db-slave-02': '10.0.0.122' };
export const PROXIES = { 'haproxy-01': '10.0.0.11', 'haproxy-02': '10.0.0.12' };
export const PROBE_HOST = 'install-01';
export const HOSTS = [...Object.keys(SERVERS), ...Object.keys(PROXIES), PROBE_HOST];

/** Everything that a deploy must not restart. */
export const UNITS = 'patroni.service haproxy.service pgbouncer.service';

/** Anything that has real hosts. */
export type WithFleet = Pick<LiveDeployment, 'fleet'>;

/** Canaries: values that may only be in the service files that the module lists. */
export const CANARIES = {
  POSTGRES_PASSWORD: 'canaryPostgresPassword0123456789abcdef',
  REPLICATION_PASSWORD: 'canaryReplicationPassword0123456789abcdef',
  APP_PASSWORD: 'canaryApplicationPassword0123456789abcdef',
  PATRONI_PASSWORD: 'canaryPatroniPassword0123456789abcdef',
  RAFT_PASSWORD: 'canaryRaftPassword0123456789abcdef',
  ETCD_PASSWORD: 'canaryEtcdPassword0123456789abcdef',
  ETCD_ROOT_PASSWORD: 'canaryEtcdRootPassword0123456789abcdef',
};

/** The module's imported credentials. */
export const CREDENTIALS = {
  'postgresql.env': Object.entries(CANARIES)
    .map(([name, value]) => `${name}=${value}\n`)
    .join(''),
};

/** Runs SQL over the network as applications do, from the first proxy, which has psql. Throws psql's error. */
export async function ask(real: WithFleet, address: string, port: number, statement: string): Promise<string> {
  const user = `PGPASSWORD=${CANARIES.APP_PASSWORD} psql -U keybuzz -d keybuzz`;
  return psql(real, 'haproxy-01', `${user} -h ${address} -p ${port}`, statement);
}

/** Runs SQL as superuser on a host's own PostgreSQL. */
export async function askServer(real: WithFleet, host: keyof typeof SERVERS, statement: string): Promise<string> {
  return psql(real, host, `PGPASSWORD=${CANARIES.POSTGRES_PASSWORD} psql -U postgres -h ${SERVERS[host]}`, statement);
}

async function psql(real: WithFleet, host: string, client: string, statement: string): Promise<string> {
  const command = `export PGCONNECT_TIMEOUT=3; ${client} -XAtq -c "set statement_timeout = 8000" -c "${statement}"`;
  const { stdout, stderr, exitCode } = await real.fleet.exec(host, command);
  if (exitCode !== 0) throw new Error(`${statement} on ${host}: exit ${exitCode}: ${stdout}${stderr}`);
  return stdout.trim();
}

/** The nodes that are not in recovery, according to PostgreSQL itself. */
export async function listPrimaries(real: WithFleet): Promise<string[]> {
  const hosts = Object.keys(SERVERS) as (keyof typeof SERVERS)[];
  const answers = hosts.map(async (host) => {
    const recovery = await askServer(real, host, 'select pg_is_in_recovery()').catch(() => 'silent');
    return recovery === 'f' ? [host] : [];
  });
  return (await Promise.all(answers)).flat();
}

/** The one primary. */
export async function findPrimary(real: WithFleet): Promise<keyof typeof SERVERS> {
  const [primary, ...others] = (await listPrimaries(real)) as (keyof typeof SERVERS)[];
  if (primary === undefined || others.length > 0) throw new Error(`Primaries: ${[primary, ...others].join(', ')}.`);
  return primary;
}

/** Names of the replicas that stream from the primary, sorted. */
export async function streamingFrom(real: WithFleet, primary: keyof typeof SERVERS): Promise<string> {
  const names =
    "select string_agg(application_name, ',' order by application_name) from pg_stat_replication where state = 'streaming'";
  return askServer(real, primary, names);
}

/** The host that a fault means: `primary`, `replica` (one that no commit waits for), or a host's name. */
export async function resolveHost(real: WithFleet, on: string): Promise<string> {
  if (on !== 'primary' && on !== 'replica') return on;
  const primary = await findPrimary(real);
  if (on === 'primary') return primary;
  return askServer(
    real,
    primary,
    "select application_name from pg_stat_replication where sync_state = 'async' order by 1 limit 1",
  );
}
