import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stringify } from 'yaml';
import { loadInventory } from '../../src/inventory/index.ts';
import { formatInventory, type Inventory } from '../../src/inventory/servers.ts';
import { generateSshKey } from '../ssh-key.ts';

/** The real inventory, so that the demo's hosts have familiar names and roles. */
const INVENTORY = fileURLToPath(new URL('../../inventory/servers.tsv', import.meta.url));

/** One host of the demo. */
export interface SiteHost {
  name: string;
  address: string;
}

/** The platform's inventory with loopback instead of private addresses: 10.0.0.123 becomes 127.77.0.123. */
export function loopbackInventory(): Inventory {
  const inventory = loadInventory(INVENTORY);
  const hosts = inventory.hosts.map((host) => ({ ...host, privateIp: host.privateIp.replace(/^10\.0\./, '127.77.') }));
  return { ...inventory, hosts };
}

/** All operators may approve, but Olga can't approve her own runs. `logins`: users who are Olga in a terminal. */
const policyFor = (logins: readonly string[]) => ({
  roles: { operators: { summary: 'Run the platform' } },
  people: {
    olga: { name: 'Olga Operator', slack: ['U0OPERATOR'], logins, roles: ['operators'] },
    anne: { name: 'Anne Approver', slack: ['U0APPROVER'], roles: ['operators'] },
    aldo: { name: 'Aldo Approver', slack: ['U0APPROVER2'], roles: ['operators'] },
    victor: { name: 'Victor Viewer', slack: ['U0VIEWER'] },
  },
  rules: [
    { who: ['operators'], verbs: ['*'] },
    { who: ['everyone'], verbs: ['status', 'services', 'inventory', 'plan', 'runs', 'logs'] },
  ],
  approvals: {
    disruptive: { approvals: 1, by: ['operators'] },
    destructive: { approvals: 2, by: ['operators'] },
    overrides: [{ risk: 'disruptive', namespaces: ['dev'], approvals: 0 }],
  },
});

/** The files of one demo, in a temporary directory that `remove` deletes. */
export interface Site {
  hosts: readonly SiteHost[];
  /** As in authorized_keys. */
  publicKey: string;
  inventoryFile: string;
  policyFile: string;
  knownHostsFile: string;
  keyFile: string;
  credentialsDirectory: string;
  /** For the credentials of a running fleet. */
  importDirectory: string;
  /** Runs `keybuzz` in a terminal, once it is written. */
  commandFile: string;
  /** Where a process logs to, by its name. */
  logFile: (name: string) => string;
  pinHosts: (knownHosts: string) => void;
  remove: () => void;
}

/** Writes all files that the bot and worker need, except the known hosts. */
export function createSite(logins: readonly string[] = [], notBackedUp: readonly string[] = []): Site {
  const inventory = loopbackInventory();
  const directory = mkdtempSync(join(tmpdir(), 'keybuzz-demo-'));
  const locate = (name: string) => join(directory, name);
  const key = generateSshKey();
  writeFileSync(locate('servers.tsv'), formatInventory(inventory));
  writeFileSync(
    locate('platform.yaml'),
    stringify({ backup: { offSite: 'rest:https://backups.example.com/demo', exclude: notBackedUp } }),
  );
  writeFileSync(locate('policy.yaml'), stringify(policyFor(logins)));
  writeFileSync(locate('id_ed25519'), key.private, { mode: 0o600 });
  mkdirSync(locate('credentials'), { mode: 0o700 });
  return {
    hosts: inventory.hosts.map(({ name, privateIp: address }) => ({ name, address })),
    publicKey: key.public,
    inventoryFile: locate('servers.tsv'),
    policyFile: locate('policy.yaml'),
    knownHostsFile: locate('known_hosts'),
    keyFile: locate('id_ed25519'),
    credentialsDirectory: locate('credentials'),
    importDirectory: locate('fleet-credentials'),
    commandFile: locate('keybuzz'),
    logFile: (name) => locate(`${name}.log`),
    pinHosts: (knownHosts) => writeFileSync(locate('known_hosts'), knownHosts),
    remove: () => rmSync(directory, { recursive: true, force: true }),
  };
}
