import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { loadInventory } from '../../src/inventory/index.ts';
import { CheckResult, type HostReport } from '../../src/modules/contract/checks.ts';
import { HETZNER } from '../../src/modules/contract/cloud.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import type { ScriptStep, Step } from '../../src/modules/contract/plan.ts';
import { listSecrets } from '../../src/modules/contract/secrets.ts';
import { assembleScript, findModule, MODULES } from '../../src/modules/index.ts';
import { redis } from '../../src/modules/redis/index.ts';
import { STEP_KINDS } from '../../src/modules/step-kinds.ts';
import { keepOwnResults } from './answers.ts';
import { healthy } from './redis/cluster.ts';

const ROOT = join(import.meta.dirname, '../..');
const inventory = loadInventory(join(ROOT, 'inventory/servers.tsv'));

/** Checks that need no answers from hosts. */
const ANSWERED_BY_FILE = ['inventory/roles', 'services/urls'];

/** Scripts that change nothing, by name. */
const READS = /\/(?:status|test)-/;

/** A write probe's last step only reads. */
const isVerdict = (step: ScriptStep): boolean => step.work[0]?.inputs.ACTION === 'verdict';

/** Without a target, `repair` has the steps of all repairs. */
const chooseTarget = (module: Module, command: string) =>
  command === 'repair' ? '' : module.hosts(inventory)[0]?.name;

const allSteps = (module: Module): Step[] =>
  Object.entries(module.operations).flatMap(([command, operation]) =>
    operation(inventory, chooseTarget(module, command)),
  );

describe('the registry', () => {
  it('has every folder of src/modules, and only those', () => {
    const folders = readdirSync(join(ROOT, 'src/modules'), { withFileTypes: true }).filter((one) => one.isDirectory());
    const names = folders.map(({ name }) => name).filter((name) => name !== 'contract' && name !== 'shared');
    expect(MODULES.map((module) => module.name).sort()).toEqual(names.sort());
  });

  it('finds a module by its name, and none by another', () => {
    for (const module of MODULES) expect(findModule(module.name)).toBe(module);
    expect(findModule('constructor')).toBeUndefined();
  });
});

describe('the property test of the checks', () => {
  it('generates every fact of a healthy Redis', () => {
    const reported = healthy().flatMap(({ facts }) => Object.keys(facts));
    expect(listFactKeys(redis)).toEqual(expect.arrayContaining(reported));
  });
});

describe.each(MODULES.map((module) => [module.name, module] as const))('module %s', (_, module) => {
  it('plans valid steps with unique ids, and always the same ones', () => {
    for (const [command, operation] of Object.entries(module.operations)) {
      const plan = () => operation(inventory, chooseTarget(module, command));
      const steps = plan();
      expect(steps).not.toEqual([]);
      expect(steps.map((step) => STEP_KINDS[step.kind].schema.parse(step))).toEqual(steps);
      expect(new Set(steps.map((step) => step.id)).size).toBe(steps.length);
      expect(plan()).toEqual(steps);
    }
  });

  it('gives scripts only hosts and credentials that it declares', () => {
    // The hosts of its sources are not those of `backup`, or its runs would suppress their alerts.
    const sources = module.name === 'backup' ? MODULES.flatMap(({ backups }) => backups?.(inventory) ?? []) : [];
    const hosts = [...module.hosts(inventory), ...sources.flatMap((source) => source.hosts)].map((host) => host.name);
    const scripts = [...allSteps(module).filter((step) => step.kind === 'script'), ...module.probes(inventory)];
    for (const script of scripts) {
      const named = 'work' in script ? script.work.map((work) => work.host) : [script.host];
      expect(hosts).toEqual(expect.arrayContaining(named));
      const owner = MODULES.find(({ name }) => 'of' in script && name === script.of) ?? module;
      const credentials = owner.credentials.map((credential) => credential.name);
      const secrets = listSecrets(assembleScript(script.script).text);
      expect(credentials).toEqual(expect.arrayContaining(secrets.map(({ name }) => name)));
    }
  });

  it('runs change scripts as changes and reads as reads', () => {
    for (const step of allSteps(module)) {
      if (step.kind !== 'script') continue;
      expect(step.mode === 'read').toBe(READS.test(step.script) || isVerdict(step));
      if (step.mode === 'change') expect(step.risk).not.toBe('none');
    }
    for (const probe of module.probes(inventory)) expect(probe.script).toContain('/status-');
  });

  it('refers only to checks that exist, and gives each a criterion', () => {
    const ids = module.checks.map((check) => check.id);
    expect(new Set(ids).size).toBe(ids.length);
    for (const step of allSteps(module))
      if (step.kind === 'checks') expect(ids).toEqual(expect.arrayContaining(step.must));
    for (const { modules = [module.name], checks = [] } of module.checklist ?? []) {
      const named = MODULES.filter(({ name }) => modules.includes(name));
      expect(named).toHaveLength(modules.length);
      expect(named.flatMap((one) => one.checks.map(({ id }) => id))).toEqual(expect.arrayContaining([...checks]));
    }
    for (const check of module.checks) {
      expect(check.title.length).toBeGreaterThan(3);
      expect(check.criterion.length).toBeGreaterThan(10);
    }
  });

  it('returns one result per check, in order, whatever the hosts answer', () => {
    const names = module.hosts(inventory).map((host) => host.name);
    const words = [
      'master',
      'slave',
      'answers',
      'stopped',
      'silent',
      '0',
      '1',
      '2',
      'ok',
      '10.0.0.123',
      'up',
      'yes',
      'no',
    ];
    const value = fc.oneof({ arbitrary: fc.constantFrom(...words), weight: 4 }, fc.string());
    const keys = listFactKeys(module);
    const facts = fc.record(Object.fromEntries(keys.map((key) => [key, value])), { requiredKeys: [] }) as fc.Arbitrary<
      HostReport['facts']
    >;
    const answer = fc.record({
      host: fc.constantFrom(...names, 'a-stranger'),
      outcome: fc.constantFrom('ok' as const, 'failed' as const, 'unknown' as const),
      facts,
      checks: fc.constant<HostReport['checks']>([]),
      reason: fc.string(),
    });
    fc.assert(
      fc.property(fc.array(answer, { maxLength: 8 }), (answers: HostReport[]) => {
        const results = module.assess(inventory, answers);
        expect(results.map((result) => result.check)).toEqual(module.checks.map((check) => check.id));
        expect(results.map((result) => CheckResult.parse(result))).toEqual(results);
        expect(results.filter(({ text }) => text === '')).toEqual([]);
      }),
    );
  });

  it('passes no check that depends on hosts when none of them answers', () => {
    const results = keepOwnResults(module.assess(inventory, [])).filter(
      ({ check }) => !ANSWERED_BY_FILE.includes(`${module.name}/${check}`),
    );
    expect(results.length).toBeGreaterThan(0);
    for (const { check, answer } of results) expect([check, answer]).toEqual([check, 'unknown']);
  });
});

/** Returns the keys of all facts that the module looks up in a report. Those are all keys of its zod schemas. */
function listFactKeys(module: Module): string[] {
  const keys = new Set<string>();
  const facts = new Proxy({}, { get: (_, key) => void keys.add(String(key)) });
  const hosts = [...module.hosts(inventory).map(({ name }) => name), HETZNER];
  module.assess(
    inventory,
    hosts.map((host) => ({ host, outcome: 'ok', facts, checks: [], reason: '' })),
  );
  return [...keys];
}
