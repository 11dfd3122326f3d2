import assert from 'node:assert/strict';
import { until } from '../host/process.ts';
import { CANARIES, SERVERS, servers, type Server } from '../mariadb/cluster.ts';
import { runStatus, command } from '../operator.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { DOCKER_RUN, IMAGE, type RunningFleet } from './running-fleet.ts';

export const ROOT_PASSWORD = 'canaryRootPassword0123456789abcdef';

/** The fleet's credentials file, with names that differ from ours and from each other. */
export const IMPORTS = {
  'mariadb.env': `MARIADB_ROOT_PASSWORD="${ROOT_PASSWORD}"
MARIADB_APP_USER="shop"
MARIADB_APP_PASSWORD="${CANARIES.APP_PASSWORD}"
MARIADB_DB="orders"\n`,
};

const HOME = '/opt/keybuzz/mariadb';

// The socket is elsewhere, as in Bitnami's image. Small files keep the copy to a new node short.
const CONFIG = `[client-server]
socket=/tmp/mysql.sock
[mysqld]
pid_file=/tmp/mysqld.pid
bind_address=0.0.0.0
skip_name_resolve=1
binlog_format=ROW
innodb_autoinc_lock_mode=2
innodb_log_file_size=8M
wsrep_provider=/usr/lib/galera/libgalera_smm.so
wsrep_provider_options="pc.recovery=TRUE;gcache.size=64M"`;

const OPTIONS = `--user mysql -v ${HOME}/data:/var/lib/mysql -v ${HOME}/conf/my.cnf:/etc/mysql/my.cnf:ro ${IMAGE}`;

/** Runs SQL as root in a node's container. */
export const askRoot = (real: RunningFleet, host: string, sql: string, password = ROOT_PASSWORD): Promise<string> =>
  real.sh(host, `MYSQL_PWD=${password} docker exec -i -e MYSQL_PWD mariadb mariadb -uroot -NB <<<"${sql}"`);

async function startNode(real: RunningFleet, host: Server, { isFirst = false, password = '' }): Promise<void> {
  await real.sh(
    host,
    `mkdir -p ${HOME}/conf; echo '${CONFIG}' >${HOME}/conf/my.cnf
    install -d -o "$(docker exec bystander id -u mysql)" -g "$(docker exec bystander id -g mysql)" ${HOME}/data
    ${isFirst ? `docker run --rm --network host ${OPTIONS} mariadb-install-db --datadir=/var/lib/mysql --skip-test-db --auth-root-authentication-method=normal` : ''}
    MYSQL_ROOT_PASSWORD=${ROOT_PASSWORD} ${DOCKER_RUN} --name mariadb -e MYSQL_ROOT_PASSWORD ${OPTIONS} mariadbd \\
      --datadir=/var/lib/mysql --wsrep-on --wsrep-cluster-name=theirs --wsrep-cluster-address=gcomm://${Object.values(SERVERS).join()} \\
      --wsrep-node-address=${SERVERS[host]} --wsrep-node-name=${host} --wsrep-sst-method=rsync ${isFirst ? '--wsrep-new-cluster' : ''}`,
  );
  await until(
    `MariaDB on ${host}`,
    300_000,
    async () => {
      const state = await askRoot(real, host, "show status like 'wsrep_local_state'", password).catch(() => '');
      return state.endsWith('4') || undefined;
    },
    500,
  );
}

/** Starts Galera as the running fleet does: the first node keeps `--wsrep-new-cluster`. */
export async function startGalera(real: RunningFleet): Promise<void> {
  for (const host of servers) await startNode(real, host, { isFirst: host === 'maria-01' });
  const sql = `create database orders; create table orders.kept (id int primary key); insert into orders.kept values (7);
    grant all on orders.* to shop@'%' identified by '${CANARIES.APP_PASSWORD}';
    alter user root@localhost identified by '${ROOT_PASSWORD}'`;
  await askRoot(real, 'maria-01', sql, '');
}

/** Recreates the first node without `--wsrep-new-cluster`, as the README of mariadb advises. */
export async function stopBootstrapping(real: RunningFleet): Promise<void> {
  await real.sh('maria-01', 'docker stop -t 60 mariadb; docker rm mariadb');
  await startNode(real, 'maria-01', { password: ROOT_PASSWORD });
}

/** The checks of `status <module>` that don't pass, as `check: answer`. */
export async function listFindings(real: RunningFleet, module: string): Promise<string[]> {
  const results = await runStatus(real, module);
  return results.filter(({ answer }) => answer !== 'pass').map(({ check, answer }) => `${check}: ${answer}`);
}

/** Name and start time of each container, by host. */
export const readStarts = (real: RunningFleet, hosts: readonly string[]): Promise<string[]> =>
  Promise.all(
    hosts.map((host) => real.sh(host, "docker inspect -f '{{.Name}} {{.State.StartedAt}}' $(docker ps -aq)")),
  );

/** Adopts the module, which must restart no container and have these findings before and after. */
export async function expectAdopted(
  real: RunningFleet,
  module: string,
  hosts: readonly string[],
  findings: string[],
): Promise<void> {
  const before = await readStarts(real, hosts);
  assert.deepEqual(await listFindings(real, module), findings);
  assert.match(describeOutcome(await command(real, `adopt ${module}`)), /^ok/);
  assert.deepEqual(await listFindings(real, module), findings);
  assert.deepEqual(await readStarts(real, hosts), before);
}

/** Sends a command, and waits until Slack shows this refusal. */
export async function expectRefused(real: RunningFleet, text: string, refusal: string): Promise<void> {
  await real.slack.person('operator').command('#ops', '/keybuzz', text);
  await until(refusal, 60_000, () => Promise.resolve(real.slack.wire().includes(refusal) || undefined));
}
