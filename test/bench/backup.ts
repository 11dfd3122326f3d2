import { CREDENTIALS, onlySources, sh, STORE, succeed, VOLUME } from '../fleet/backup/backups.ts';
import { openLiveDeployment, type LiveDeployment } from '../fleet/deployment.ts';
import { until } from '../fleet/host/process.ts';
import {
  ask,
  CREDENTIALS as POSTGRESQL,
  findPrimary,
  HOSTS,
  PROXIES,
  SERVERS,
  streamingFrom,
} from '../fleet/postgresql/cluster.ts';
import type { Bench } from './bench.ts';
import { computeRatios, computeSpread, getSamples, measureInTurn, type Figure } from './stats.ts';

const BACKUP_TARGET = { ratio: 1.3, plusSeconds: 15 };
const RESTORE_TARGET = 1.5;

const NODES = Object.keys(SERVERS);
const HOME = '/opt/keybuzz/postgresql';
const TOOLS = '/usr/lib/postgresql/17/bin';
const LOGIN = `host=${Object.values(SERVERS).join(',')} target_session_attrs=primary user=keybuzz_backup passfile=/etc/keybuzz-backup/postgresql.pgpass`;

/** Four rows fill a page of 8 kB. */
const FILL = 'create table filler as select id, repeat(md5(id::text), 60) from generate_series(1, 1048576) id';

const INSTALL_SERVER = `install -D /dev/stdin /etc/postgresql-common/createcluster.d/none.conf <<<'create_main_cluster = false'
DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install postgresql-17 postgresql-17-pgvector`;

/** As the user barman. The comment tells the stream that the cluster is a restored one. */
const COPY_BY_HAND = `cd; n=$(ls -v ${VOLUME}/sources/postgresql/series | tail -n 1)
barman="barman -c ${VOLUME}/sources/postgresql/series/$n/barman.conf"
$barman verify-backup postgresql-$n latest
$barman restore --no-get-wal --target-tli latest postgresql-$n latest ~/copy
mkdir -p ~/wal; find copy/barman_wal ${VOLUME}/barman/postgresql-$n/streaming -type f | while read -r f; do cp $f ~/wal/$(basename $f .partial); done
rm -rf copy/barman_wal; : >copy/postgresql.auto.conf; touch copy/recovery.signal
printf '%s\\n' 'local all all trust' 'host replication all 10.0.0.0/16 trust' >hba
printf '%s\\n' "hba_file='$HOME/hba'" "restore_command='cp $HOME/wal/%f %p'" hot_standby=off fsync=off wal_log_hints=on >conf
${TOOLS}/pg_ctl -D copy -l log -o "-h 0.0.0.0 -k /tmp --config-file=$HOME/conf" start
until pg_isready -h /tmp; do sleep 0.1; done
${TOOLS}/pg_amcheck -h /tmp -U postgres --all --install-missing --exclude-index='*' --no-strict-names
psql -h /tmp -U postgres -c "comment on role keybuzz_backup is '$n'"`;

const asBarman = (real: LiveDeployment, script: string) =>
  sh(real, STORE, `runuser -u barman -- bash -e <<'END'\n${script}\nEND`);
const onNodes = (real: LiveDeployment, script: string) => Promise.all(NODES.map((host) => sh(real, host, script)));
const write = (real: LiveDeployment, sql: string) => ask(real, PROXIES['haproxy-01'], 5432, sql);

async function restoreByHand(real: LiveDeployment): Promise<void> {
  await asBarman(real, COPY_BY_HAND);
  await onNodes(
    real,
    `systemctl stop patroni; cd ${HOME}; mv data data.old; mv raft data.old; install -d -m 700 -o postgres data raft`,
  );
  await sh(real, 'db-master-01', `runuser -u postgres -- pg_basebackup -h 10.0.0.153 -c fast -D ${HOME}/data`);
  await onNodes(real, 'systemctl start patroni');
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await work();
  return (performance.now() - start) / 1000;
}

/** Leaves a whole cluster with one backup, and nothing that fills the machine's disk. */
async function settle(real: LiveDeployment): Promise<void> {
  const isWhole = async () => (await streamingFrom(real, await findPrimary(real))).split(',').length === 3 || undefined;
  await until('two replicas and the stream', 600_000, isWhole, 1_000);
  await onNodes(real, `rm -rf ${HOME}/data.*`);
  await asBarman(real, `cd; if [ -d copy ]; then ${TOOLS}/pg_ctl -D copy -m immediate stop; fi; rm -rf copy wal`);
  await sh(
    real,
    STORE,
    `systemctl start keybuzz-backup@postgresql; rm -rf $(ls -dv ${VOLUME}/barman/*/base/* | head -n -1); sync`,
  );
}

/** Seconds until a server that has started since then takes a write. */
async function timeRestore(real: LiveDeployment, restore: () => Promise<unknown>): Promise<number> {
  await settle(real);
  const before = await write(real, 'select pg_postmaster_start_time()');
  const isRestored = async () => {
    const started = await write(real, 'insert into probe default values returning pg_postmaster_start_time()').catch(
      () => before,
    );
    return started !== before || undefined;
  };
  const [seconds] = await Promise.all([timed(() => until('the first write', 600_000, isRestored, 500)), restore()]);
  return seconds;
}

async function timeBackup(real: LiveDeployment, backUp: () => Promise<unknown>): Promise<number> {
  await sh(real, STORE, `rm -rf /var/tmp/bare $(ls -dv ${VOLUME}/barman/*/base/* | head -n -1); sync`);
  return timed(backUp);
}

async function compare(rounds: number, ours: () => Promise<number>, bare: () => Promise<number>) {
  const samples = await measureInTurn(
    [
      { name: 'ours', measure: ours },
      { name: 'bare', measure: bare },
    ],
    rounds,
  );
  return { ours: getSamples(samples, 'ours'), bare: getSamples(samples, 'bare') };
}

/** Compares a backup and a restore from Slack with the bare tools. */
export const bench: Bench = {
  name: 'backup',
  hosts: [...HOSTS, STORE],
  async run({ rounds, progress }): Promise<Figure[]> {
    const real = await openLiveDeployment({
      hosts: [...HOSTS, STORE],
      credentials: { ...POSTGRESQL, ...CREDENTIALS },
      platform: onlySources('postgresql'),
    });
    try {
      progress('deploys postgresql with 2 GB, and backup');
      await succeed(real, 'deploy postgresql');
      await write(real, 'create table probe ()');
      await sh(
        real,
        await findPrimary(real),
        `runuser -u postgres -- psql -c '${FILL}' -c 'vacuum freeze' -c checkpoint`,
      );
      await succeed(real, 'deploy backup');
      await sh(real, STORE, INSTALL_SERVER);
      progress(`${rounds} rounds of backups`);
      const backups = await compare(
        rounds,
        () => timeBackup(real, () => succeed(real, 'backup postgresql')),
        () => timeBackup(real, () => sh(real, STORE, `pg_basebackup -d '${LOGIN}' -c fast -D /var/tmp/bare`)),
      );
      progress(`${rounds} rounds of restores`);
      const restores = await compare(
        rounds,
        () => timeRestore(real, () => succeed(real, 'restore postgresql')),
        () => timeRestore(real, () => restoreByHand(real)),
      );
      const allowed = backups.bare.map((seconds) => seconds * BACKUP_TARGET.ratio + BACKUP_TARGET.plusSeconds);
      return [
        { what: 'backup: keybuzz', unit: 's', ...computeSpread(backups.ours) },
        { what: 'backup: pg_basebackup', unit: 's', ...computeSpread(backups.bare) },
        {
          what: 'backup: keybuzz / (1.3 × pg_basebackup + 15 s)',
          unit: 'x',
          target: 1,
          ...computeSpread(computeRatios(backups.ours, allowed)),
        },
        { what: 'restore: keybuzz', unit: 's', ...computeSpread(restores.ours) },
        { what: 'restore: by hand', unit: 's', ...computeSpread(restores.bare) },
        {
          what: 'restore: keybuzz / by hand',
          unit: 'x',
          target: RESTORE_TARGET,
          ...computeSpread(computeRatios(restores.ours, restores.bare)),
        },
      ];
    } finally {
      await real.close();
    }
  },
};
