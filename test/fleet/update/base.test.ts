import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { DEBIAN } from '../host/settings.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { OWN_ADDRESS } from '../base/deployment.ts';
import { startDns } from '../host/dns.ts';
import { command, runStatus } from '../operator.ts';
import { shell } from '../shell.ts';
import { writeInventory } from '../whole-platform.ts';
import { listOldCode, offerUpdates } from './offers.ts';
import { BOOT_ID, listMade, roll } from './results.ts';

const [HOST, VAULT] = ['crm-01', 'vault-01'];
const HOSTS = [HOST, VAULT, 'install-01'];
const PLATFORM = `hosts: { resolvers: [${OWN_ADDRESS}], manualRestart: [${VAULT}] }`;

describe('an update of hosts on which base is deployed', () => {
  let real: LiveDeployment;
  let directory: string;
  let dns: Awaited<ReturnType<typeof startDns>>;
  let healthy: string[];

  const readStatus = async () => (await runStatus(real, 'base')).map(({ check, answer }) => `${check}: ${answer}`);

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'keybuzz-update-'));
    real = await openLiveDeployment({
      hosts: HOSTS,
      hasBase: true,
      inventoryFile: await writeInventory(directory, HOSTS, PLATFORM),
    });
    dns = await startDns(OWN_ADDRESS);
    expect(describeOutcome(await command(real, 'deploy base'))).toMatch(/^ok/);
    healthy = await readStatus();
  });

  afterAll(async () => {
    await dns.close();
    await real.close();
    await rm(directory, { recursive: true });
  });

  it('installs what base keeps from unattended-upgrades, and restarts the services of base', async () => {
    await offerUpdates(real.fleet, [HOST], ['docker.io', 'containerd', DEBIAN.openssl, 'fail2ban', 'ufw']);
    await shell(real.fleet, HOST, 'apt-get -qq update');
    expect(await readStatus()).toContain('updates: warn');

    const made = listMade(await roll(real, 'update all'));
    for (const unit of ['docker', 'fail2ban', 'ssh', 'systemd-resolved']) {
      expect(made).toContain(`service ${unit}.service restart`);
    }
    expect(await readStatus()).toEqual(healthy);
    expect(describeOutcome(await command(real, 'deploy base'))).toBe('ok: Nothing to change.');
  });

  it('reboots for the C library, but a host that needs a person only when it is named', async () => {
    await offerUpdates(real.fleet, [HOST, VAULT], ['libc6']);
    const readVault = () => shell(real.fleet, VAULT, `${BOOT_ID}; systemctl show -p MainPID docker ssh`);
    const before = await readVault();
    expect(listMade(await roll(real, 'update all'))).toContain(`host ${HOST} rebooted`);
    expect(await shell(real.fleet, VAULT, 'dpkg-query -W libc6')).toMatch(/\+t1$/);
    expect(await readVault()).toBe(before);
    expect(real.slack.wire()).toContain(`type update ${VAULT}`);

    expect(listMade(await roll(real, `update ${VAULT}`))).toEqual([`host ${VAULT} rebooted`]);
    for (const host of [HOST, VAULT]) expect(await listOldCode(real.fleet, host)).toEqual([]);
    expect(await readStatus()).toEqual(healthy);
  });
});
