import { mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';
import { fakeHost, type FakeHost } from './fake-host.ts';

describeWithPython()('the volumes of a data directory', () => {
  let root: string;

  beforeEach(() => {
    root = realpathSync(mkdtempSync(join(tmpdir(), 'keybuzz-mounts-')));
    symlinkSync('/data', join(root, 'link'));
  });
  afterEach(() => {
    rmSync(root, { recursive: true });
  });

  /** Only the root and /usr are mounted. `ROOT` stands for the test's directory. */
  function run(fstab: string, body: string, host: FakeHost = {}, python = '') {
    writeFileSync(join(root, 'fstab'), fstab.replaceAll('ROOT', root));
    const volumes = `FSTAB, MOUNT_UNITS = "${root}/fstab", "${root}"
os.uname = lambda: os.uname_result(["", "db-01.keybuzz.io", "", "", ""])
def read_mounts(): return {"/": ["ext4", "rw"], "/usr": ["ext4", "rw"]}
${python}`;
    return runShell(body.replaceAll('ROOT', root), {
      needs: ['lib.sh', 'services.sh'],
      python: { ...fakeHost(host), 'volumes.py': volumes },
    });
  }

  it.each([
    ['/dev/sdb1 /data/ ext4 defaults 0 2\n', '/data/redis', '/data'],
    ['/dev/sdb1 //data ext4 defaults 0 2\n', '/data/redis', '/data'],
    ['/dev/sdb1 /my\\040data ext4 defaults 0 2\n', '/my data/redis', '/my data'],
    ['  UUID=1f\t/data\text4\tnoauto,nofail\t0\t2\r\n', '/data/redis', '/data'],
    ['damaged\nLABEL=data /données xfs', '/données', '/données'],
    ['/dev/sdb1 /data ext4 defaults # for Redis\n', '/data/redis', '/data'],
    ['/dev/sdb1 /data ext4 defaults 0 2\n', 'ROOT/link/redis', '/data'],
    ['/dev/sdb1 ROOT/link ext4 defaults 0 2\n', '/data/redis', '/data'],
    ['/dev/sdb1 /data/pg_wal ext4 defaults 0 2\n', '/data', '/data/pg_wal'],
    ['/dev/sdb1 /data ext4 nofail 0 2\n/data/usr /usr none bind\n', '/usr/redis', '/data'],
  ])('refuses %j for data in %s', async (fstab, path, point) => {
    const { exitCode, facts } = await run(fstab, `require_mount '${path}'`);
    expect(facts.reason).toBe(`${point} is not mounted on db-01: data would go to the wrong disk.`);
    expect(exitCode).toBe(69);
  });

  it.each([
    '',
    '/dev/sda1 / ext4 defaults 0 1\n/dev/sdb1 /usr/ ext4 defaults 0 2\n',
    '  #/dev/sdb1 /usr/redis ext4 defaults 0 2\n',
    '/dev/sdb1 /usr/red ext4 defaults 0 2\n/dev/sdc1 /usr/redis2 ext4 defaults 0 2\n',
    '/usr /usr none bind\n',
  ])('accepts %j for data in /usr/redis', async (fstab) => {
    expect(await run(fstab, 'require_volumes /usr/redis')).toMatchObject({ exitCode: 0, output: '' });
  });

  it('refuses a mount unit that is not mounted', async () => {
    writeFileSync(join(root, 'mnt-volume\\x2d1.mount'), '[Mount]\n');
    const { facts } = await run('', 'require_mount /mnt/volume-1/redis');
    expect(facts.reason).toContain('/mnt/volume-1 is not mounted');
  });

  it('makes a unit depend on the volumes that systemd would not find: behind a link, and below the directory', async () => {
    const fstab = '/dev/sdb1 /data ext4 nofail\n/dev/sdc1 /data/pg/my\\040wal ext4 nofail\n';
    const { output } = await run(fstab, 'run_python volumes.list_unit_lines ROOT/link/pg');
    expect(output).toContain('RequiresMountsFor=/data/pg\nRequiresMountsFor="/data/pg/my wal"\n');
  });

  it('makes a unit depend on the volume that a bind mount comes from', async () => {
    const fstab = '/dev/sdb1 /mnt/volume ext4 nofail\n/mnt/volume/redis /data none bind\n';
    expect((await run(fstab, 'run_python volumes.list_unit_lines /data')).output).toContain(
      'RequiresMountsFor=/mnt/volume\n',
    );
  });

  describe('of a service', () => {
    const FSTAB = '/dev/sr0 /cdrom auto noauto\nnas:/ /backup nfs defaults\n/dev/sdb1 /data ext4 nofail\n';
    const adopted: FakeHost = { adopted: { 3306: ['systemd', 'own.service'], 6379: ['docker', 'cache'] } };
    const stopped = { ...adopted, unit: { ActiveState: 'inactive' } };
    const mounting = (Source: string) => ({
      ...adopted,
      containers: { cache: { Mounts: [{ Destination: '/in', Source }] } },
    });
    const REPORT = `def report(identity): report_service_disks(__import__("discovery").recall_service(identity))`;
    const report = (identity: string) => `use_service '${identity}'; run_python volumes.report "$SERVICE_IDENTITY"`;

    it('keep a running adopted unit from being stopped, but only alert if it uses them', async () => {
      const running = { ...adopted, unit: { ActiveState: 'active' } };
      const { facts, exitCode } = await run(FSTAB, `${report('systemd|own.service|')}; service_stop`, running, REPORT);
      expect([facts['disk.unmounted'], exitCode]).toEqual([undefined, 69]);
    });

    it.each<[string, string, FakeHost, string | undefined]>([
      ['a unit of ours', 'systemd|ours.service|', { unit: { RequiresMountsFor: '/run/ours /data/ours' } }, '/data'],
      ['an adopted unit', 'systemd|own.service|', stopped, '/data'],
      ['a container with a bind mount there', 'docker|cache|cache', mounting('/data/cache'), '/data'],
      ['a container with its data elsewhere', 'docker|cache|cache', mounting('/usr/cache'), undefined],
      ['a container that mounts the root', 'docker|cache|cache', mounting('/'), undefined],
      ['a unit without data', 'systemd|haproxy.service|', stopped, undefined],
    ])('decide whether %s is reported and may start', async (_, identity, host, point) => {
      const { facts, exitCode } = await run(FSTAB, `${report(identity)}; tell_service require_startable`, host, REPORT);
      expect([facts['disk.unmounted'], exitCode]).toEqual([point, point === undefined ? 0 : 69]);
    });

    it('all count for an adopted container while Docker is down', async () => {
      const { facts } = await run(FSTAB, `use_service 'docker|cache|cache'; tell_service require_startable`, adopted);
      expect(facts.reason).toContain('/data is not mounted');
    });
  });

  it.each([
    ['', 0],
    ['"mnt-volume\\\\x2d1.mount" -.mount', 1],
  ])('says whether a unit that requires %j would start without its volume', async (required, exitCode) => {
    const programs = `ANSWERS = {"--path": r"mnt-volume\\x2d1", "show": r'${required}'}
def run(program, first, *rest): return ANSWERS.get(first)`;
    const ran = await run('', 'run_python volumes.is_optional /mnt/volume-1 own.service', {}, programs);
    expect(ran).toMatchObject({ exitCode, output: '' });
  });

  it.each([
    ['rw,errors=remount-ro', undefined],
    ['ro,relatime', '/usr'],
    ['rw,emergency_ro', '/usr'],
  ])('knows whether %j is read-only', async (options, path) => {
    const mounts = `def read_mounts(): return {"/": "ext4,${options}".split(",")}`;
    const ran = await run('', 'report_data_disks /usr/redis; require_mount /usr/redis', {}, mounts);
    expect([ran.facts['disk.read-only'], ran.exitCode]).toEqual([path, path === undefined ? 0 : 69]);
    expect(ran.facts['disk.used']).toMatch(/^\d+$/);
  });

  it.each([
    ['room in its last percent', 900, 9000, 9, '100', undefined],
    ['no space', 12, 1000, 960, '4', 'yes'],
    ['no inodes left', 900, 1000, 0, '100', 'yes'],
    ['no limit on inodes', 900, 0, 0, '0', undefined],
  ])('knows whether a disk with %s takes writes', async (...[, kib, inodes, freeInodes, used, exhausted]) => {
    const fields = [1024, 1024, 9000, kib, kib, inodes, freeInodes, freeInodes, 0, 255];
    const disk = `os.statvfs = lambda path: os.statvfs_result([${fields.join()}])`;
    const { facts } = await run('', 'report_data_disks /usr', {}, disk);
    expect([facts['disk.inodes-used'], facts['disk.exhausted']]).toEqual([used, exhausted]);
  });
});
