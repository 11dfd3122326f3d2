import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import ts from 'typescript';
import { planEnroll, planForceUnlock } from '../src/commands/planning/plan.ts';
import { planReboot } from '../src/commands/planning/reboot.ts';
import { loadInventory } from '../src/inventory/index.ts';
import { listVerbs } from '../src/modules/contract/module.ts';
import { MODULES } from '../src/modules/index.ts';
import { planRequest } from './commands/plans.ts';

const ROOT = join(import.meta.dirname, '..');

const TITLE_MAX = 45;
const HEADLINE_MAX = 60;

/** A placeholder for a value that only a program can read. `<@U024BE7LH>` is allowed, since Slack shows it as a name. */
const RAW_VALUE = /(?<!<@)\$\{(?:iso|\w*(?:At|[Hh]ash|teamId|userId))\}/;

/** The name of a value that is shown as it is. The name is empty if a function formats the value. */
function getName(value: ts.Expression): string {
  if (ts.isPropertyAccessExpression(value)) return value.name.text;
  return ts.isIdentifier(value) ? value.text : '';
}

/** The text of a template string, with each value named as in the code: `${host}`. */
function readTemplate({ head, templateSpans }: ts.TemplateExpression): string {
  const parts = templateSpans.map(({ expression, literal }) => `\${${getName(expression)}}${literal.text}`);
  return [head.text, ...parts].join('');
}

/** The sentences of a TypeScript file that show a raw value, each as `path:line: text`. */
function findRawValues(path: string, code: string): string[] {
  const source = ts.createSourceFile(path, code, ts.ScriptTarget.Latest);
  const found: string[] = [];
  const visit = (node: ts.Node): void => {
    const text = ts.isTemplateExpression(node) ? readTemplate(node) : '';
    // Keys and IDs have no spaces, and Lua scripts start with a line break.
    const isSentence = /^[A-Z][a-z]|^[^\n].*\s\S/.test(text);
    if (isSentence && RAW_VALUE.test(text)) {
      const line = source.getLineAndCharacterOfPosition(node.getStart(source)).line + 1;
      found.push(`${path}:${line}: ${text}`);
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return found;
}

describe('what people read', () => {
  it('shows no ISO time, hash or Slack ID', () => {
    const files = execFileSync('git', ['ls-files', 'src/*.ts'], { cwd: ROOT, encoding: 'utf8' }).trim().split('\n');
    expect(files.flatMap((path) => findRawValues(path, readFileSync(join(ROOT, path), 'utf8')))).toEqual([]);
  });

  it.each(['Started at ${startedAt}', 'Requested by ${userId}', 'The plan has the hash ${planHash}'])(
    'has nothing like "%s"',
    (text) => {
      expect(findRawValues('src/example.ts', `const text = \`${text}\`;`)).toHaveLength(1);
    },
  );
});

describe('titles', () => {
  const inventory = loadInventory(join(ROOT, 'inventory/servers.tsv'));
  const sources = { inventory, modules: MODULES };
  const checks = MODULES.flatMap((module) => module.checks);
  const plans = [
    ...MODULES.flatMap((module) =>
      listVerbs(module).map((verb) => planRequest({ verb, module: module.name }, sources)),
    ),
    planRequest({ verb: 'failover', module: 'postgresql', emergency: 'db-master-01' }, sources),
    planReboot({ host: 'haproxy-01', isHard: true }, sources),
    planForceUnlock('unlock --force', 'postgresql', sources),
    planEnroll('haproxy-01', sources),
    planEnroll('all', sources),
  ];
  const steps = [...new Set(plans.flatMap(({ plan }) => plan.steps.map(({ title }) => title)))];

  it.each([
    ['of steps', steps, TITLE_MAX],
    ['of checks', checks.map(({ title }) => title), TITLE_MAX],
    ['of alerts', checks.map(({ failure }) => failure), HEADLINE_MAX],
  ])('%s are short, without a full stop', (_, titles, max) => {
    expect(titles.filter((title) => title.length > max || /[.!]$/.test(title))).toEqual([]);
  });

  it('of steps are commands', () => {
    expect(steps.filter((title) => /^(?:An?|All|Every|No|The)\b|^\w{3,}(?:ed|ing|s)\b/.test(title))).toEqual([]);
  });
});
