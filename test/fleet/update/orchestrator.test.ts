import { expect, it } from '@jest/globals';
import { DEBIAN } from '../host/settings.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import { listTurns } from '../../../src/jobs/run/turns.ts';
import { openOrchestrated, ORCHESTRATOR } from '../backup/orchestrator.ts';
import { until } from '../host/process.ts';
import { write } from '../package/bastion.ts';
import { listOldCode, offerUpdates } from './offers.ts';
import { BOOT_ID, listMade } from './results.ts';

/** As an official build of Node does. The default build only uses Debian's libc, whose update needs a reboot. */
const USE_DEBIAN_LIBRARY = write(
  '/etc/systemd/system/keybuzz-worker.service.d/library.conf',
  '[Service]\nEnvironment=LD_PRELOAD=/usr/lib/x86_64-linux-gnu/libstdc++.so.6',
);

it('updates the host that KeyBuzz runs on, and finishes the run after its own reboot or restart', async () => {
  const { fleet } = await openOrchestrated([], []);
  const ssh = async (script: string) => (await fleet.ssh(ORCHESTRATOR, script)).stdout;

  /** Undefined while the host or KeyBuzz's Redis is down. */
  async function type(text: string): Promise<RunState | undefined> {
    const output = await ssh(`SUDO_USER=olga keybuzz ${text} --json`);
    return (JSON.parse(output || '{}') as { reply?: { state?: RunState } }).reply?.state;
  }

  async function update(): Promise<RunState> {
    const planned = await type(`update ${ORCHESTRATOR}`);
    await type(`approve ${planned?.runId}`);
    const readEnd = async () => {
      const state = await type(`runs ${planned?.runId}`);
      return (state?.ending ?? state?.pause) && state;
    };
    const run = await until('the end of the run', 300_000, readEnd, 2_000);
    expect(listTurns(run).map(({ status, problem }) => problem?.reason ?? status)).toEqual(['done']);
    return run;
  }

  try {
    await ssh(USE_DEBIAN_LIBRARY);
    await offerUpdates(fleet, [ORCHESTRATOR], [DEBIAN.openssl]);
    const boot = await ssh(`touch /run/reboot-required; ${BOOT_ID}`);
    expect(listMade(await update())).toContain(`host ${ORCHESTRATOR} rebooted`);
    expect(await ssh(BOOT_ID)).not.toBe(boot);

    await offerUpdates(fleet, [ORCHESTRATOR], ['redis-server', 'libstdc++6']);
    const run = await update();
    expect(listMade(run)).toContain('service keybuzz-worker.service restart');
    expect(await listOldCode(fleet, ORCHESTRATOR)).toEqual([]);
    expect((await type(`update ${ORCHESTRATOR}`))?.ending?.reason).toBe('Nothing to change.');
  } finally {
    await fleet.close();
  }
});
