import type { LiveDeployment } from '../deployment.ts';
import { CANARIES as MARIADB, servers, PROBE_HOST } from '../mariadb/cluster.ts';

export const PROXIES = { 'proxysql-01': '10.0.0.173', 'proxysql-02': '10.0.0.174' };
export type Proxy = keyof typeof PROXIES;

export const proxies = Object.keys(PROXIES) as Proxy[];

export const HOSTS = [...servers, ...proxies, PROBE_HOST];

/** Canaries: values that may only be in the service files that the module lists. */
export const CANARIES = {
  ADMIN_PASSWORD: 'canaryAdminPassword0123456789abcdef',
  MONITOR_PASSWORD: 'canaryMonitorPassword0123456789abcdef',
};

/** Runs a statement with MariaDB's client on a host. Throws the client's error. */
export async function client(real: LiveDeployment, host: string, login: string, statement: string): Promise<string> {
  const call = `mariadb --connect-timeout=3 --ssl-verify-server-cert=0 -N -B ${login} -e "${statement}"`;
  const { stdout, stderr, exitCode } = await real.fleet.exec(host, call);
  if (exitCode !== 0) throw new Error(`${statement} on ${host}: exit ${exitCode}: ${stderr}`);
  return stdout.trim();
}

/** Runs a statement through a proxy, as applications do. */
export const ask = (real: LiveDeployment, proxy: Proxy, statement: string): Promise<string> =>
  client(real, proxy, `-h ${PROXIES[proxy]} -u erpnext -p${MARIADB.APP_PASSWORD} erpnext`, statement);

/** A shell command that connects to the admin interface of the host's ProxySQL. */
export const ADMIN = `env MYSQL_PWD=${CANARIES.ADMIN_PASSWORD} mariadb --connect-timeout=3 --ssl-verify-server-cert=0 -N -B -h 127.0.0.1 -P 6032 -u admin`;
