import { mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { runShell } from '../shell.ts';

describe('the volumes of a data directory', () => {
  let root: string;

  beforeEach(() => {
    root = realpathSync(mkdtempSync(join(tmpdir(), 'keybuzz-mounts-')));
    symlinkSync('/data', join(root, 'link'));
  });
  afterEach(() => {
    rmSync(root, { recursive: true });
  });

  /** Only the root and /usr are mounted. `ROOT` stands for the test's directory. */
  function run(fstab: string, body: string) {
    writeFileSync(join(root, 'fstab'), fstab.replaceAll('ROOT', root));
    const host =
      'FSTAB=ROOT/fstab MOUNT_UNITS=ROOT HOSTNAME=db-01.keybuzz.io; mountpoint() { [[ $2 == / || $2 == /usr ]]; }';
    return runShell(`${host}\n${body}`.replaceAll('ROOT', root), {
      mode: 'check',
      needs: ['lib.sh', 'system.sh', 'preflight.sh', 'services.sh'],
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
    const { output } = await run(fstab, 'mount_dependency ROOT/link/pg');
    expect(output).toContain('RequiresMountsFor=/data/pg\nRequiresMountsFor="/data/pg/my wal"\n');
  });

  it('makes a unit depend on the volume that a bind mount comes from', async () => {
    const fstab = '/dev/sdb1 /mnt/volume ext4 nofail\n/mnt/volume/redis /data none bind\n';
    expect((await run(fstab, 'mount_dependency /data')).output).toContain('RequiresMountsFor=/mnt/volume\n');
  });

  describe('of a service', () => {
    const FSTAB = '/dev/sr0 /cdrom auto noauto\nnas:/ /backup nfs defaults\n/dev/sdb1 /data ext4 nofail\n';
    const host = `
      ADOPTED_SERVICES=ROOT/adopted; printf '3306 systemd own.service\\n6379 docker cache\\n' >ROOT/adopted
      systemctl() { if [[ $* == *RequiresMountsFor*ours.service ]]; then echo /run/ours /data/ours; fi; }
      docker_runs() { false; }; unit_is() { false; }; require_rejoin() { :; }
      control_service() { echo started; }`;
    const container = (source: string) =>
      `RUNTIME=docker SERVICE=cache CONTAINER=cache; container_mounts() { echo /in ${source}; }`;

    it('keep a running adopted unit from being stopped, but only alert if it uses them', async () => {
      const running = 'RUNTIME=systemd SERVICE=own.service; unit_is() { true; }; unit_processes() { :; }';
      const { facts, exitCode } = await run(FSTAB, `${host}; ${running}; report_service_volumes; require_stoppable`);
      expect([facts['disk.unmounted'], exitCode]).toEqual([undefined, 69]);
    });

    it.each([
      ['a unit of ours', 'RUNTIME=systemd SERVICE=ours.service', '/data'],
      ['an adopted unit', 'RUNTIME=systemd SERVICE=own.service', '/data'],
      ['a container with a bind mount there', container('/data/cache'), '/data'],
      ['an adopted container while Docker is down', 'RUNTIME=docker SERVICE=cache CONTAINER=cache', '/data'],
      ['a container with its data elsewhere', container('/usr/cache'), undefined],
      ['a unit without data', 'RUNTIME=systemd SERVICE=haproxy.service', undefined],
    ])('decide whether %s is reported, restarted and recovered', async (_, service, point) => {
      for (const start of ['service_restart', 'STARTED=0; start_if_stopped']) {
        const { facts, output } = await run(FSTAB, `${host}; ${service}; report_service_volumes; ${start}`);
        expect([facts['disk.unmounted'], output.includes('started')]).toEqual([point, point === undefined]);
      }
    });
  });

  it.each([
    ['', 'own.service /mnt/volume-1'],
    ['"mnt-volume\\\\x2d1.mount" -.mount', undefined],
  ])('says whether a unit that requires %j would start without its volume', async (required, optional) => {
    const { facts } = await run(
      '/dev/sdb1 /mnt/volume-1 ext4 nofail\n',
      `systemctl() { [[ $* == *Requires* ]] && printf '%s\\n' '${required}'; }
      systemd-escape() { printf '%s' 'mnt-volume\\x2d1'; }; service_paths() { :; }
      RUNTIME=systemd SERVICE=own.service; report_service_volumes /mnt/volume-1/redis`,
    );
    expect(facts['disk.optional']).toBe(optional);
  });

  it.each([
    ['ext4 rw,errors=remount-ro', undefined],
    ['ext4 ro,relatime', '/usr'],
    ['ext4 rw,emergency_ro', '/usr'],
    ['autofs rw\next4 ro', '/usr'],
  ])('knows whether %j is read-only', async (mounts, path) => {
    const ran = await run(
      '',
      `findmnt() { echo '${mounts}'; }; report_data_disks /usr/redis; require_mount /usr/redis`,
    );
    expect([ran.facts['disk.read-only'], ran.exitCode]).toEqual([path, path === undefined ? 0 : 69]);
    expect(ran.facts['disk.used']).toMatch(/^\d+$/);
  });

  it.each([
    ['room in its last percent', '100% 9 9000 900 100%', '100', undefined],
    ['no space', '4% 900 9000 12 100%', '4', 'yes'],
    ['no inodes left', '100% 0 900 900 50%', '100', 'yes'],
    ['no limit on inodes', '- 0 900 900 50%', '0', undefined],
  ])('knows whether a disk with %s takes writes', async (_, usage, inodes, exhausted) => {
    const { facts } = await run('', `df() { echo '${usage} /'; }; report_data_disks /usr`);
    expect([facts['disk.inodes-used'], facts['disk.exhausted']]).toEqual([inodes, exhausted]);
  });
});
