import { isDeepStrictEqual } from 'node:util';
import { expect, it } from '@jest/globals';
import { sha256 } from '../../src/core/hash.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import type { HostWork, Plan, Step } from '../../src/modules/contract/plan.ts';
import { listSecrets } from '../../src/modules/contract/secrets.ts';
import { assembleScript, MODULES } from '../../src/modules/index.ts';
import { inventory } from '../commands/fakes.ts';
import { ALL_PLANS } from './all-plans.ts';
import { listOwnChecks } from './answers.ts';

const indent = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);

/** The lists of all checks of a module get a name, so that a new check only changes the snapshot if it gates an operation. */
const CHECK_LISTS = MODULES.flatMap((module) => [
  { name: `<all checks of ${module.name}>`, ids: module.checks.map(({ id }) => id) },
  { name: `<all checks of ${module.name} but cluster-ports>`, ids: listOwnChecks(module) },
]);

/** A long value, such as a manifest, ends in its hash, so that a change still shows. */
function format(value: unknown): string {
  const checks = CHECK_LISTS.find(({ ids }) => isDeepStrictEqual(ids, value));
  if (checks !== undefined) return checks.name;
  const text = Array.isArray(value)
    ? value.map(format).join(' ')
    : typeof value === 'string'
      ? value
      : JSON.stringify(value);
  return text.length > 500 ? `${text.slice(0, 40)}…${sha256(text).slice(0, 8)}` : text;
}

/** `name=value`, sorted. Without the hashes of scripts, which change with every edit. */
function listFields(fields: object): string[] {
  return Object.entries(fields)
    .filter(([name]) => name !== 'scriptHash')
    .map(([name, value]) => `${name}=${format(value)}`)
    .sort();
}

/** They are in the script's header, not in the plan. */
function secretsField(script: string): { secrets: string[] } {
  const secrets = listSecrets(assembleScript(script).text);
  return { secrets: secrets.map(({ name, isOptional }) => (isOptional ? `${name}?` : name)) };
}

/** What all hosts have in common, then the rest of each host, with the inputs HOST and ADDRESS as `on host (address)`. */
function listHosts(work: readonly HostWork[]): string[] {
  const rows = work.map(({ host, inputs: { HOST, ADDRESS, ...inputs }, ...fields }) => ({
    host: `${host}${HOST === host && ADDRESS !== undefined ? ` (${format(ADDRESS)})` : ''}`,
    fields: [...listFields(fields), ...listFields(inputs)],
  }));
  const common = rows[0]?.fields.filter((field) => rows.every(({ fields }) => fields.includes(field))) ?? [];
  const own = rows.map(({ host, fields }) => [`on ${host}`, ...fields.filter((field) => !common.includes(field))]);
  return [...common, ...own.map((words) => words.join('; '))];
}

function listStep({ id, title, ...step }: Step): string[] {
  if (step.kind !== 'script') return [`${id}: ${title}`, ...indent([listFields(step).join('; ')])];
  const { work, ...fields } = { ...step, ...secretsField(step.script) };
  return [`${id}: ${title}`, ...indent([listFields(fields).join('; '), ...listHosts(work)])];
}

/** Of a plan for several modules only the stages: their steps are in the modules' own plans. */
function listPlan({ title, steps, stages, ...plan }: Plan): string[] {
  const parts = stages?.map((stage) => listFields(stage).join('; ')) ?? steps.flatMap(listStep);
  return [`${title} (${listFields(plan).join('; ')})`, ...indent(parts)];
}

function listProbes(module: Module): string[] {
  const probes = module.probes(inventory).map((probe) => ({ ...probe, ...secretsField(probe.script) }));
  const scripts = [...new Set(probes.map(({ script }) => script))];
  const lines = scripts.flatMap((one) => listHosts(probes.filter(({ script }) => script === one)));
  return [`checks of ${module.name}`, ...indent(lines)];
}

it('plans what the snapshot lists', () => {
  const { deployed, adopted } = ALL_PLANS;
  const different = adopted.filter((plan) => !deployed.some((other) => isDeepStrictEqual(plan, other)));
  const blocks = [
    ['# What the checks run'],
    ...MODULES.map(listProbes),
    ['# Plans for deployed modules'],
    ...deployed.map(listPlan),
    ['# Plans that differ for adopted modules'],
    ...different.map(listPlan),
  ];
  const listing = blocks.map((lines) => `${lines.join('\n')}\n`).join('\n');
  expect(listing).toMatchSnapshot();
});
