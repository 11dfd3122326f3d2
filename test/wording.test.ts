import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import ts from 'typescript';
import { planEnroll, planForceUnlock, planRequest } from '../src/commands/planning/plan.ts';
import { planReboot } from '../src/commands/planning/reboot.ts';
import { loadInventory } from '../src/inventory/index.ts';
import { listVerbs } from '../src/modules/contract/module.ts';
import { MODULES } from '../src/modules/index.ts';

const ROOT = join(import.meta.dirname, '..');

/** Characters of a sentence without its values, such as names of hosts. */
const SENTENCE_MAX = 140;
const TITLE_MAX = 45;
const HEADLINE_MAX = 60;

/** Words that nobody would say during an incident, and what to write instead; `except` are files where one is right. */
const WORDS: readonly { not: RegExp; write: string; except?: RegExp }[] = [
  { not: /\bslaves?\b/i, write: 'replica', except: /mariadb\/scripts\/backup-access/ },
  { not: /\b[Mm]asters?\b/, write: 'primary', except: /modules\/(?:apps|k3s)\/|docs\/(?:apps|checks)\.md/ },
  { not: /\bleaders?\b/i, write: 'primary', except: /modules\/(?:k3s|postgresql|rabbitmq)\// },
  { not: /\bmembers?\b/, write: 'node' },
  { not: /\bpreview/i, write: 'plan' },
  { not: /\bimpact/i, write: 'risk' },
  { not: /\bcompensat/i, write: 'clean-up' },
  { not: /\bmarkers?\b/i, write: 'test writes' },
  { not: /\binterrupted\b/i, write: 'paused' },
  { not: /\bgo(?:es|ing)? on\b/i, write: 'continue or resume' },
  { not: /\blets? go\b/i, write: 'abandon or release' },
  { not: /\brequirements?\b|\bfit for\b|\bcan bear\b/i, write: 'preflight checks' },
  { not: /\b(?:do|does|did)(?: not|n't) answer\b|\bsilent\b/i, write: 'is unreachable or is not responding' },
  { not: /\b(?:asks|says|tells|listens)\b/i, write: 'reports or responds' },
  { not: /\b(?:some|any|every)body\b/i, write: 'someone, anyone or everyone' },
  { not: /\bcan ?not\b/i, write: "can't" },
  { not: /\bplease\b/i, write: 'only what to do' },
  { not: /\w!(?:\s|$)/, write: 'a full stop' },
  { not: /[\d…] %(?:[\s.,;)]|$)/, write: '97%' },
];

/** A value that is shown as it is stored; `<@U024BE7LH>` is a mention. */
const RAW_VALUE = /(?<!<@)\$\{(?:iso|\w*(?:At|[Hh]ash|teamId|userId))\}/;

/** Something that people may read, and where. Values are named as in the code: `${host}`. */
type Phrase = [where: string, text: string];

/** The name of a value that is shown as it is; empty for one that a function formats. */
function getName(value: ts.Expression): string {
  if (ts.isPropertyAccessExpression(value)) return value.name.text;
  return ts.isIdentifier(value) ? value.text : '';
}

function readText(node: ts.Node): string {
  if (ts.isStringLiteralLike(node)) return node.text;
  if (!ts.isTemplateExpression(node)) return '';
  const parts = node.templateSpans.map(({ expression, literal }) => `\${${getName(expression)}}${literal.text}`);
  return [node.head.text, ...parts].join('');
}

/** All strings of a program: any of them may reach people. Only Lua scripts start with a line break. */
function phrasesInCode(path: string, code: string): Phrase[] {
  const source = ts.createSourceFile(path, code, ts.ScriptTarget.Latest);
  const phrases: Phrase[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isImportDeclaration(node) || ts.isTypeNode(node)) return;
    const text = readText(node);
    if (/^[A-Z][a-z]|^[^\n].*\s\S/.test(text)) {
      const line = source.getLineAndCharacterOfPosition(node.getStart(source)).line + 1;
      phrases.push([`${path}:${line}`, text]);
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return phrases;
}

/** The quoted strings of a shell script with three words or more, without patterns and pieces of other programs. */
function phrasesInScript(path: string, script: string): Phrase[] {
  return script.split('\n').flatMap((line, index) =>
    [...line.replace(/^\s*#.*/, '').matchAll(/"((?:\\.|[^"\\])*)"|'([^']*)'/g)]
      .map(([, double, single = '']) => (double ?? single).replace(/\$(?:\w+|\{[^}]*\}|\([^)]*\))/g, '…'))
      .flatMap((text) => text.replaceAll('\\"', '"').split('\\n'))
      .filter((text) => /\S\s+\S+\s+\S/.test(text) && !/[\\^|{}]/.test(text))
      .map((text): Phrase => [`${path}:${index + 1}`, text]),
  );
}

/** The lines of a page, without blocks of code. */
function phrasesInPage(path: string, page: string): Phrase[] {
  const prose = page.replace(/^```.*?^```/gms, (block) => block.replace(/.+/g, ''));
  return prose.split('\n').map((text, index) => [`${path}:${index + 1}`, text]);
}

/** What is wrong with the texts of a file, and what to write instead. */
function findViolations(path: string, content: string): string[] {
  const isPage = path.endsWith('.md');
  const phrasesIn = isPage ? phrasesInPage : path.endsWith('.sh') ? phrasesInScript : phrasesInCode;
  return phrasesIn(path, content).flatMap(([where, text]) => {
    // Commands, paths and identifiers keep their names.
    const prose = text.replace(/`[^`]*`|\$\{\w*\}|[\w.]*\w[-/._]\w[\w./-]*/g, '…');
    const better = WORDS.filter(({ not, except }) => not.test(prose) && except?.test(path) !== true);
    const isLong = prose.split(/(?<=\.)\s|\n/).some((sentence) => sentence.length > SENTENCE_MAX);
    return [
      ...better.map(({ write }) => write),
      ...(RAW_VALUE.test(text) ? ['values as people say them, not ISO times, hashes or IDs of Slack'] : []),
      ...(isLong && !isPage ? ['shorter sentences'] : []),
    ].map((advice) => `${where}: write ${advice}: ${text}`);
  });
}

describe('what people read', () => {
  it('has short sentences in the words of the field', () => {
    const pages = [
      'README.md',
      'CHANGELOG.md',
      'inventory/README.md',
      'docs/*.md',
      ':!docs/decisions',
      ':!docs/reference',
    ];
    const patterns = ['src/*.ts', 'src/*.sh', ...pages];
    const files = execFileSync('git', ['ls-files', ...patterns], { cwd: ROOT, encoding: 'utf8' });
    expect(
      files
        .trim()
        .split('\n')
        .flatMap((path) => findViolations(path, readFileSync(join(ROOT, path), 'utf8'))),
    ).toEqual([]);
  });

  it.each([
    'Redis is a slave of redis-01',
    'The master is down',
    'The leader is down',
    'A member is down',
    'Preview of the run',
    'The impact is low',
    'The compensation failed',
    'Markers are written',
    'The run was interrupted',
    'The run goes on',
    'The run let go of its locks',
    'The host is fit for it',
    'redis-01 does not answer',
    'Redis says no',
    'Ask somebody else',
    'Redis can not start',
    'Please try again',
    'That went well!',
    'The disk is 97 % full',
    'Started at ${startedAt}',
    'Requested by ${userId}',
    'The plan has the hash ${planHash}',
    `A sentence that is ${'very '.repeat(25)}long`,
  ])('has nothing like "%s"', (text) => {
    expect(findViolations('src/example.ts', `const text = \`${text}\`;`)).toHaveLength(1);
    if (!text.includes('$')) expect(findViolations('src/example.sh', `fail "${text}"`)).toHaveLength(1);
  });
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
