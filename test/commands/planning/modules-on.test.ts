import { expect, it } from '@jest/globals';
import { modulesOn } from '../../../src/commands/planning/locks.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { inventory } from '../fakes.ts';

it("lists a module's hosts once for a whole plan", () => {
  let calls = 0;
  const hosts = () => {
    calls += 1;
    return inventory.hosts;
  };
  const modules = MODULES.filter(({ name }) => name === 'redis').map((module) => ({ ...module, hosts }));
  const sources = { inventory, modules };
  for (const host of inventory.hosts) expect(modulesOn(host, sources)).toEqual(modules);
  expect(calls).toBe(1);
});
