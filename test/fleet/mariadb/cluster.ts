import type { RunState } from '../../../src/jobs/index.ts';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import type { LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';

export const SERVERS = { 'maria-01': '10.0.0.170', 'maria-02': '10.0.0.171', 'maria-03': '10.0.0.172' };
export type Server = keyof typeof SERVERS;
export const PROBE_HOST = 'install-01';

export const servers = Object.keys(SERVERS) as Server[];

/** Includes whatever a test or a write probe leaves behind. */
export const OWN_TABLES =
  "select count(*) from information_schema.tables where table_schema = 'erpnext' and table_name <> 'kept'";

/** A run that ended well. Without base, the check `cluster-ports` warns. */
export const HEALTHY = 'ok: 18 pass, 1 warn';

/** Canaries: values that may only be in the service files that the module lists, which are none. */
export const CANARIES = { APP_PASSWORD: 'canaryErpnextPassword0123456789abcdef' };

/** For platform.yaml: after a crash, Galera scans all of its cache. */
export const SMALL_CACHE = 'mariadb: { gcache: 128M }';

/** Runs SQL over the network, as applications do. Throws the client's error. */
export async function ask(
  real: LiveDeployment,
  host: Server,
  statement: string,
  address = SERVERS[host],
): Promise<string> {
  const client = `env MYSQL_PWD=${CANARIES.APP_PASSWORD} mariadb --connect-timeout=3 --ssl-verify-server-cert=0`;
  return runStatement(real, host, `${client} -u erpnext -h ${address} erpnext`, statement);
}

/** Runs SQL as root on a host's own MariaDB. */
export async function askRoot(real: LiveDeployment, host: Server, statement: string): Promise<string> {
  return runStatement(real, host, 'mariadb', statement);
}

async function runStatement(real: LiveDeployment, host: Server, client: string, statement: string): Promise<string> {
  const { stdout, stderr, exitCode } = await real.fleet.exec(host, `timeout 10 ${client} -N -B -e "${statement}"`);
  if (exitCode !== 0) throw new Error(`${statement} on ${host}: exit ${exitCode}: ${stdout}${stderr}`);
  return stdout.trim();
}

/** One of Galera's status variables on each node. */
export function readStatus(real: LiveDeployment, name: string): Promise<string[]> {
  return Promise.all(
    servers.map(async (host) => {
      const row = await askRoot(real, host, `show global status like '${name}'`).catch(() => 'silent');
      return row.split('\t')[1] ?? 'silent';
    }),
  );
}

/** The node that leaves next: the one with the lowest index in the current view. */
export async function findChosen(real: LiveDeployment): Promise<Server> {
  const indexes = (await readStatus(real, 'wsrep_local_index')).map(Number);
  const chosen = servers[indexes.indexOf(Math.min(...indexes))];
  if (chosen === undefined) throw new Error('Not every node reports its index.');
  return chosen;
}

/** The latest result of each check in a run. */
export async function readAnswers(real: LiveDeployment, run: RunState): Promise<Record<string, string>> {
  const results = (await real.events(run)).flatMap((event) =>
    event.type === 'checks.answered' ? event.results.map(({ check, answer }) => [check, answer] as const) : [],
  );
  return Object.fromEntries(results);
}

/** Resolves when every check passes that can without base. */
export async function untilHealthy(real: LiveDeployment): Promise<void> {
  await until('a healthy cluster', 600_000, async () => {
    const results = await real.ask(mariadb);
    return results.every(({ check, answer }) => answer === 'pass' || check === 'cluster-ports') || undefined;
  });
}
