import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect } from '@jest/globals';
import { watchedWhile } from '../canary.ts';
import { itLong } from '../long.ts';
import { SERVERS, servers } from '../mariadb/cluster.ts';
import { CANARIES, SERVERS as NODES, servers as nodes } from '../minio/cluster.ts';
import { proxies } from '../proxysql/cluster.ts';
import { askRoot, expectAdopted, expectRefused, IMPORTS, startGalera } from './mariadb.ts';
import { DOCKER_RUN, IMAGE, openRunningFleet, type RunningFleet } from './running-fleet.ts';

const waitFor = (condition: string) => `timeout 120 bash <<'END'\nuntil ${condition}; do sleep 0.2; done\nEND`;

const readFake = (path: string) => readFileSync(join(import.meta.dirname, '../host', path), 'utf8');

/** All nodes are in one hostgroup. The fake only routes once Galera hostgroups have given it a writer. */
const configureProxy = (client: string) => {
  const admin = `${client} --skip-ssl -NB -h 127.0.0.1 -P 6032 -uadmin -padmin -e`;
  const backends = Object.values(SERVERS).map((address) => `(10, '${address}')`);
  return `${waitFor(`${admin} 'select 1'`)}
${admin} "insert into mysql_servers (hostgroup_id, hostname) values ${backends.join()};
  insert into mysql_users (username, default_hostgroup) values ('shop', 10); load mysql users to runtime;
  insert into mysql_galera_hostgroups values (10, 20, 30, 40, 1, 1, 0, 0); load mysql servers to runtime"
${waitFor(`${admin} 'select hostgroup_id from runtime_mysql_servers' | grep -q 20`)}
${admin} "delete from mysql_galera_hostgroups; load mysql servers to runtime; save mysql servers to disk; save mysql users to disk"`;
};

const PROXY_CONTAINER = `mkdir -p /opt/keybuzz/proxysql/{conf,data}; cd /opt/keybuzz/proxysql
echo '${readFake('fakes/proxysql/etc/proxysql.cnf').replace('6033', '3306')}' >conf/proxysql.cnf
${DOCKER_RUN} --name proxysql -v $PWD/conf/proxysql.cnf:/etc/proxysql.cnf:ro -v $PWD/data:/var/lib/proxysql ${IMAGE} fake-proxysql
${configureProxy('docker exec proxysql mariadb')}`;

const PROXY_UNIT = `docker rm -f proxysql
DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install proxysql mariadb-client
systemctl start proxysql
${configureProxy('mariadb')}`;

const MINIO_ENV = `MINIO_ROOT_USER=admin-1a2b\nMINIO_ROOT_PASSWORD=${CANARIES.ROOT_PASSWORD}\n`;

const serve = (path: string) => {
  const addresses = Object.values(NODES);
  const ready = `[[ $(curl -so /dev/null -w '%{http_code}' 'localhost:9000/minio/health/cluster?maintenance=true') == 200 ]]`;
  return `python3 /opt/minio server ${addresses.map((address) => `http://${address}:9000${path}`).join(' ')}\n${waitFor(ready)}`;
};

// The drive is a file system of its own, so the check `disk` warns if it looks elsewhere.
const MINIO_CONTAINER = `cat >/opt/minio <<'END'\n${readFake('artifacts/fake-minio')}END
echo '${MINIO_ENV}' >/etc/default/minio
echo '${NODES['minio-01']} s3.keybuzz.io' >>/etc/hosts
DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install curl
mount --mkdir -t tmpfs tmpfs /opt/keybuzz/minio/data
${DOCKER_RUN} --name minio --env-file /etc/default/minio -v /opt/minio:/opt/minio -v /opt/keybuzz/minio/data:/data ${IMAGE} ${serve('/data')}`;

const MINIO_UNIT = `docker rm -f minio; umount /opt/keybuzz/minio/data; rm -r /opt/keybuzz/minio
mount --mkdir -t tmpfs tmpfs /data/minio
systemd-run --unit minio -p EnvironmentFile=/etc/default/minio ${serve('/data/minio')}`;

describe('services that are adopted without failover, played by our fakes', () => {
  let real: RunningFleet;

  afterEach(async () => {
    await real.close();
  });

  async function expectStatusOnly(title: string, hosts: string[], layouts: string[], findings: string[]) {
    const module = title.toLowerCase();
    for (const layout of layouts) {
      await Promise.all(hosts.map((host) => real.sh(host, layout)));
      expect(await watchedWhile(real.fleet, hosts, () => expectAdopted(real, module, hosts, findings))).toEqual([]);
    }
    for (const verb of ['failover', 'drill']) {
      await expectRefused(real, `${verb} ${module}`, `\`${verb}\` is not tested on an adopted ${title}`);
    }
    await expectRefused(real, `deploy ${module}`, `deploy ${module}: it was adopted`);
    await real.expectNoHarm();
  }

  itLong('ProxySQL in a container, then as a unit on port 6033; MariaDB can be adopted after it', async () => {
    real = await openRunningFleet([...servers, ...proxies], IMPORTS);
    await startGalera(real);
    await askRoot(real, 'maria-01', "create user monitor identified by 'monitor'");
    const faults = ['admin', 'admin-closed', 'galera-hostgroups', 'one-writer'].map((check) => `${check}: fail`);
    await expectStatusOnly('ProxySQL', proxies, [PROXY_CONTAINER, PROXY_UNIT], [...faults, 'load-balancer: warn']);
    await expectAdopted(real, 'mariadb', servers, ['restart-safe: fail']);
  });

  itLong('MinIO in a container, then as a unit; its S3 name resolves to only one node', async () => {
    real = await openRunningFleet(nodes, { 'minio.env': MINIO_ENV });
    await expectStatusOnly('MinIO', nodes, [MINIO_CONTAINER, MINIO_UNIT], ['dns-records: fail', 'end-of-life: warn']);
  });
});
