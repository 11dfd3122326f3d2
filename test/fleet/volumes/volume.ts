import { expect } from '@jest/globals';
import type { Module } from '../../../src/modules/contract/module.ts';
import { assessHealth } from '../../../src/presenters/run/health.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import type { LiveDeployment } from '../deployment.ts';
import type { Fleet } from '../host/fleet.ts';
import { until } from '../host/process.ts';
import { command } from '../operator.ts';
import { shell } from '../shell.ts';

const TIMEOUT_MS = 300_000;

/** Like {@link shell}, but it stops at the first command that fails. */
export function on(fleet: Fleet, host: string, script: string): Promise<string> {
  return shell(fleet, host, `set -e\n${script}`);
}

/**
 * Shell that leaves a directory as an empty mount point, whose volume is in /etc/fstab but can't be mounted. The default
 * is an image: in a container, systemd ignores the lines of devices.
 */
export const detach = (directory: string, source = '/srv/missing.img'): string => `
  mv ${directory} /srv/volume; mkdir ${directory}
  chown --reference /srv/volume ${directory}; chmod --reference /srv/volume ${directory}
  echo '${source} ${directory} ext4 defaults,nofail 0 0' >>/etc/fstab`;

/** Shell that mounts the data again after {@link detach}. */
export const attach = (directory: string): string => `
  sed -i '\\| ${directory} |c /srv/volume ${directory} none bind 0 0' /etc/fstab
  systemctl daemon-reload; systemctl start ${directory}; systemctl reset-failed`;

/** Reboots a host whose volume is missing, which systemd reports as a failed unit. */
export async function rebootWithoutVolume(fleet: Fleet, host: string): Promise<void> {
  await expect(fleet.reboot(host)).rejects.toThrow(/degraded: .*\.mount/s);
}

/** Waits until `status` has this headline; an empty one for a healthy module. */
export async function untilCause(real: LiveDeployment, module: Module, cause: string): Promise<void> {
  let last = '';
  const isThere = async () => {
    last = assessHealth(module, { results: await real.ask(module), unreachable: [] }).cause;
    return last === cause || undefined;
  };
  await until(module.name, TIMEOUT_MS, isThere, 500).catch(() => undefined);
  expect(last).toBe(cause);
}

/** Why a command did not start. Its run is abandoned. */
export async function readRefusal(real: LiveDeployment, text: string): Promise<string> {
  const run = await command(real, text);
  expect((await real.events(run)).filter(({ type }) => type === 'host.started')).toEqual([]);
  if (run.status === 'paused') await real.decide('operator', run, 'abandon');
  return describeOutcome(run);
}

/**
 * Gives an adopted service a volume. While it is missing, `status` must name it and `restart` must refuse. While it is
 * mounted, `status` must warn until `unit` requires it. A volume that the service doesn't use must not alert.
 */
export async function expectVolumeWatched(
  real: LiveDeployment,
  module: Module,
  { host, service, unit, directory }: Record<'host' | 'service' | 'unit' | 'directory', string>,
): Promise<void> {
  const aboutVolumes = async () =>
    (await real.ask(module)).flatMap(({ answer, text }) => (/its volume|not mounted/.test(text) ? [answer, text] : []));
  await on(real.fleet, host, "echo '/dev/sdc /srv/unused ext4 nofail' >>/etc/fstab");
  expect(await aboutVolumes()).toEqual([]);
  await on(real.fleet, host, "sed -i '$d' /etc/fstab");

  const reason = `${directory} is not mounted on ${host}`;
  await on(real.fleet, host, `echo '${directory} ${directory} none bind,nofail' >>/etc/fstab; systemctl daemon-reload`);
  await untilCause(real, module, reason);
  expect(await readRefusal(real, `restart ${host} ${service}`)).toContain(reason);

  await on(real.fleet, host, `mount --rbind ${directory} ${directory}`);
  const warning = `${unit} on ${host} would start without its volume: add RequiresMountsFor=${directory}`;
  expect(await aboutVolumes()).toEqual(['warn', expect.stringContaining(warning)]);
  const dropIn = `systemctl edit --stdin --drop-in volume ${unit} <<<$'[Unit]\\nRequiresMountsFor=${directory}'`;
  await on(real.fleet, host, dropIn);
  expect(await aboutVolumes()).toEqual([]);
}

/** A rebuild keeps the old data, so it must be refused while `du` and `df` report no room for a second copy. */
export async function expectRoomRequired(real: LiveDeployment, module: string, host: string): Promise<void> {
  const [df, du] = ['/usr/local/bin/df', '/usr/local/bin/du'];
  const fakes = `printf '#!/bin/sh\\necho Filesystem; echo disk 1000 500 500 50%% /' >${df}
    printf '#!/bin/sh\\necho 100000000000000' >${du}; chmod +x ${df} ${du}`;
  await on(real.fleet, host, fakes);
  const refusal = await readRefusal(real, `repair ${module} ${host}`).finally(() =>
    on(real.fleet, host, `rm ${df} ${du}`),
  );
  expect(refusal).toContain('Not enough disk space');
}
