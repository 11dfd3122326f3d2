import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect } from '@jest/globals';
import { watchedWhile } from '../canary.ts';
import { itLong } from '../../long/options.ts';
import { SERVERS, servers } from '../mariadb/cluster.ts';
import { proxies } from '../proxysql/cluster.ts';
import { listMade, roll } from '../update/results.ts';
import { askRoot, expectAdopted, expectRefused, IMPORTS, startGalera } from './mariadb.ts';
import { DOCKER_RUN, IMAGE, openRunningFleet, type RunningFleet } from './running-fleet.ts';

const waitFor = (condition: string) => `timeout 120 bash <<'END'\nuntil ${condition}; do sleep 0.2; done\nEND`;

const readFake = (path: string) => readFileSync(join(import.meta.dirname, '../host', path), 'utf8');

const asAdmin = (client: string) => `${client} --skip-ssl -NB -h 127.0.0.1 -P 6032 -uadmin -padmin -e`;

const chooseWriter = (admin: string) =>
  `${admin} "insert into mysql_galera_hostgroups values (10, 20, 30, 40, 1, 1, 0, 0); load mysql servers to runtime"
${waitFor(`${admin} 'select hostgroup_id from runtime_mysql_servers' | grep -q 20`)}`;

/** All nodes are in one hostgroup. The fake only routes once Galera hostgroups have given it a writer. */
const configureProxy = (client: string) => {
  const admin = asAdmin(client);
  const backends = Object.values(SERVERS).map((address) => `(10, '${address}')`);
  return `${waitFor(`${admin} 'select 1'`)}
${admin} "insert into mysql_servers (hostgroup_id, hostname) values ${backends.join()};
  insert into mysql_users (username, default_hostgroup) values ('shop', 10); load mysql users to runtime"
${chooseWriter(admin)}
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

/** Without them, the fake would have no writer after a restart. */
const SAVE_HOSTGROUPS = `${chooseWriter(asAdmin('mariadb'))}
${asAdmin('mariadb')} 'save mysql servers to disk'`;

describe('ProxySQL, adopted without failover and played by our fake', () => {
  let real: RunningFleet;

  afterEach(async () => {
    await real.close();
  });

  itLong(
    'in a container, then as a unit on port 6033, which can be restarted; MariaDB can be adopted after it',
    async () => {
      real = await openRunningFleet([...servers, ...proxies], IMPORTS);
      await startGalera(real);
      await askRoot(real, 'maria-01', "create user monitor identified by 'monitor'");
      const faults = ['admin', 'admin-closed', 'galera-hostgroups', 'one-writer'].map((check) => `${check}: fail`);
      const adopt = () => expectAdopted(real, 'proxysql', proxies, [...faults, 'load-balancer: warn']);
      for (const layout of [PROXY_CONTAINER, PROXY_UNIT]) {
        await Promise.all(proxies.map((host) => real.sh(host, layout)));
        expect(await watchedWhile(real.fleet, proxies, adopt)).toEqual([]);
      }
      for (const verb of ['failover', 'drill']) {
        await expectRefused(real, `${verb} proxysql`, `\`${verb}\` is not tested on an adopted ProxySQL`);
      }
      await expectRefused(real, 'deploy proxysql', 'deploy proxysql: it was adopted');
      await Promise.all(proxies.map((host) => real.sh(host, SAVE_HOSTGROUPS)));
      const made = listMade(await roll(real, 'restart proxysql'));
      expect(made).toEqual(proxies.map(() => 'service proxysql.service restart'));
      await real.expectNoHarm();
      await expectAdopted(real, 'mariadb', servers, ['restart-safe: fail', 'cluster-ports: warn']);
    },
  );
});
