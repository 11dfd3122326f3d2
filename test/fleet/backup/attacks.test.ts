import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { until } from '../host/process.ts';
import { runStatus } from '../operator.ts';
import { attempt, readSource, STORE, succeed, VOLUME } from './backups.ts';
import { forgeSnapshot, listExposed } from './sandbox.ts';
import { CONTAINER, NATIVE, openStandalone, type Standalone } from './standalone.ts';

const DATA = '/var/lib/postgresql/17/main';
const PUSHED = `${VOLUME}/pushed/${NATIVE}/snapshots`;

let real: Standalone;

beforeAll(async () => {
  real = await openStandalone();
  for (const host of [NATIVE, CONTAINER]) await real.sql(host, "create table notes as select 'original' as note");
  await succeed(real, 'deploy backup');
});

afterAll(() => real.close());

/** Returns the PID of the Barman that receives the WAL of this source, or nothing. */
const findReceiver = (source: string) =>
  real.sh(STORE, `pgrep -u barman -f 'barman .* receive-wal ${source}-' || true`);

/** Takes a backup while the server reports a tablespace that Barman doesn't know, and so doesn't relocate. */
async function backUpTablespace(path: string): Promise<void> {
  await real.sh(
    NATIVE,
    `version=PG_17_$(/usr/lib/postgresql/17/bin/pg_controldata ${DATA} | sed -n 's/^Catalog version number: *//p')
    mkdir -p /srv/space/$version; touch /srv/space/$version/usercustomize.py
    mkdir -p $(dirname ${path}); ln -sT /srv/space ${path}
    ln -s ${path} ${DATA}/pg_tblspc/99999`,
  );
  await attempt(real, `backup ${NATIVE}`);
  await real.sh(NATIVE, `rm ${DATA}/pg_tblspc/99999 ${path}`);
}

describe('the status of the installed jobs', () => {
  const readAnswer = async () => (await runStatus(real, 'backup')).find(({ check }) => check === 'jobs')?.answer;

  it('passes after a deploy', async () => {
    expect(await readAnswer()).toBe('pass');
  });

  it.each(['/usr/local/lib/keybuzz-backup/jobs.py', '/etc/systemd/system/keybuzz-backup@.service'])(
    'warns while %s is that of another version',
    async (path) => {
      await real.sh(STORE, `sed -i '1i # Another version.' ${path}`);
      const answer = await readAnswer();
      await real.sh(STORE, `sed -i 1d ${path}; systemctl daemon-reload`);
      expect(answer).toBe('warn');
    },
  );
});

describe('a hacked database host', () => {
  it.each([`validate backup ${NATIVE}`, `restore ${NATIVE} --copy`, `restore ${NATIVE}`])(
    "can't make `%s` unpack its software into /root",
    async (command) => {
      const password = await real.sh(STORE, `cat /etc/keybuzz-backup/${NATIVE}.transfer`);
      const before = await real.sh(STORE, `ls ${PUSHED}`);
      await real.sh(
        NATIVE,
        `export RESTIC_PASSWORD=${password} RESTIC_REPOSITORY=rest:http://${NATIVE}:${password}@10.0.0.153:8000/${NATIVE}
        ${forgeSnapshot('postgresql-17', '/root')}`,
      );
      const result = await attempt(real, command);
      const planted = await real.sh(STORE, 'find /root -name marker -print -delete');
      await real.sh(STORE, `cd ${PUSHED}; ls | grep -vxF '${before}' | xargs rm`);
      expect(planted).toBe('');
      expect(result).toMatch(/fail.*restic/);
    },
  );

  it.each([
    ["Barman's home", '/var/lib/barman/.local/lib/python3.13'],
    ['the backups of another source', `${VOLUME}/barman/${CONTAINER}-1/planted`],
  ])("can't send a tablespace into %s", async (_place, path) => {
    await backUpTablespace(path);
    expect(await real.sh(STORE, `find /var/lib/barman ${VOLUME} -name usercustomize.py -print -delete`)).toBe('');
  });

  it.each(['/run/keybuzz-barman/x', '/dev/shm/x'])(
    "can't fill the host's memory with a tablespace at %s",
    async (path) => {
      await backUpTablespace(path);
      expect(await real.sh(STORE, 'find /run /dev/shm -name usercustomize.py -print -delete')).toBe('');
      await real.sh(STORE, `rm -rf ${VOLUME}/locks/*/x`);
    },
  );

  it.each(['echo status=DONE >', 'ln -s /etc/passwd'])(
    'fails only its own status after `%s` makes a record',
    async (plant) => {
      const record = `${VOLUME}/barman/${NATIVE}-1/meta/x-backup.info`;
      await real.sh(STORE, `${plant} ${record}`);
      const [own, other] = [await readSource(real, NATIVE), await readSource(real, CONTAINER)];
      await real.sh(STORE, `rm ${record}`);
      expect(own.answer).toBe('fail');
      expect(other.windows).toHaveLength(1);
    },
  );

  it("finds no way from its Barman to another source's password or backups, or to systemd", async () => {
    const [own, other] = await Promise.all([findReceiver(NATIVE), findReceiver(CONTAINER)]);
    const paths = [
      `/etc/keybuzz-backup/${NATIVE}.pgpass`,
      `/etc/keybuzz-backup/${CONTAINER}.pgpass`,
      `/proc/${other}/root/etc/keybuzz-backup/${CONTAINER}.pgpass`,
      `${VOLUME}/barman/${CONTAINER}-1/wals/xlog.db`,
      '/run/dbus/system_bus_socket',
      '/run/systemd/private',
    ];
    const look = `for path in ${paths.join(' ')}; do if [ -s $path -o -S $path ]; then echo $path; fi; done`;
    const enter = `nsenter --target ${own} --all --root --setuid $(id -u barman) --setgid $(id -g barman)`;
    expect(await real.sh(STORE, `${enter} sh -c '${look}'`)).toBe(paths[0]);
  });

  it("can't send a signal from its scratch copy to the copy of another source", async () => {
    for (const source of [NATIVE, CONTAINER]) await succeed(real, `restore ${source} --copy`);
    const findCopy = (source: string) =>
      real.sh(STORE, `systemctl show --value -p MainPID keybuzz-copy-${source}.kept.service`);
    const [own, other] = await Promise.all([findCopy(NATIVE), findCopy(CONTAINER)]);
    // A source's software has the user and the PID namespace of its copy.
    const enter = `nsenter --target ${own} --pid --setuid $(id -u keybuzz-copy) --setgid $(id -g keybuzz-copy)`;
    const signal = (pid: string) => real.sh(STORE, `${enter} sh -c 'kill -0 ${pid} 2>&1 && echo reached' || true`);
    expect(await signal(other)).toContain('No such process');
    expect(await signal('1')).toBe('reached');
    await real.sh(STORE, "systemctl stop 'keybuzz-copy-*.kept.service'");
  });

  it.each([`validate backup ${NATIVE}`, `restore ${NATIVE} --copy`])(
    "can't make `%s` follow a link in its backup as root",
    async (command) => {
      await succeed(real, `backup ${NATIVE}`);
      // The server can have pg_basebackup create this link. pg_verifybackup ignores a file of this name.
      const plant = `data=$(ls -d ${VOLUME}/barman/${NATIVE}-1/base/*/data | tail -n 1)
        touch -d 2001-01-01 /root/victim; ln -s /root/victim $data/recovery.signal`;
      await real.sh(STORE, plant);
      await attempt(real, command);
      await real.sh(STORE, `rm ${VOLUME}/barman/${NATIVE}-1/base/*/data/recovery.signal`);
      expect(await real.sh(STORE, 'date -r /root/victim +%Y')).toBe('2001');
    },
  );
});

describe('the units that handle what a source sends', () => {
  it('are hardened, and leave memory for the other sources', async () => {
    await succeed(real, `backup ${NATIVE}`);
    await succeed(real, `restore ${NATIVE} --copy`);
    expect(await listExposed(real, STORE, 'keybuzz-copy-*', 'keybuzz-sandbox-*')).toEqual([]);
    const limits = await real.sh(STORE, "systemctl show --value -p MemoryMax 'keybuzz-copy-*' 'keybuzz-sandbox-*'");
    expect(limits).toMatch(/^\d+(?:\s+\d+){2,}$/);
    expect(await real.sh(STORE, `systemctl show --value -p MemoryMax keybuzz-upkeep@${NATIVE}`)).toMatch(/^\d+$/);
    const readScore = (unit: string) => real.sh(STORE, `systemctl show --value -p OOMScoreAdjust '${unit}'`);
    expect(await readScore('keybuzz-copy-*')).toBe('1000');
    expect(await readScore('keybuzz-sandbox-*')).not.toContain('1000');
  });

  it('end when their job is killed', async () => {
    const before = await findReceiver(NATIVE);
    await real.sh(STORE, `systemctl kill --signal=KILL keybuzz-stream@${NATIVE}`);
    const isReplaced = async () => ![before, ''].includes(await findReceiver(NATIVE)) || undefined;
    await until('a new receiver', 60_000, isReplaced);
    await succeed(real, `backup ${NATIVE}`);
    expect(await findReceiver(NATIVE)).not.toContain(before);
  });

  it.each([NATIVE, CONTAINER])('still restore %s', async (source) => {
    await real.sql(source, "insert into notes values ('later')");
    await succeed(real, `validate backup ${source}`);
    await succeed(real, `restore ${source}`);
    expect(await real.sql(source, 'table notes')).toBe('original\nlater');
  });
});
