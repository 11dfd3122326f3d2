import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { runShell } from '../shell.ts';

const MODULES = join(import.meta.dirname, '../../../src/modules');

/** How scripts install a package whose unit must not start by itself: the module starts it when the cluster is ready. */
const HELD_UNITS = [
  /\bensure_package ([\w.-]+) "\$\w+_UNIT"/g,
  /\bpackage_version ([\w.-]+)\) \]\]; then hold_unit "\$\w+_UNIT"/g,
];

/** The packages that the modules' scripts install like this. */
function heldPackages(): string[] {
  const scripts = readdirSync(MODULES, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.sh'));
  const text = scripts.map((path) => readFileSync(join(MODULES, path), 'utf8')).join('\n');
  return HELD_UNITS.flatMap((pattern) => [...text.matchAll(pattern)].map(([, name = '']) => name)).sort();
}

it('excludes every package whose unit a module starts from unattended updates', async () => {
  const packages = heldPackages();
  expect(packages).toEqual(expect.arrayContaining(['etcd-server', 'mariadb-server', 'patroni', 'rabbitmq-server']));
  const { output } = await runShell('unattended_upgrades_config', { needs: ['lib.sh', 'base/host.sh'], mode: 'read' });
  const patterns = [...output.matchAll(/^ {2}"(\^[^"]+)";$/gm)].map(([, text = '']) => new RegExp(text));
  expect(packages.filter((name) => !patterns.some((pattern) => pattern.test(name)))).toEqual([]);
});
