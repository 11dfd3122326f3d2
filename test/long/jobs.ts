import { relative } from 'node:path';
import { projectFile } from '../../src/core/project-file.ts';
import { must } from '../fleet/host/process.ts';
import type { Cost } from './schedule.ts';

/** One start of Jest, usually for one test file. */
export interface Job {
  /** The file's path below test/ without `.test.ts`, such as `fleet/redis/incidents`. */
  readonly name: string;
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** Replaces the runner's usual time limit. */
  readonly limitMinutes?: number;
}

/**
 * `--forceExit` ends Jest even if a failed file has left a connection open. The option hides no leak, because a separate
 * check fails every file that leaves a handle open.
 */
export const JEST = [process.execPath, projectFile('node_modules/jest/bin/jest.js'), '--forceExit'];

/** The suites of jest.config.js whose files are jobs. */
const SUITES = ['fleet', 'chaos', 'scale', 'flow', 'python'];

/** These files run a second time on Debian 12 hosts, with only the tests that CI would run. */
const ON_DEBIAN_12 = ['fleet/update/base', 'fleet/update/host', 'fleet/update/redis-adopted', 'fleet/running/redis'];

/** CI runs these files on booted hosts: each ability once. The order is by duration, longest first. */
const IN_CI = [
  'postgresql/postgresql',
  'backup/recovery',
  'releases/release',
  'base/base',
  'package/first-day',
  'mariadb/mariadb',
  'redis/redis',
  'faults/redis-fixed',
  'rabbitmq/rabbitmq',
  'minio/minio',
  'running/services',
  'update/host',
  'running/urls',
  'ssh/detached-faults',
  'ssh/detached',
  'ssh/lock-out',
  'ssh/untidy-host',
];

/** The main file of a module takes it through its life: deploy, validate, failover, drill and remove. */
const MAIN_FILES = [
  'base/base',
  'postgresql/postgresql',
  'redis/redis',
  'rabbitmq/rabbitmq',
  'minio/minio',
  'mariadb/mariadb',
  'k3s/fake-k3s',
].map((name) => `fleet/${name}`);

/** An argument selects each file whose path contains it as a word. These arguments also select further files. */
const ALSO: Readonly<Record<string, readonly string[]>> = {
  base: ['ssh/lock-out'],
  services: ['fleet/update'],
  inventory: ['fleet/base/base', 'enroll'],
  proxysql: ['fleet/mariadb/mariadb', 'fleet/mariadb/incidents'],
  k3s: ['kubernetes'],
  lb: ['load-balancers', 'hetzner', 'fleet/all'],
  apps: ['release', 'releases'],
  release: ['releases'],
  rollback: ['releases'],
  logs: ['releases', 'services'],
  status: [...MAIN_FILES, 'fleet/running'],
  monitor: ['fleet/alerts', 'fleet/faults'],
  deploy: [...MAIN_FILES, 'fleet/all'],
  validate: [...MAIN_FILES, 'fleet/all'],
  remove: MAIN_FILES,
  migrate: ['postgresql/incidents', 'volumes/postgresql', 'backup/postgresql/deployed'],
  failover: [
    ...MAIN_FILES,
    'fleet/running',
    'fleet/faults',
    'by-hand',
    'redis/points',
    'redis/refusals',
    'postgresql/emergency',
    'postgresql/outdated-node',
  ],
  drill: [...MAIN_FILES, 'fleet/running'],
  adopt: ['adopted', 'running', 'by-hand'],
  restore: ['backup', 'fleet/postgresql/postgresql'],
  repair: ['incidents', 'fleet/faults'],
  restart: ['fleet/faults', 'fleet/running', 'update/redis'],
  reboot: [...MAIN_FILES, 'fleet/faults', 'fleet/running', 'incidents', 'postgresql/emergency'],
  update: ['fleet/faults', 'fleet/mariadb/mariadb'],
};

function runFile(name: string, environment: Job['environment']): Job {
  return { name, argv: [...JEST, '--verbose', '--runTestsByPath', `test/${name}.test.ts`], environment };
}

async function listSuite(suite: string): Promise<Job[]> {
  const listed = await must(['env', `KEYBUZZ_SUITE=${suite}`, ...JEST, '--rootDir', projectFile(''), '--listTests']);
  const paths = listed.trim().split('\n');
  const names = paths.map((path) => relative(projectFile('test'), path).replace(/\.test\.ts$/, ''));
  return names.map((name) => runFile(name, { KEYBUZZ_SUITE: suite, KEYBUZZ_LONG: '1' }));
}

/** All jobs of `npm run test:long`, sorted by name. */
export async function listLongJobs(): Promise<Job[]> {
  const files = (await Promise.all(SUITES.map(listSuite))).flat();
  const onDebian12 = ON_DEBIAN_12.map((name) => ({
    ...runFile(name, { KEYBUZZ_SUITE: 'fleet', KEYBUZZ_FLEET_RELEASE: 'bookworm' }),
    name: `debian12/${name}`,
  }));
  // This job runs npm inside npm. Each npm needs its own `--`, or an option such as -t doesn't reach Jest.
  const onNode24 = { name: 'node24', argv: ['npm', 'run', '--silent', 'node24', '--', 'test', '--'], environment: {} };
  return [...files, ...onDebian12, onNode24].sort((one, other) => one.name.localeCompare(other.name, 'en'));
}

/**
 * The jobs of `npm run test:fleet`, in the order in which to start them. CI runs only some tests of each file, so the
 * durations in results.tsv don't apply. Each job uses about half a core, so three jobs run at once on two cores.
 */
export function listCiJobs(): (Job & Cost)[] {
  return IN_CI.map((name) => ({
    ...runFile(`fleet/${name}`, { KEYBUZZ_SUITE: 'fleet' }),
    seconds: 100,
    cpuSeconds: 55,
  }));
}

/** Whether the name contains these whole words: `fleet/update/redis-adopted` has `redis` and `update/redis`. */
function hasWords(name: string, words: string): boolean {
  const separate = (text: string) => `/${text.replaceAll(/[-.]/g, '/')}/`;
  return separate(name).includes(separate(words));
}

/**
 * Selects the jobs that test these modules or abilities (`redis`, `backup`), or that have these paths. For an empty
 * list, it selects all jobs. Throws for a word that selects nothing.
 */
export function selectJobs<T extends Pick<Job, 'name'>>(jobs: readonly T[], words: readonly string[]): T[] {
  const selected = words.flatMap((word) => {
    const path = word.replace(/^(?:\.\/)?test\//, '').replace(/(?:\.test(?:\.ts)?|\/)$/, '');
    const isFile = word.includes('.test');
    const belongs = (name: string) => [path, ...(ALSO[path] ?? [])].some((one) => hasWords(name, one));
    const found = jobs.filter(({ name }) => (isFile ? `/${name}`.endsWith(`/${path}`) : belongs(name)));
    if (found.length > 0) return found;
    throw new Error(`No test file belongs to '${word}'. \`npm run test:long -- --list\` shows all files.`);
  });
  return jobs.filter((job) => words.length === 0 || selected.includes(job));
}
