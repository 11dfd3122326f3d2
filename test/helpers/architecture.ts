import { basename, dirname, join, normalize } from 'node:path';

/** A source file; `path` is relative to the project's root. */
export interface SourceFile {
  path: string;
  text: string;
}

const LINES_MAX = 400;
const FILES_MAX = 20;
const SCRIPTS_MAX = 25;

/**
 * The folders of src/ from top to bottom. A file may only import from its own folder and from those below it. `*` is
 * any module; modules can't import each other.
 */
const TREE: readonly string[] = [
  'cli',
  'setup',
  'bot',
  'bot/watchdog',
  'bot/listeners',
  'bot/reporters',
  'bot/delivery',
  'bot/connection',
  'bot/views',
  'mcp',
  'terminal',
  'commands',
  'commands/resolver',
  'commands/verbs',
  'commands/define',
  'commands/planning',
  'commands/policy',
  'commands/grammar',
  'presenters',
  'presenters/run',
  'presenters/message',
  'monitoring',
  'monitoring/sources',
  'monitoring/alerts',
  'modules',
  'modules/*',
  'modules/shared',
  'modules/shared/guards',
  'jobs',
  'jobs/kinds',
  'jobs/worker',
  'jobs/retention',
  'jobs/steps',
  'jobs/approvals',
  'jobs/locks',
  'jobs/outbox',
  'jobs/audit',
  'jobs/store',
  'jobs/run',
  'ssh',
  'ssh/detached',
  'ssh/connection',
  'ssh/known-hosts',
  'ssh/protocol',
  'hetzner',
  'git',
  'git/reader',
  'modules/contract',
  'config',
  'process',
  'inventory',
  'core',
];

/** The only folder that may import a package. */
const OWNERS: [packages: RegExp, owner: string][] = [
  [/^@slack\//, 'src/bot/'],
  [/^(node-ssh|ssh2)$/, 'src/ssh/'],
  [/^hcloud-js$/, 'src/hetzner/'],
  [/^(bullmq|ioredis)$/, 'src/jobs/'],
];

/** The only file that may post, edit or upload in Slack. Modals and the Home tab are views, which are not posts. */
const SLACK_CALLS = 'src/bot/delivery/slack-calls.ts';
/** Slack's `chat` and upload methods, a post to a `response_url`, and the `say` and `respond` of a Bolt listener. */
const POSTS_IN_SLACK =
  /\.chat\b|\.files\.\w*upload|filesUpload|\.apiCall\(|replace_original|\(\{[^{}]*\b(say|respond) *[,}]/i;

const READS_MACHINE_CLOCK = /\bDate\.now\b|new Date\(\)|systemClock\.nowMs/;

/** The only paths that may read this machine's clock, and why. All others use Redis's clock, which every process shares. */
const WITH_MACHINE_CLOCK = {
  'src/core/clock.ts': 'The watchdog needs a clock while Redis is down.',
  'src/jobs/store/redis-clock.ts': 'It falls back to this clock until Redis has answered.',
  'src/cli/': 'The recovery commands work without Redis.',
  'src/ssh/known-hosts/write.ts': 'It compares the time with that of a local file.',
  'src/terminal/text.ts': 'It only decides whether to print the day.',
  'src/monitoring/schedules.ts': "It compares the time with BullMQ's, which is this machine's.",
};

/** Words that only this project's authors would understand. */
const PRIVATE_WORDS =
  /workshop|material|heeded|woken|standstill|aftermath|\btold|told\b|who-?is-?meant|clearance|misuse/i;

/** The folders that show runs. They get what is special about a command from its presenter. */
const SHOWING_RUNS = /^src\/(presenters|terminal|mcp|bot)\//;

/** The folders that carry runs out. The store and the audit log are not among them, because they list runs by command. */
const ENGINE = /^src\/jobs\/(run|worker|steps|kinds)\//;

/** Ways to read a plan's command: its `verb`, or the text of its `title` or `command`. */
const READS_VERB = [
  /\bplan\??\.verb\b/,
  /\{[^{}]*\bverb\b[^{}]*\} = [\w.]*\bplan\b/,
  /\bplan: \{[^{}]*\bverb\b/,
  /\b(?:plan\.title|(?:state|run)\.command)(?: [!=]==|\.(?:startsWith|includes|split|match)\()/,
];

/** All module specifiers in a file: static, type-only, re-exported and dynamic imports. */
export function listImports(text: string): string[] {
  const statics = [...text.matchAll(/^\s*(?:import|export)\b[^;'"]*?from\s*['"]([^'"]+)['"]/gm)];
  const bare = [...text.matchAll(/^\s*import\s*['"]([^'"]+)['"]/gm)];
  const dynamic = [...text.matchAll(/\bimport\(\s*['"]([^'"]+)['"]/g)];
  return [...statics, ...bare, ...dynamic].flatMap((match) => (match[1] === undefined ? [] : [match[1]]));
}

/** The position of a file's folder in the tree, from the top; -1 if it is missing there. */
function findDepth(path: string): number {
  const folder = dirname(path).replace(/^src\/?/, '');
  const depth = TREE.indexOf(folder);
  return depth === -1 && /^modules\/[\w-]+$/.test(folder) ? TREE.indexOf('modules/*') : depth;
}

function findModule(path: string): string | undefined {
  const module = /^src\/modules\/([\w-]+)\//.exec(path)?.[1];
  return module === 'shared' || module === 'contract' ? undefined : module;
}

function faultOfImport(path: string, name: string): string | undefined {
  const owner = OWNERS.find(([packages]) => packages.test(name))?.[1];
  if (owner !== undefined && !path.startsWith(owner)) {
    return `${path} imports ${name}, which only ${owner} may: ask that folder for what you need`;
  }
  if (!name.startsWith('.')) return undefined;
  const target = normalize(join(dirname(path), name));
  if (!target.startsWith('src/')) return `${path} imports ${target}: nothing in src/ may import sandbox/ or test/`;
  const modules = [findModule(path), findModule(target)];
  if (modules[0] !== undefined && modules[1] !== undefined && modules[0] !== modules[1]) {
    return `${path} imports ${target}: one module never imports another; share through lib.sh or the contract`;
  }
  if (/^src\/(bot|terminal)\//.test(path) && /^src\/jobs\/(?!index\.ts$|run\/)/.test(target)) {
    return `${path} imports ${target}: reach src/jobs/ only through src/jobs/index.ts`;
  }
  if (!path.startsWith('src/bot/delivery/') && /^src\/bot\/delivery\/(?!(deliver|thread)\.ts$)/.test(target)) {
    return `${path} imports ${target}: build a Thread and pass it to deliver`;
  }
  return undefined;
}

/** Finds imports of folders higher up in the tree, which would sooner or later become circular. */
function faultOfDirection(path: string, name: string): string | undefined {
  const target = normalize(join(dirname(path), name));
  if (!name.startsWith('.') || findDepth(target) >= findDepth(path)) return undefined;
  return `${path} imports ${target}, which stands above it in the tree: move what both need further down`;
}

function faultsOfNames({ path, text }: SourceFile): string[] {
  const exported = [...text.matchAll(/^export (?:async )?(?:const|function|class|type|interface) (\w+)/gm)];
  return [basename(path), ...exported.map((match) => match[1] ?? '')]
    .filter((name) => PRIVATE_WORDS.test(name.replace(/([a-z])([A-Z])/g, '$1-$2')))
    .map((name) => `${path}: ${name} is a word that only we would understand; use the term of the field`);
}

/** All violations of the rules in src/; each says what to do. */
export function findViolations(files: readonly SourceFile[]): string[] {
  return files.flatMap((file) => {
    const { path, text } = file;
    const isScript = /\.(sh|py)$/.test(path);
    if (isScript && !/\/scripts(\/lib(\/\w+)?)?\/[^/]+$/.test(path))
      return [`${path}: a script belongs in a scripts/ folder`];
    if (!path.endsWith('.ts')) return [];
    const faults = listImports(text).flatMap((name) => faultOfImport(path, name) ?? faultOfDirection(path, name) ?? []);
    if (findDepth(path) === -1) faults.push(`${path}: its folder is not in the tree`);
    if (text.includes('process.env') && !path.startsWith('src/config/')) {
      faults.push(`${path} reads process.env: only src/config/ does; take the value from a config`);
    }
    if (READS_MACHINE_CLOCK.test(text) && !Object.keys(WITH_MACHINE_CLOCK).some((start) => path.startsWith(start))) {
      faults.push(`${path} reads this machine's clock: use nowMs() of the engine, or performance.now() for a duration`);
    }
    if (SHOWING_RUNS.test(path) && READS_VERB.some((pattern) => pattern.test(text))) {
      faults.push(`${path} tells runs apart by their command: let the command's presenter provide what differs`);
    }
    if (ENGINE.test(path) && READS_VERB.some((pattern) => pattern.test(text))) {
      faults.push(`${path} tells runs apart by their command: let a field of the plan or step say what differs`);
    }
    if (path.startsWith('src/bot/') && path !== SLACK_CALLS && POSTS_IN_SLACK.test(text)) {
      faults.push(`${path} posts in Slack: build a Thread and pass it to deliver`);
    }
    return [...faults, ...faultsOfNames(file)];
  });
}

/** Files with too many lines and folders with too many files, anywhere in the repository. */
export function faultsOfSize(files: readonly SourceFile[]): string[] {
  const long = files.flatMap(({ path, text }) => {
    const lines = text.split('\n').length - 1;
    const isCode = /\.(ts|tsx|sh|py)$/.test(path);
    return isCode && lines > LINES_MAX
      ? [`${path} has ${lines} lines, more than ${LINES_MAX}: split it by what it does`]
      : [];
  });
  const folders = files.map(({ path }) => dirname(path));
  const full = [...new Set(folders)].flatMap((folder) => {
    const { length } = folders.filter((one) => one === folder);
    const max = basename(folder) === 'scripts' ? SCRIPTS_MAX : FILES_MAX;
    return length > max ? [`${folder} has ${length} files, more than ${max}: make folders by what they are about`] : [];
  });
  return [...long, ...full];
}
