import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { chooseHosts } from '../../fleet/host/inventory.ts';
import { run } from '../../fleet/host/process.ts';
import { fleetSettings } from '../../fleet/host/settings.ts';
import { CANARIES as POSTGRESQL_CANARIES } from '../../fleet/postgresql/cluster.ts';
import { CANARIES } from '../../fleet/redis/moves.ts';
import { ansibleSettings, inventoryLine, sshOptions } from '../fanout/peers.ts';
import { GROUPS, HOSTS } from './hosts.ts';

const PLAYBOOK = join(import.meta.dirname, 'playbook.yml');
const TIMEOUT_MS = 1_200_000;

/** Runs the playbook, with its files in `directory`. Throws if it fails. */
export async function runPlaybook(directory: string, mariadbPassword: string): Promise<void> {
  const settings = fleetSettings();
  const inventory = join(directory, 'inventory');
  const groups = Object.entries(GROUPS).map(
    ([name, { hosts }]) => `[${name}]\n${chooseHosts({ hosts }).map(inventoryLine).join('')}`,
  );
  await writeFile(inventory, groups.join('\n'));
  const ansible = await ansibleSettings(settings, directory);
  // A master that we opened would not come back after a reboot.
  const sharing = ['ControlMaster=auto', 'ControlPersist=30m', `ControlPath=${join(directory, '%h')}`];
  const environment = [...ansible(undefined), `ANSIBLE_SSH_ARGS=${sshOptions(settings, sharing).join(' ')}`];
  const passwords = JSON.stringify({ ...CANARIES, ...POSTGRESQL_CANARIES, MARIADB_PASSWORD: mariadbPassword });
  const playbook = ['ansible-playbook', '-i', inventory, '-f', `${HOSTS.length}`, '-e', passwords, PLAYBOOK];
  const { stdout, stderr, exitCode } = await run([...environment, ...playbook], { timeoutMs: TIMEOUT_MS });
  if (exitCode !== 0) throw new Error(`ansible-playbook: exit ${exitCode}: ${(stdout + stderr).slice(-5000)}`);
}
