import { deepStrictEqual } from 'node:assert';
import { DEFAULT_PLATFORM } from '../../../src/inventory/index.ts';
import { openLiveDeployment, type LiveDeployment } from '../../fleet/deployment.ts';
import { SERVERS as MARIADB, SMALL_CACHE } from '../../fleet/mariadb/cluster.ts';
import {
  askServer,
  CREDENTIALS,
  findPrimary,
  PROBE_HOST,
  PROXIES,
  SERVERS as POSTGRESQL,
} from '../../fleet/postgresql/cluster.ts';
import { PROXIES as PROXYSQL } from '../../fleet/proxysql/cluster.ts';
import { findRedisPrimary, SERVERS as REDIS, CREDENTIALS as REDIS_CREDENTIALS } from '../../fleet/redis/moves.ts';
import { shell } from '../../fleet/shell.ts';
import { listOldCode, offerUpdates } from '../../fleet/update/offers.ts';
import { BOOT_ID } from '../../fleet/update/results.ts';
import { writeInventory } from '../../fleet/whole-platform.ts';

/** The playbook's groups, and the package that is updated on each, along with the others from its source. */
export const GROUPS = {
  proxies: { hosts: Object.keys(PROXIES), updated: 'haproxy' },
  postgresql: { hosts: Object.keys(POSTGRESQL), updated: 'postgresql-17' },
  redis: { hosts: Object.keys(REDIS), updated: 'redis-server' },
  mariadb: { hosts: Object.keys(MARIADB), updated: 'mariadb-server' },
  proxysql: { hosts: Object.keys(PROXYSQL), updated: 'mariadb-client' },
  bastion: { hosts: [PROBE_HOST], updated: 'gzip' },
};

/** The hosts of all groups. */
export const HOSTS = Object.values(GROUPS).flatMap(({ hosts }) => hosts);

/** Ansible can't reboot the host that it runs on. */
const REBOOTED = HOSTS.filter((host) => host !== PROBE_HOST);

/** Opens a deployment whose inventory has only these hosts. They are still empty. */
export async function openHosts(directory: string): Promise<LiveDeployment> {
  const inventoryFile = await writeInventory(directory, HOSTS, SMALL_CACHE);
  return openLiveDeployment({ hosts: HOSTS, inventoryFile, credentials: { ...CREDENTIALS, ...REDIS_CREDENTIALS } });
}

/** Installs what either side would install on its first run: tools for the playbook, and clients for the test writes. */
export async function installTools({ fleet }: LiveDeployment): Promise<void> {
  const install = 'apt-get -q update && DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends';
  await Promise.all(HOSTS.map((host) => shell(fleet, host, `${install} curl python3-apt`)));
  await shell(fleet, PROBE_HOST, `${install} python3-pymysql python3-redis`);
}

/** Without a host at this address, each of ProxySQL's checks would wait for its load balancer until it times out. */
export async function occupyBalancerAddress({ fleet }: LiveDeployment): Promise<void> {
  await shell(fleet, PROBE_HOST, `ip address add ${DEFAULT_PLATFORM.loadBalancers.mariadb.address}/32 dev enp7s0`);
}

/** Makes each boot take this much longer, without using a processor: like the firmware and kernel of a server. */
export async function delayBoots({ fleet }: LiveDeployment, seconds: number): Promise<void> {
  const script = `cat >/etc/systemd/system/firmware.service <<END
[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -c 'test -e /run/booted || sleep ${seconds}'
[Install]
WantedBy=sysinit.target
END
touch /run/booted && systemctl enable --now firmware`;
  await Promise.all(REBOOTED.map((host) => shell(fleet, host, script)));
}

/** Offers every host newer packages, and has it ask for a reboot. */
export async function makeOutdated({ fleet }: LiveDeployment): Promise<void> {
  await Promise.all(HOSTS.map((host) => shell(fleet, host, 'rm -rf /srv/offers && apt-get clean')));
  await Promise.all(Object.values(GROUPS).map(({ hosts, updated }) => offerUpdates(fleet, hosts, [updated])));
  await Promise.all(REBOOTED.map((host) => shell(fleet, host, 'touch /run/reboot-required')));
}

/** What an update must leave behind, and what it must replace. */
interface Expectation {
  hosts: { host: string; packages: string[]; bootId: string }[];
  /** The numbers that PostgreSQL and Sentinel raise with each new primary. */
  terms: number[];
}

async function readTerms(real: LiveDeployment): Promise<number[]> {
  const timeline = await askServer(
    real,
    await findPrimary(real),
    'select left(pg_walfile_name(pg_current_wal_lsn()), 8)',
  );
  const master = await real.askSentinel(await findRedisPrimary(real), 'sentinel master kb-redis-master');
  return [Number.parseInt(timeline, 16), Number(/^config-epoch\n(\d+)/m.exec(master)?.[1])];
}

/** Lines of name and version. */
const SHOW = "--show --showformat '${Package} ${Version}\\n'";

/** Reads from the hosts what is installed and on offer. */
export async function readExpectation(real: LiveDeployment): Promise<Expectation> {
  const offered = `for file in /srv/offers/pool/*/*.deb; do dpkg-deb ${SHOW} "$file" || exit; done`;
  const newest = `set -o pipefail; { ${offered}; dpkg-query ${SHOW}; } | awk '!seen[$1]++'`;
  const hosts = HOSTS.map(async (host) => ({
    host,
    packages: (await shell(real.fleet, host, newest)).split('\n').sort(),
    bootId: await shell(real.fleet, host, BOOT_ID),
  }));
  return { hosts: await Promise.all(hosts), terms: await readTerms(real) };
}

/** Throws unless exactly the offered packages were installed, the hosts were rebooted, and each primary moved once. */
export async function requireUpdated(real: LiveDeployment, { hosts, terms }: Expectation): Promise<void> {
  for (const { host, packages, bootId } of hosts) {
    const found = {
      host,
      packages: (await shell(real.fleet, host, `dpkg-query ${SHOW}`)).split('\n').sort(),
      isRebooted: (await shell(real.fleet, host, BOOT_ID)) !== bootId,
      oldCode: await listOldCode(real.fleet, host),
    };
    deepStrictEqual(found, { host, packages, isRebooted: REBOOTED.includes(host), oldCode: [] });
  }
  deepStrictEqual({ terms: await readTerms(real) }, { terms: terms.map((term) => term + 1) });
}
