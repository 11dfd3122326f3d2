import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { listDependents, sortByRequirements } from '../../../src/modules/contract/order.ts';
import { MODULES } from '../../../src/modules/index.ts';

interface Numbered {
  name: string;
  number: number;
  requires: string[];
}

/** Modules without cycles, in random order and with random numbers. */
const anyModules: fc.Arbitrary<Numbered[]> = fc
  .array(fc.record({ number: fc.nat(20), picks: fc.array(fc.nat(20), { maxLength: 4 }) }), { maxLength: 12 })
  .map((parts) =>
    parts.map(({ number, picks }, index) => ({
      name: `m${index}`,
      number,
      requires: index === 0 ? [] : [...new Set(picks.map((pick) => `m${pick % index}`))],
    })),
  )
  .chain((modules) => fc.shuffledSubarray(modules, { minLength: modules.length }));

describe('the order of modules', () => {
  it('has each module once, after all that it requires, whatever the order of the input', () => {
    fc.assert(
      fc.property(anyModules, (modules) => {
        const names = sortByRequirements(modules).map(({ name }) => name);
        expect([...names].sort()).toEqual(modules.map(({ name }) => name).sort());
        for (const { name, requires } of modules) {
          for (const required of requires) expect(names.indexOf(required)).toBeLessThan(names.indexOf(name));
        }
        expect(sortByRequirements([...modules].reverse()).map(({ name }) => name)).toEqual(names);
      }),
    );
  });

  it('puts a higher number first only if a requirement forces it to', () => {
    fc.assert(
      fc.property(anyModules, (modules) => {
        const ordered = sortByRequirements(modules);
        ordered.forEach((module, index) => {
          const next = ordered[index + 1];
          if (next === undefined || next.requires.includes(module.name)) return;
          expect(module.number).toBeLessThanOrEqual(next.number);
        });
      }),
    );
  });

  it('finds all modules that require one, directly or indirectly', () => {
    fc.assert(
      fc.property(anyModules, fc.nat(20), (modules, pick) => {
        const chosen = modules[pick % Math.max(1, modules.length)];
        if (chosen === undefined) return;
        const needs = (name: string): boolean =>
          modules
            .find((one) => one.name === name)
            ?.requires.some((required) => required === chosen.name || needs(required)) ?? false;
        const expected = modules.map(({ name }) => name).filter(needs);
        expect(listDependents(modules, chosen.name)).toEqual(expected);
      }),
    );
  });

  it.each([
    [
      'a cycle',
      [
        { name: 'a', number: 1, requires: ['b'] },
        { name: 'b', number: 2, requires: ['a'] },
      ],
      'a -> b -> a',
    ],
    ['itself', [{ name: 'a', number: 1, requires: ['a'] }], 'a -> a'],
    [
      'a cycle that another module requires',
      [
        { name: 'outside', number: 1, requires: ['b'] },
        { name: 'b', number: 2, requires: ['c'] },
        { name: 'c', number: 3, requires: ['b'] },
      ],
      'b -> c -> b',
    ],
    ['an unknown module', [{ name: 'a', number: 1, requires: ['ghost'] }], 'a requires ghost'],
    [
      'two modules with the same name',
      [
        { name: 'a', number: 1, requires: [] },
        { name: 'a', number: 2, requires: [] },
      ],
      'two modules a',
    ],
  ])('refuses %s, and names it', (_, modules, message) => {
    expect(() => sortByRequirements(modules)).toThrow(message);
  });

  it('exists for the real modules, and starts with inventory and base', () => {
    const names = sortByRequirements(MODULES).map(({ name }) => name);
    expect(names.slice(0, 2)).toEqual(['inventory', 'base']);
    expect(listDependents(MODULES, 'base')).toEqual(expect.arrayContaining(['postgresql', 'redis']));
  });
});
