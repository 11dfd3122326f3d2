import { stringify } from 'yaml';
import * as z from 'zod';
import { formatUsage } from '../../src/commands/grammar/spec.ts';
import { groupBySection } from '../../src/commands/verbs/help.ts';
import { VERBS } from '../../src/commands/verbs/index.ts';
import { BotVariables, CommandVariables, SharedVariables, WorkerVariables } from '../../src/config/variables.ts';
import { Platform } from '../../src/inventory/platform-schema.ts';
import { DEFAULT_PLATFORM } from '../../src/inventory/platform.ts';
import { MODULES } from '../../src/modules/index.ts';
import { OPTIONS, OWN_COMMANDS } from '../../src/terminal/usage.ts';
import { ROOT } from './markdown.ts';
import { describeFaultsOf } from './checks-page.ts';

const NOTICE = '<!-- Generated from the code by `npm run docs`. -->';

type Row = readonly string[];

const code = (text: string): string => `\`${text}\``;

/** `|` would end the cell. Outside of code, `<` would start a tag, and `*` emphasis. */
function escapeCell(cell: string): string {
  return cell.replace(/`[^`]*`|[<*]/g, (found) => (found.length > 1 ? found : `\\${found}`)).replaceAll('|', '\\|');
}

function table(titles: Row, rows: readonly Row[]): string {
  return [titles, titles.map(() => '---'), ...rows].map((row) => `| ${row.map(escapeCell).join(' | ')} |`).join('\n');
}

/** One row for each meaning of a flag. */
function flagRows(): Row[] {
  const flags = VERBS.flatMap((verb) => Object.entries(verb.flags));
  const names = new Map(flags.map(([name, { summary }]) => [summary, name]));
  return [...names].map(([summary, name]) => {
    const verbs = VERBS.filter((verb) => verb.flags[name]?.summary === summary);
    return [code(`--${name}`), verbs.map((verb) => verb.name).join(', '), summary];
  });
}

function commandsPage(): string[] {
  const sections = groupBySection(VERBS).flatMap(([section, verbs]) => {
    const rows = verbs.map((verb) => [code(formatUsage(verb)), verb.summary]);
    return [`## ${section}`, table(['command', 'purpose'], rows)];
  });
  const modules = MODULES.map(({ name, title, aliases = [] }) => [code(name), title, aliases.join(', ')]);
  const own = [...OWN_COMMANDS, ...OPTIONS].map(([usage, summary]) => [code(usage), summary]);
  return [
    '# Commands',
    '`help <command>` has examples.',
    ...sections,
    '## Flags',
    table(['flag', 'of', 'meaning'], flagRows()),
    '## Modules',
    table(['module', 'title', 'other names'], modules),
    '## Only in the terminal',
    table(['command or option', 'purpose'], own),
  ];
}

/** The default as an operator would write it, before any transformation. */
function findDefault(schema: unknown): unknown {
  if (schema instanceof z.ZodPipe) return findDefault(schema.in);
  return schema instanceof z.ZodDefault || schema instanceof z.ZodPrefault ? schema.def.defaultValue : undefined;
}

function formatDefault(schema: z.ZodType, value: unknown): string {
  if (value === undefined || value === '') return schema.safeParse(undefined).success ? '' : 'required';
  if (typeof value === 'string') return code(value.replace(`${ROOT}/`, ''));
  return code(stringify(value, { collectionStyle: 'flow', lineWidth: 0 }).trim());
}

/** One row for each described schema. `defaults` has those that follow from other settings. */
function settingRows(schema: unknown, path: readonly string[], defaults: unknown): Row[] {
  if (schema instanceof z.ZodType && schema.description !== undefined) {
    return [[code(path.join('.')), formatDefault(schema, defaults ?? findDefault(schema)), schema.description]];
  }
  if (schema instanceof z.ZodDefault || schema instanceof z.ZodPrefault || schema instanceof z.ZodOptional) {
    return settingRows(schema.unwrap(), path, defaults);
  }
  if (schema instanceof z.ZodPipe) return settingRows(schema.out, path, defaults);
  if (!(schema instanceof z.ZodObject)) throw new Error(`Add .describe() to the setting ${path.join('.')}.`);
  const { shape, catchall } = schema.def;
  const fields = Object.entries<unknown>(shape);
  if (catchall instanceof z.ZodObject) fields.unshift(['<name>', catchall]);
  const values = (defaults ?? {}) as Record<string, unknown>;
  return fields.flatMap(([name, field]) => settingRows(field, [...path, name], values[name]));
}

function settingsTable(schema: z.ZodType, defaults?: Platform): string {
  return table(['setting', 'default', 'meaning'], settingRows(schema, [], defaults));
}

function settingsPage(): string[] {
  const apps = DEFAULT_PLATFORM.apps.map(({ name }) => code(name)).join(' and ');
  return [
    '# Settings',
    'After a change, run `sudo keybuzz setup`: it lists each mistake, or restarts what has new settings.',
    '## Environment variables',
    '`setup` writes its own paths and addresses to [the files in `/etc/keybuzz`](../setup.md#where-things-are), in place of these defaults.',
    '### All processes',
    'In both `keybuzz.env` and `bot.env`, but each has its own `REDIS_URL`. The worker has its `KEYBUZZ_HTTP` in `worker.env`.',
    settingsTable(SharedVariables),
    '### Bot',
    'In `bot.env`.',
    settingsTable(BotVariables),
    '### Worker and terminal',
    'In `keybuzz.env`.',
    settingsTable(CommandVariables),
    '### Worker',
    'In `worker.env`.',
    settingsTable(WorkerVariables),
    '## platform.yaml',
    "A change reaches the hosts with the next deploy of its module. A **fixed** setting can't change once the module has data.",
    `Every section is optional. The load balancers' default addresses follow \`network\`, and the default apps are ${apps}.`,
    settingsTable(Platform.in, DEFAULT_PLATFORM),
  ];
}

function checksPage(): string[] {
  return [
    '# Checks',
    'Each module has a table of its checks, and most have a list that says which fault makes which checks fail. `help <module>` also shows when each check passes.',
    "Do several checks fail at once? Find the line with the same checks: it names the fault that causes them. Checks that a line doesn't name are not affected.",
    'Tests inject each of these faults, and compare the results with its line (`test/fleet/injected.ts`).',
    'Most test hosts have no firewall, so the check `cluster-ports` warns on them. [Ports](ports.md) explains that check.',
    ...MODULES.flatMap(({ name, checks }) => {
      const rows = checks.map(({ id, title, criterion }) => [code(id), title, criterion]);
      return [`## ${name}`, table(['check', 'title', 'passes when'], rows), ...describeFaultsOf(name)];
    }),
  ];
}

const toPage = (build: () => string[]) => () => `${[NOTICE, ...build()].join('\n\n')}\n`;

/** The pages that `npm run docs` writes: for each path, a function that returns the page's text. */
export const GENERATED_PAGES: Readonly<Record<string, () => string>> = {
  'docs/reference/commands.md': toPage(commandsPage),
  'docs/reference/settings.md': toPage(settingsPage),
  'docs/checks.md': toPage(checksPage),
};
