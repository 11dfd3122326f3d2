import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { until } from '../../host/process.ts';
import { servers } from '../../mariadb/cluster.ts';
import { IMPORTS, ROOT_PASSWORD, startGalera, stopBootstrapping } from '../../running/mariadb.ts';
import { INSTALL_DOCKER, openRunningFleet, type RunningFleet } from '../../running/running-fleet.ts';
import { attempt, awaitAnswer, CREDENTIALS, markTime, onlySources, readSource, STORE, succeed } from '../backups.ts';
import { awaitStream, describeStream, expectBinlogExpires } from './binlog.ts';
import { ask, askCopy, askRoot, DATA, readData, type Cluster } from './cluster.ts';
import { describeBackups, describeFlaws, describeLoss, describeRestore, describeSetup } from './faults.ts';

const CONFIG = '/opt/keybuzz/mariadb/conf/my.cnf';

describe('backups of an adopted MariaDB cluster in containers', () => {
  let real: RunningFleet;
  let cluster: Cluster;

  beforeAll(async () => {
    const options = { credentials: CREDENTIALS, platform: onlySources('mariadb') };
    real = await openRunningFleet([...servers, STORE], IMPORTS, options);
    cluster = {
      real,
      client: `MYSQL_PWD=${ROOT_PASSWORD} docker exec -i -e MYSQL_PWD mariadb mariadb -uroot`,
      app: { user: 'shop', from: '%', database: 'orders' },
      getsNewImages: true,
      async install() {
        await Promise.all(servers.map((host) => real.sh(host, INSTALL_DOCKER)));
        await startGalera(real);
      },
    };
    await startGalera(real);
    await succeed(real, 'adopt mariadb');
  });

  afterAll(() => cluster.real.close());

  describeSetup(() => cluster);

  it('only has its dumps while the binlog is off', async () => {
    const { answer, windows, newest } = await readSource(real, 'mariadb');
    expect([answer, windows]).toEqual(['pass', [[newest?.at, newest?.at]]]);
    expect(await attempt(real, `restore mariadb ${await markTime()}`)).toMatch(/^refused.*time of a backup.*--at/);
  });

  it('is not restored while a setting names a folder in the data directory', async () => {
    await real.sh(
      'maria-02',
      `mkdir ${DATA}/certs; cp ${CONFIG} /tmp; echo 'ssl-key = "/var/lib/mysql/certs/a.pem"' >>${CONFIG}`,
    );
    const outcome = await attempt(real, 'restore mariadb');
    await real.sh('maria-02', `rmdir ${DATA}/certs; cp /tmp/my.cnf ${CONFIG}`);
    expect(outcome).toMatch(/^refused.*ssl-key on maria-02 names .*certs/);
  });

  describe('with a health check whose password has changed', () => {
    beforeAll(async () => {
      await askRoot(cluster, "create user healthcheck@localhost identified by 'old'");
      await real.sh(
        'maria-01',
        `printf '%s\\n' '[mariadb-client]' user=healthcheck password=new >${DATA}/.my-healthcheck.cnf`,
      );
    });

    describeRestore(() => cluster, 'adopted');

    it('lets it log in', async () => {
      const client = 'docker exec mariadb mariadb --defaults-extra-file=/var/lib/mysql/.my-healthcheck.cnf';
      expect(await real.sh('maria-01', `${client} -Ne 'select current_user'`)).toBe('healthcheck@localhost');
    });
  });

  // The next restore finds no container with --wsrep-new-cluster.
  it('is streamed once its binlog is on', async () => {
    for (const host of servers) {
      await real.sh(
        host,
        `printf '%s\\n' log_bin=theirs log_slave_updates=ON log_bin_trust_function_creators=ON >>${CONFIG}`,
      );
      await (host === 'maria-01' ? stopBootstrapping(real) : real.sh(host, 'docker restart -t 60 mariadb'));
      await until(host, 120_000, () => readData(cluster, host).catch(() => undefined), 1_000);
    }
    await awaitStream(cluster);
    await awaitAnswer(real, 'gaps', 'pass', 0);
  });

  it('is restored past a full copy with rsync that the streamed node has given to another node', async () => {
    const donor = await awaitStream(cluster);
    const joiner = donor === 'maria-03' ? 'maria-02' : 'maria-03';
    await real.sh(
      joiner,
      `docker stop -t 60 mariadb; rm ${DATA}/grastate.dat; echo wsrep_sst_donor=${donor} >>${CONFIG}; docker start mariadb`,
    );
    await until(joiner, 120_000, () => readData(cluster, joiner).catch(() => undefined), 1_000);
    await real.sh(joiner, `sed '$d' ${CONFIG} >/tmp/my.cnf; cp /tmp/my.cnf ${CONFIG}`);
    await ask(cluster, "insert into notes (note) values ('past the copy')");
    expect(await askCopy(cluster, 'select note from notes order by id desc limit 1', '')).toBe('past the copy');
  });

  it('keeps its stream if a dump starts while the streamed node is briefly a donor', async () => {
    const streamed = await awaitStream(cluster);
    const readPid = () => real.sh(STORE, 'pgrep -x mariadb-binlog');
    const readConnections = async () =>
      Number((await askRoot(cluster, "show global status like 'Connections'", streamed)).split('\t')[1]);
    const pid = await readPid();
    await askRoot(cluster, 'set global wsrep_desync = on', streamed);
    await real.sh(STORE, 'systemctl start --no-block keybuzz-backup@mariadb');
    // By then the dump has seen that the node is not in sync.
    const enough = (await readConnections()) + 20;
    await until('the dump', 60_000, async () => (await readConnections()) >= enough || undefined, 2_000);
    await askRoot(cluster, 'set global wsrep_desync = off', streamed);
    await real.sh(STORE, 'systemctl start keybuzz-backup@mariadb');
    expect(await readPid()).toBe(pid);
  });

  describeStream(() => cluster, 'adopted');
  it('deletes the binlogs that follow no dump', () => expectBinlogExpires(cluster));
  describeLoss(() => cluster, 'adopted');
  describeFlaws(() => cluster);
  describeBackups(() => cluster, 'adopted');
});
