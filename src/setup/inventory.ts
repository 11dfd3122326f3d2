import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isReadable } from '../config/environment.ts';
import { SETTINGS_DIRECTORY } from '../config/installation.ts';
import { ConfigError } from '../core/errors.ts';
import { projectFile } from '../core/project-file.ts';
import { count, listNames } from '../core/text.ts';
import { formatInventory, loadInventory, parseInventory } from '../inventory/index.ts';
import { loadPlatform } from '../inventory/platform.ts';
import { runProgram } from '../process/program.ts';
import type { Setup } from './context.ts';
import { createFile, PUBLIC } from './files.ts';
import { proposeHosts } from './propose-hosts.ts';
import { findPath } from './settings.ts';
import { findServers } from './tokens.ts';

const INSTALLER = '/opt/keybuzz-installer';
const PROPOSAL = join(SETTINGS_DIRECTORY, 'proposed-servers.tsv');

const missing = (message: string, fix = 'Name yours: `sudo keybuzz setup --inventory <file>`.') =>
  new ConfigError(message, { code: 'KEYBUZZ_INVENTORY_MISSING', fix });

/** The servers.tsv to start from; undefined if there is none. Throws ConfigError if there are different ones. */
export async function findInventoryFile({ options }: Setup): Promise<string | undefined> {
  const own = findPath('KEYBUZZ_INVENTORY');
  if (options.inventory !== undefined && !isReadable(options.inventory))
    throw missing(`Can't read ${options.inventory}.`);
  if (existsSync(own)) return own;
  if (options.inventory !== undefined || !existsSync(INSTALLER)) return options.inventory;
  const listed = await runProgram('find', [`${INSTALLER}/`, '-name', 'servers.tsv', '-print0']);
  const files = listed.split('\0').filter(isReadable).sort();
  if (new Set(files.map((file) => readFileSync(file, 'latin1'))).size <= 1) return files[0];
  throw missing(`There are different inventories: ${files.join(', ')}.`);
}

/** The text of a servers.tsv for Hetzner's servers, once the person has approved it. */
async function proposeInventory(setup: Setup): Promise<string> {
  setup.print(`There is no servers.tsv below ${INSTALLER}, so the hosts come from Hetzner.`);
  const servers = await findServers(setup);
  if (servers === undefined) throw missing('KeyBuzz needs an inventory.');
  const hosts = proposeHosts(servers);
  if (hosts.length === 0) throw missing('No host of that Hetzner project is in a private network.');
  for (const { name, privateIp, role, subrole } of hosts) {
    setup.print(`  ${name.padEnd(24)} ${privateIp.padEnd(15)} ${role} ${subrole}`);
  }
  const leftOut = servers.filter((server) => server.private_net.length === 0).map(({ name }) => name);
  if (leftOut.length > 0) setup.print(`Left out, without a private address: ${listNames(leftOut)}`);
  const text = formatInventory({ file: PROPOSAL, hosts });
  try {
    parseInventory(text, PROPOSAL, loadPlatform(findPath('KEYBUZZ_INVENTORY')));
    const question = "Use these roles, and add KeyBuzz's SSH key to the hosts that root trusts?";
    if (!setup.options.isDryRun && (await setup.prompts?.confirm(question)) !== true) {
      throw missing('The proposed roles are not approved.');
    }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    await createFile(setup, PROPOSAL, text, PUBLIC);
    throw missing(error.message, `Review ${PROPOSAL}, then pass it with \`--inventory\`.`);
  }
  setup.found.mayAddKey = true;
  return text;
}

/** Finds the inventory, and copies it with its platform.yaml. Throws ConfigError before it copies a broken one. */
export async function repairInventory(setup: Setup): Promise<void> {
  const target = findPath('KEYBUZZ_INVENTORY');
  const source = await findInventoryFile(setup);
  if (source === target) {
    const { inventory: given = target } = setup.options;
    if (!readFileSync(given).equals(readFileSync(target))) setup.print(`Kept ${target}, which differs from ${given}.`);
    setup.found.inventory = loadInventory(target);
    return;
  }
  const beside = (file: string) => join(dirname(file), 'platform.yaml');
  const platform = [target, source ?? target].map(beside).find(existsSync) ?? projectFile('inventory/platform.yaml');
  const content = source === undefined ? await proposeInventory(setup) : readFileSync(source);
  const inventory = parseInventory(content, source ?? target, loadPlatform(platform));
  if (source !== undefined) setup.print(`Found ${count(inventory.hosts.length, 'host')} in ${source}`);
  await createFile(setup, beside(target), readFileSync(platform), PUBLIC);
  await createFile(setup, target, content, PUBLIC);
  setup.found.inventory = inventory;
}
