import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Fleet } from '../host/fleet.ts';
import { must, run, until } from '../host/process.ts';
import { fleetSettings } from '../host/settings.ts';
import { on } from '../volumes/volume.ts';

/** Every service keeps its data below it, deployed or adopted. */
export const MOUNT_POINT = '/opt/keybuzz';

/** Not in /dev: a boot empties that, and in a container systemd ignores such lines of /etc/fstab. */
export const DEVICE = '/srv/volume';

/** A host's block device with ext4, which outlasts its boots. Unlike its root disk, it can fill up or turn read-only. */
export interface Volume {
  /** Formats it, and mounts it now and at every boot. */
  install(): Promise<void>;
  /** Repairs its file system, once the host is off. */
  check(): Promise<void>;
  close(): Promise<void>;
}

export async function openVolume(fleet: Fleet, host: string): Promise<Volume> {
  const file = join(fleetSettings().dir, `${host}.ext4`);
  await must(['truncate', '--size', '20G', file]);
  const device = (await must(['losetup', '--find', '--show', file])).trim();
  // The device and its file disappear with their last user, even if the test is killed.
  const handle = await open(device);
  await must(['losetup', '--detach', device]);
  await rm(file);

  /** The kernel releases the device some time after its host has ended. */
  const whenFree = (argv: string[], exitCodeMax: number) =>
    until(argv.join(' '), 60_000, async () => (await run(argv)).exitCode <= exitCodeMax || undefined, 200);

  return {
    async install() {
      await whenFree(['mkfs.ext4', '-qF', '-m0', '-Elazy_journal_init', device], 0);
      await on(
        fleet,
        host,
        `mknod ${DEVICE} b ${await must(['stat', '--printf', '%Hr %Lr', device])}
        echo '${DEVICE} ${MOUNT_POINT} ext4 nofail,nobarrier,noinit_itable,errors=remount-ro' >>/etc/fstab
        systemctl daemon-reload; systemctl start ${MOUNT_POINT}`,
      );
    },
    async check() {
      await whenFree(['e2fsck', '-y', device], 1);
    },
    close: () => handle.close(),
  };
}
