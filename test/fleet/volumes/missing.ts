import { afterAll, beforeAll, expect, it } from '@jest/globals';
import type { Module } from '../../../src/modules/contract/module.ts';
import { describeLong } from '../../long/options.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment, type LiveOptions } from '../deployment.ts';
import { command, restartService } from '../operator.ts';
import { attach, detach, on, readRefusal, rebootWithoutVolume, untilCause } from './volume.ts';

interface Setting {
  options: LiveOptions;
  /** A command to run before the tests. */
  setUp?: string;
  /** The units that lose their volume. Each must be on another host. */
  nodes: { module: Module; unit: string; host: string; directory: string }[];
}

/** A test for each unit of a deployed module, whose host boots without the unit's volume. */
export function describeMissingVolumes({ options, setUp, nodes }: Setting): void {
  describeLong('a host that boots without its volume', () => {
    let real: LiveDeployment;

    beforeAll(async () => {
      real = await openLiveDeployment(options);
      if (setUp !== undefined) expect(describeOutcome(await command(real, setUp))).toMatch(/^ok/);
    });

    afterAll(() => real.close());

    it.each(nodes)(
      'does not start $unit, says why, and rejoins with the volume',
      async ({ module, unit, host, directory }) => {
        const reason = `${directory} is not mounted on ${host}`;
        await on(real.fleet, host, `systemctl stop ${unit}; ${detach(directory)}`);
        await rebootWithoutVolume(real.fleet, host);
        expect(await on(real.fleet, host, `journalctl --boot --unit ${unit}`)).toContain('Dependency failed');
        await untilCause(real, module, reason);
        expect(await readRefusal(real, `restart ${host} ${unit}`)).toContain(reason);
        expect(await readRefusal(real, `deploy ${module.name}`)).toContain(reason);
        expect(await on(real.fleet, host, `ls -A ${directory}`)).toBe('');
        await on(real.fleet, host, attach(directory));
        await restartService(real, host, unit);
        await untilCause(real, module, '');
      },
    );
  });
}
