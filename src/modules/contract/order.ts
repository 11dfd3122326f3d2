import { DefectError } from '../../core/errors.ts';
import type { Module } from './module.ts';

type Ordered = Pick<Module, 'name' | 'number' | 'requires'>;

function defect(message: string): DefectError {
  return new DefectError(message, { code: 'KEYBUZZ_MODULES_UNORDERED', fix: 'Correct `requires` of these modules.' });
}

function assertKnown(modules: readonly Ordered[]): void {
  const names = modules.map(({ name }) => name);
  const duplicate = names.find((name, index) => names.indexOf(name) !== index);
  if (duplicate !== undefined) throw defect(`There are two modules ${duplicate}.`);
  for (const { name, requires } of modules) {
    const missing = requires.find((required) => !names.includes(required));
    if (missing !== undefined) throw defect(`The module ${name} requires ${missing}, which does not exist.`);
  }
}

/** A cycle among modules that each require another of them: following `requires` from any of them ends in one. */
function findCycle(waiting: readonly Ordered[]): string[] {
  const path: string[] = [];
  let current = waiting[0];
  while (current !== undefined && !path.includes(current.name)) {
    path.push(current.name);
    const { requires } = current;
    current = waiting.find(({ name }) => requires.includes(name));
  }
  return current === undefined ? path : [...path.slice(path.indexOf(current.name)), current.name];
}

/**
 * Sorts modules so that each comes after all that it requires, and otherwise by number. Throws DefectError for a cycle or an
 * unknown module.
 */
export function sortByRequirements<T extends Ordered>(modules: readonly T[]): T[] {
  assertKnown(modules);
  const ordered: T[] = [];
  let waiting = [...modules].sort((a, b) => a.number - b.number || (a.name < b.name ? -1 : 1));
  while (waiting.length > 0) {
    const next = waiting.find(({ requires }) =>
      requires.every((name) => ordered.some((module) => module.name === name)),
    );
    if (next === undefined) throw defect(`Modules require each other in a circle: ${findCycle(waiting).join(' -> ')}.`);
    ordered.push(next);
    waiting = waiting.filter((module) => module !== next);
  }
  return ordered;
}

/** Names of all modules that require this one, directly or indirectly, in the order of `modules`. */
export function listDependents(modules: readonly Pick<Module, 'name' | 'requires'>[], name: string): string[] {
  const found = new Set([name]);
  for (;;) {
    const more = modules.filter(
      (module) => !found.has(module.name) && module.requires.some((required) => found.has(required)),
    );
    if (more.length === 0) break;
    for (const module of more) found.add(module.name);
  }
  return modules.map((module) => module.name).filter((dependent) => dependent !== name && found.has(dependent));
}
