import { until } from '../host/process.ts';
import { CANARIES, PROXIES, SERVERS } from '../postgresql/cluster.ts';
import { DOCKER_RUN, IMAGE, type RunningFleet } from './running-fleet.ts';

export const NODES = Object.keys(SERVERS);
export const HOSTS = [...NODES, ...Object.keys(PROXIES)];

/** A colon must be escaped in psql's password file. */
const PASSWORD = `${CANARIES.POSTGRES_PASSWORD}:1`;
const INSTALL = 'DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install';

const write = (file: string, text: string) => `install -D -m 644 /dev/stdin ${file} <<'END'\n${text}\nEND`;

/** How the services were installed: a script for each kind of host, and how to run a program beside PostgreSQL. */
interface Layout {
  server(host: string, address: string): string;
  proxy: string;
  exec: string;
}

function buildRaftSettings(address: string, port: number, directory: string) {
  const partners = Object.values(SERVERS).flatMap((other) => (other === address ? [] : [`${other}:${port}`]));
  return { data_dir: directory, self_addr: `${address}:${port}`, partner_addrs: partners };
}

/** The settings that both layouts share. JSON is YAML. */
function buildPatroniSettings(address: string, directory: string, method: string) {
  return {
    restapi: { listen: '0.0.0.0:8008', connect_address: `${address}:8008` },
    bootstrap: {
      // The running fleet has a ttl of 30 s. Patroni's minimum shortens the drill.
      dcs: {
        ttl: 20,
        loop_wait: 10,
        retry_timeout: 30,
        postgresql: { use_pg_rewind: true, parameters: { wal_level: 'logical' } },
      },
      initdb: ['data-checksums', 'no-sync'],
      pg_hba: [`host all all 10.0.0.0/16 ${method}`, `host replication kb_repl 10.0.0.0/16 ${method}`],
    },
    postgresql: {
      listen: '0.0.0.0:5432',
      connect_address: `${address}:5432`,
      data_dir: directory,
      pgpass: '/tmp/pgpass',
      bin_dir: '/usr/lib/postgresql/17/bin',
      basebackup: [{ checkpoint: 'fast' }, 'no-sync'],
      parameters: { password_encryption: method },
      authentication: {
        superuser: { username: 'kb_admin', password: PASSWORD },
        replication: { username: 'kb_repl', password: CANARIES.REPLICATION_PASSWORD },
      },
    },
  };
}

/** No port for reads. It takes 9 s to mark a node down, and leaves its sessions open. */
const HAPROXY = write(
  '/etc/haproxy/haproxy.cfg',
  [
    'global',
    'maxconn 4096',
    'defaults',
    'timeout connect 10s',
    'timeout client 30s',
    'timeout server 30s',
    'listen be_pg_primary',
    'bind *:5432',
    'option httpchk GET /master',
    'default-server check port 8008 inter 3s fall 3 rise 2',
    ...Object.entries(SERVERS).map(([host, address], at) => `server ${host} ${address}:5432${at > 0 ? ' backup' : ''}`),
  ].join('\n'),
);

function startUnit(name: string, ...lines: string[]): string {
  const unit = ['[Service]', 'Restart=always', 'RestartSec=5', ...lines, '[Install]', 'WantedBy=multi-user.target'];
  return `${write(`/etc/systemd/system/${name}.service`, unit.join('\n'))}\nsystemctl enable --now ${name}`;
}

const startDockerUnit = (name: string, run: string) =>
  startUnit(`${name}-docker`, `ExecStart=/usr/bin/${run}`, `ExecStop=/usr/bin/docker stop ${name}`);

const startProxy = (name: string, command: string) =>
  startDockerUnit(
    name,
    `docker run --rm --name ${name} --network host -u postgres -v /etc/${name}:/etc/${name}:ro ${IMAGE} ${command}`,
  );

const POOLER = [
  '[databases]',
  'shop = host=10.0.0.10 port=5432',
  '[pgbouncer]',
  'listen_addr = 0.0.0.0',
  'listen_port = 6432',
  'auth_type = scram-sha-256',
  'auth_file = /etc/pgbouncer/userlist.txt',
  'pool_mode = transaction',
  'min_pool_size = 5',
  'server_round_robin = 1',
];

/** The running fleet, with its defects. */
export const CONTAINERS: Layout = {
  server(host, address) {
    const [home, data, file] = [
      '/opt/keybuzz/postgres',
      '/var/lib/postgresql/data',
      '/opt/keybuzz/patroni/config/patroni.yml',
    ];
    const own = { scope: 'keybuzz-pg', name: host, raft: buildRaftSettings(address, 7000, `${home}/raft`) };
    const mounts = `-v ${home}/data:${data} -v ${home}/raft:${home}/raft -v ${file}:/etc/patroni/patroni.yml:ro`;
    const run = `${DOCKER_RUN} --name patroni -u postgres ${mounts} ${IMAGE} patroni /etc/patroni/patroni.yml`;
    return [
      write(file, JSON.stringify({ ...buildPatroniSettings(address, data, 'scram-sha-256'), ...own })),
      `install -d -m 700 -o "$(docker exec bystander id -u postgres)" ${home}/data ${home}/raft`,
      run,
      startDockerUnit('patroni', run),
      // That unit's `docker run -d` shows up for a moment every 5 s. This one stays, so that no test passes by luck.
      `systemd-run bash -c 'exec -a "docker run -d --name patroni" sleep infinity'`,
    ].join('\n');
  },
  proxy: [
    HAPROXY,
    write('/etc/pgbouncer/pgbouncer.ini', POOLER.join('\n')),
    write('/etc/pgbouncer/userlist.txt', `"kb_admin" "${PASSWORD}"`),
    // Stands in for the load balancer.
    'ip address add 10.0.0.10/32 dev lo',
    startProxy('haproxy', 'haproxy -W -db -f /etc/haproxy/haproxy.cfg'),
    startProxy('pgbouncer', 'pgbouncer /etc/pgbouncer/pgbouncer.ini'),
  ].join('\n'),
  exec: 'docker exec patroni',
};

/** The later native layout: no PgBouncer, an unused etcd beside RAFT. Also md5, TLS, and names and passwords that only Patroni's file has. */
export const NATIVE: Layout = {
  server(host, address) {
    const shared = buildPatroniSettings(address, '/data/db_postgres/data', 'md5');
    const tls = {
      ssl: 'on',
      ssl_cert_file: '/etc/ssl/certs/ssl-cert-snakeoil.pem',
      ssl_key_file: '/etc/ssl/private/ssl-cert-snakeoil.key',
    };
    const own = {
      scope: 'keybuzz-pg17',
      name: `node-${NODES.indexOf(host)}`,
      raft: { ...buildRaftSettings(address, 5010, '/data/db_postgres/raft'), password: CANARIES.RAFT_PASSWORD },
      restapi: { ...shared.restapi, authentication: { username: 'theirs', password: CANARIES.PATRONI_PASSWORD } },
      postgresql: { ...shared.postgresql, parameters: { ...shared.postgresql.parameters, ...tls } },
    };
    return [
      write('/etc/postgresql-common/createcluster.d/none.conf', 'create_main_cluster = false'),
      `${INSTALL} postgresql-17 postgresql-17-pgvector patroni python3-pysyncobj python3-cryptography etcd-server`,
      write('/etc/patroni.yml', JSON.stringify({ ...shared, ...own })),
      'install -d -o postgres /data/db_postgres',
      startUnit('own-patroni', 'User=postgres', 'ExecStart=/usr/bin/patroni /etc/patroni.yml'),
    ].join('\n');
  },
  proxy: [`${INSTALL} haproxy`, HAPROXY, 'systemctl restart haproxy'].join('\n'),
  exec: 'runuser -u postgres --',
};

/** A PostgreSQL cluster that someone else installed. */
export interface RunningPostgresql extends RunningFleet {
  /** Runs SQL on a node with its own psql. */
  sql(host: string, statement: string, database?: string): Promise<string>;
  /** Waits for a node that both others stream from. */
  primary(): Promise<string>;
}

/** The fleet's credentials file. */
export const IMPORTS = {
  'postgres.env': `POSTGRES_SUPERUSER=kb_admin\nPOSTGRES_SUPERPASS=${PASSWORD}\nPOSTGRES_DB=shop\n`,
};

/** Starts the cluster, with a table `orders` of one row in the database `shop`. */
export async function startPostgresql(real: RunningFleet, layout: Layout): Promise<RunningPostgresql> {
  const sql = (host: string, statement: string, database = 'shop') =>
    real.sh(host, `${layout.exec} psql -XAtq -U kb_admin -d ${database} -c "${statement}"`);
  const primary = () =>
    until(
      'a primary with two replicas',
      300_000,
      async () => {
        const streams = "select count(*) from pg_stat_replication where state = 'streaming' and replay_lsn is not null";
        const counts = await Promise.all(NODES.map((host) => sql(host, streams, 'postgres').catch(() => '')));
        return NODES[counts.indexOf('2')];
      },
      1_000,
    );
  await Promise.all([
    ...Object.entries(SERVERS).map(([host, address]) => real.sh(host, layout.server(host, address))),
    ...Object.keys(PROXIES).map((host) => real.sh(host, layout.proxy)),
  ]);
  const host = await primary();
  await sql(host, 'create database shop', 'postgres');
  await sql(host, 'create extension vector; create table orders as select 42 as id');
  return { ...real, sql, primary };
}
