import { createApps } from './apps/index.ts';
import { createBackup } from './backup/index.ts';
import { createBase } from './base/index.ts';
import type { Module } from './contract/module.ts';
import { createInventory } from './inventory/index.ts';
import { lb } from './lb/index.ts';
import * as services from './services.ts';
import { hostServices } from './services/index.ts';

const byNumber = (a: Module, b: Module) => a.number - b.number;

/** Every module, sorted by number: these services, the platform below them, and the applications on top. */
export function createModules(services: readonly Module[]): Module[] {
  const backup = createBackup(services);
  const platform = [
    createInventory(services),
    // Also the applications' lock: changing a host of K3s moves their pods.
    createBase([...services, backup, { locks: ['apps'] }]),
    ...services,
    // createBase does not get this one: it has no hosts of its own.
    lb,
  ];
  return [...platform, createApps(platform.map(({ name }) => name)), backup, hostServices].sort(byNumber);
}

export const MODULES: readonly Module[] = createModules(Object.values(services).sort(byNumber));

/** The module of this name as it is defined, whether or not it was adopted. Aliases are not resolved. */
export function findModule(name: string): Module | undefined {
  return MODULES.find((module) => module.name === name);
}

export { assembleScript, type AssembledScript } from './shared/assemble-script.ts';
