import { ConfigError } from '../../core/errors.ts';
import { findOrchestrator, select, type Host, type Inventory, type Selector } from '../../inventory/index.ts';
import type { BackupSource } from '../contract/backups.ts';
import type { Module } from '../contract/module.ts';

/** KeyBuzz's own state. The backup host must not be able to read it, so its jobs run on the orchestrator. */
export const OWN_STATE = 'keybuzz';

/** The copy of the backup volume. */
export const OFF_SITE = 'off-site';

/** A source, with the name of the module that defines it. */
export type Source = BackupSource & { module: string };

export type Owner = Pick<Module, 'name' | 'backups'>;

/** Data that may have no backup, by the hosts that have it. An entry is skipped if a module backs up its hosts. */
const UNCOVERED: Readonly<Record<string, Selector>> = {
  'Kubernetes volumes': { subrole: 'worker' },
  Vault: { subrole: 'vault' },
  Qdrant: { subrole: 'qdrant' },
  mail: { role: 'mail' },
  'the files of other hosts': {},
};

/** The off-site copy comes last, so that it has the others' backups. */
function listAll(modules: readonly Owner[], inventory: Inventory): Source[] {
  const own = (name: string, host: Host | undefined, schedule: Source['schedule']): Source[] =>
    host === undefined
      ? []
      : [{ name, kind: name, module: 'backup', hosts: [host], schedule, access: [], fetch: [], replace: [] }];
  const [backupHost] = select(inventory, { role: 'backup' });
  return [
    ...modules.flatMap(({ name, backups }) => backups?.(inventory).map((one) => ({ ...one, module: name })) ?? []),
    ...own(OWN_STATE, findOrchestrator(inventory), 'hourly'),
    ...(inventory.platform.backup.offSite === undefined ? [] : own(OFF_SITE, backupHost, 'afterHourly')),
  ];
}

/** The orchestrator, if KeyBuzz's own state is among these sources. */
export function listOrchestrators(sources: readonly Source[]): readonly Host[] {
  return sources.find(({ name }) => name === OWN_STATE)?.hosts ?? [];
}

/** The sources that are backed up: all but those in `backup.exclude`. */
export function listSources(modules: readonly Owner[], inventory: Inventory): Source[] {
  return listAll(modules, inventory).filter(({ name }) => !inventory.platform.backup.exclude.includes(name));
}

/** Throws ConfigError when `backup.exclude` names something that is no source. */
export function assertExclusionsKnown(modules: readonly Owner[], inventory: Inventory): void {
  const names = listAll(modules, inventory).map(({ name }) => name);
  const unknown = inventory.platform.backup.exclude.find((name) => !names.includes(name));
  if (unknown === undefined) return;
  throw new ConfigError(`backup.exclude in platform.yaml names ${unknown}, which is not a source of backups.`, {
    code: 'KEYBUZZ_PLATFORM_INVALID',
    fix: `Choose from ${names.join(', ')}.`,
  });
}

/** What this platform has no backup of, as people call it. */
export function listUncovered(modules: readonly Owner[], inventory: Inventory): string[] {
  const covered = modules.flatMap(({ backups }) => backups?.(inventory) ?? []).flatMap(({ hosts }) => hosts);
  const present = Object.entries(UNCOVERED).filter(([, hosts]) =>
    select(inventory, hosts).some((host) => !covered.includes(host)),
  );
  return [...inventory.platform.backup.exclude, ...present.map(([name]) => name)];
}
