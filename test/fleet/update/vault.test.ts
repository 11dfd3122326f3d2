import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { VAULT } from '../../helpers/conda.ts';
import { describeWithConda } from '../../helpers/tools.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { sharePrograms } from '../host/shared-programs.ts';
import { shell } from '../shell.ts';
import { writeInventory } from '../whole-platform.ts';
import { listMade, roll } from './results.ts';

const [SERVER, CLIENT] = ['vault-01', 'crm-01'];
const HOSTS = [SERVER, CLIENT, 'install-01'];
const PROGRAM = '/srv/repo/vault/vault';
const CLI = `VAULT_ADDR=http://127.0.0.1:8200 ${PROGRAM}`;

/** A script that starts Vault with this subcommand and configuration, now and after each boot. */
const startVault = (subcommand: string, configuration: string) => `set -e
cat >/etc/vault.hcl <<'END'
${configuration}
END
printf '[Service]\\nExecStart=${PROGRAM} ${subcommand} -config=/etc/vault.hcl\\n[Install]\\nWantedBy=multi-user.target\\n' \\
  >/etc/systemd/system/secrets.service
systemctl enable --now --quiet secrets`;

const LISTENER = 'listener "tcp" {\n address = "127.0.0.1:8200"\n tls_disable = true\n}';
const AS_SERVER = `disable_mlock = true\nstorage "file" { path = "/var/lib/vault" }\n${LISTENER}`;
const AS_AGENT = `vault { address = "http://10.0.0.150:8200" }\ncache {}\n${LISTENER}`;

describeWithConda(VAULT)('an update of hosts with the real Vault, which platform.yaml does not mention', () => {
  let real: LiveDeployment;
  let directory: string;

  /** `true` or `false`, once Vault responds. */
  const readSealed = () =>
    until('Vault responds', 60_000, async () => {
      const status = await shell(real.fleet, SERVER, `${CLI} status -format=json 2>&1 || true`);
      return /"sealed": (\w+)/.exec(status)?.[1];
    });

  beforeAll(async () => {
    await sharePrograms(VAULT);
    directory = await mkdtemp(join(tmpdir(), 'keybuzz-update-'));
    real = await openLiveDeployment({ hosts: HOSTS, inventoryFile: await writeInventory(directory, HOSTS, '') });
    await shell(real.fleet, SERVER, startVault('server', AS_SERVER));
    await shell(real.fleet, CLIENT, startVault('agent', AS_AGENT));
    await readSealed();
    const readKey = `${CLI} operator init -key-shares=1 -key-threshold=1 | sed -n 's/^Unseal Key 1: //p'`;
    await shell(real.fleet, SERVER, `${CLI} operator unseal "$(${readKey})"`);
  });

  afterAll(async () => {
    await real.close();
    await rm(directory, { recursive: true });
  });

  it('reboots a host with a Vault agent, but a host with a Vault server only if the command names that host', async () => {
    for (const host of [SERVER, CLIENT]) await shell(real.fleet, host, 'touch /run/reboot-required');
    await shell(real.fleet, CLIENT, "pgrep -f '^[^ ]*vault agent'");

    expect(listMade(await roll(real, 'update all'))).toEqual([`host ${CLIENT} rebooted`]);
    expect(await readSealed()).toBe('false');
    expect(real.slack.wire()).toContain(`type update ${SERVER} when you are ready to unseal Vault`);

    expect(listMade(await roll(real, `update ${SERVER}`))).toEqual([`host ${SERVER} rebooted`]);
    expect(await readSealed()).toBe('true');
  });
});
