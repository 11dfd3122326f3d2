import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { MODULES } from '../src/modules/index.ts';
import { STEP_KINDS } from '../src/modules/step-kinds.ts';
import { findViolations, faultsOfSize, listImports, type SourceFile } from './helpers/architecture.ts';
import { Origins } from './modules/evaluation/origins.ts';
import { unprovenIn } from './modules/evaluation/rules.ts';
import { allScripts, type Script } from './modules/evaluation/scripts.ts';

const ROOT = normalize(join(import.meta.dirname, '..'));

/** Every file that git knows or would take, as the rules see it. */
function sourceFiles(pattern: string): SourceFile[] {
  const listed = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard', '--', pattern], {
    cwd: ROOT,
    encoding: 'utf8',
  });
  return listed
    .split('\n')
    .filter((path) => path !== '')
    .flatMap((path) => {
      try {
        return [{ path, text: readFileSync(join(ROOT, path), 'utf8') }];
      } catch {
        return [];
      }
    });
}

/** Returns each line that matches one of the patterns, after its file's path. */
function listMatching(files: readonly SourceFile[], patterns: readonly RegExp[]): string[] {
  return files.flatMap(({ path, text }) =>
    text.split('\n').flatMap((line) => (patterns.some((pattern) => pattern.test(line)) ? `${path}: ${line}` : [])),
  );
}

describe('the architecture', () => {
  const files = sourceFiles('src/*.ts');

  it('lets folders import only from those below them, keeps packages and modules apart, and uses plain names', () => {
    expect(findViolations(sourceFiles('src'))).toEqual([]);
  });

  it('has files and folders of a size that one can read', () => {
    expect(faultsOfSize(['src', 'test', 'sandbox'].flatMap(sourceFiles))).toEqual([]);
  });

  it('has no script that could evaluate a reply or an argument', () => {
    expect([...new Set(allScripts().flatMap(unprovenIn))]).toEqual([]);
  });

  it('has no script that announces a change without asking whether it may make it', () => {
    const reaches = (script: Script, name: string) =>
      new Origins(script).places.some(({ node }) => node.type === 'Command' && node.name?.value === name);
    const careless = allScripts().filter((script) => reaches(script, 'change') && !reaches(script, 'applying'));
    expect(careless.map(({ path }) => `${path} would make its change in the preview: test \`applying\` first`)).toEqual(
      [],
    );
  });

  it('lets the sandbox import nothing from the tests', () => {
    const reached = sourceFiles('sandbox').flatMap(({ path, text }) =>
      listImports(text)
        .filter((name) => name.startsWith('.'))
        .map((name) => normalize(join(dirname(path), name)))
        .filter((target) => target.startsWith('test/'))
        .map((target) => `${path} imports ${target}`),
    );
    expect(reached).toEqual([]);
  });

  it('lets only `feed` add checks to alerts or remove them', () => {
    const feeding = files.filter(({ text }) => /type: '(observed|forget|expire)',/.test(text));
    expect(feeding.map(({ path }) => path)).toEqual(['src/monitoring/alerts/feed.ts']);
  });

  it('lets no source of alerts read a clock, keep a timer or change alerts by itself', () => {
    const forbidden =
      /Date\.now|new Date\(\)|\bclock\.|\.now\(|\brepeat\(|setInterval|\.apply\(|\/feed\.ts|\.acknowledged/;
    const sources = sourceFiles('src/monitoring/sources');
    expect(sources.filter(({ text }) => forbidden.test(text)).map(({ path }) => path)).toEqual([]);
  });

  it('lists every source of alerts, so that its paging rule and its title apply', () => {
    const sources = sourceFiles('src/monitoring/sources');
    const index = sources.find(({ path }) => path.endsWith('/index.ts'))?.text ?? '';
    const names = files.flatMap(
      ({ text }) => text.match(/(?<=^export (?:const|function) )\w+(?=.*: (?:Alert|Monitor)Source\b)/gm) ?? [],
    );
    expect(names).toContain('diskSource');
    expect(names.filter((name) => !index.includes(name))).toEqual([]);
  });

  it.each(['src/jobs', 'src/monitoring'])('names no module in %s: a module says what is special about it', (folder) => {
    const names = MODULES.map(({ name }) => name).join('|');
    const naming = [
      // `Pick<…, 'inventory'>` and `Store['redis']` name a property, and `role === 'k3s'` names a role of the inventory.
      new RegExp(`(?<!role === |Pick<.*|\\w\\[)'(${names})'`),
      new RegExp(`['\`](${names})/[\\w-]+\\.sh|modules/(${names})/`),
      /_MODULE\b(?<!PER_MODULE)/,
    ];
    expect(listMatching(sourceFiles(folder), naming)).toEqual([]);
  });

  it("names no step in src/jobs, tests no command's name there, and imports nothing about apps or backups", () => {
    const naming = [
      /\b(?:id|step)(?: [!=]==|:) '[\w-]+'/,
      /\bfind(?:Step|HostState)\([\w.]+, '/,
      /\bplan\.verb [!=]== '|\.includes\((?:\w+\.)?plan\.verb\)/,
      /'\]\.includes\((?:\w+\.)*(?:id|step|kind|verb)\)/,
      /contract\/(?:apps|backups)\.ts/,
    ];
    expect(listMatching(sourceFiles('src/jobs'), naming)).toEqual([]);
  });

  it('lets the engine tell no kinds of steps apart, except for scripts and checks', () => {
    const others = Object.keys(STEP_KINDS).filter((kind) => kind !== 'script' && kind !== 'checks');
    const engine = sourceFiles('src/jobs').filter(({ path }) => !path.startsWith('src/jobs/kinds/'));
    expect(listMatching(engine, [new RegExp(`(?:kind [!=]==|case) '(?:${others.join('|')})'`)])).toEqual([]);
  });

  it('has no circle of imports', () => {
    const graph = new Map(
      files.map(({ path, text }) => [
        path,
        listImports(text)
          .filter((name) => name.startsWith('.'))
          .map((name) => normalize(join(dirname(path), name))),
      ]),
    );
    const state = new Map<string, 'open' | 'closed'>();
    const circles: string[] = [];
    const visit = (path: string, trail: string[]): void => {
      if (state.get(path) === 'closed') return;
      if (state.get(path) === 'open') {
        circles.push([...trail.slice(trail.indexOf(path)), path].join(' -> '));
        return;
      }
      state.set(path, 'open');
      for (const next of graph.get(path) ?? []) visit(next, [...trail, path]);
      state.set(path, 'closed');
    };
    for (const path of graph.keys()) visit(path, []);
    expect(circles).toEqual([]);
  });

  it('ends every script so that a half-sent one does nothing, and runs each strictly', () => {
    const scripts = sourceFiles('src/modules/*/scripts/*.sh').filter(({ path }) => !path.includes('/scripts/lib/'));
    const loose = scripts.filter(({ text }) => !text.trimEnd().endsWith('main "$@" </dev/null'));
    expect(loose.map(({ path }) => `${path}: the last line must be exactly: main "$@" </dev/null`)).toEqual([]);
  });

  it('names only paths in the README and docs that exist', () => {
    const known = new Set(
      sourceFiles('.').flatMap(({ path }) =>
        path.split('/').map((_, index, parts) => parts.slice(0, index + 1).join('/')),
      ),
    );
    const missing = [...sourceFiles('README.md'), ...sourceFiles('docs/*.md')].flatMap(({ path, text }) =>
      [...text.matchAll(/`((?:src|test|sandbox|inventory|docs)\/[\w./-]+)`/g)]
        .map((match) => (match[1] ?? '').replace(/\/$/, ''))
        .filter((named) => !known.has(named))
        .map((named) => `${path} names ${named}, which does not exist`),
    );
    expect(missing).toEqual([]);
  });
});

describe('docs/development.md', () => {
  const read = (path: string) => readFileSync(join(ROOT, path), 'utf8');
  const guide = read('docs/development.md');
  const quotes = [...guide.matchAll(/This is `(\S+)`[^\n]*\n\n```(?:ts|bash)\n(.+?)^```$/gms)];

  it('names the file of each piece of code', () => {
    expect(quotes).toHaveLength(guide.match(/^```(?:ts|bash)$/gm)?.length ?? NaN);
  });

  it.each(quotes.map(([, path = '', quoted = '']) => [path, quoted]))('quotes %s as it is', (path, quoted) => {
    expect(quoted.split(/^ *\/\/ …\n/m).filter((part) => !read(path).includes(part))).toEqual([]);
  });
});

describe('the rules themselves', () => {
  it.each([
    ['an import that goes up', 'src/ssh/read.ts', "import { x } from '../jobs/run/state.ts';"],
    ['a folder that the tree lacks', 'src/helpers/x.ts', ''],
    ['a module that imports another', 'src/modules/redis/index.ts', "import { x } from '../rabbitmq/index.ts';"],
    ['the bot behind the public API of jobs', 'src/bot/app.ts', "import { x } from '../jobs/store/run-log.ts';"],
    ['a post outside of the delivery', 'src/bot/reporters/run.ts', 'await clients.posting.chat.postMessage(message);'],
    ['an upload outside of the delivery', 'src/bot/reporters/run.ts', 'await clients.posting.filesUploadV2(file);'],
    ["a post with Bolt's helpers", 'src/bot/listeners/index.ts', 'app.command(name, async ({ ack, respond }) => {});'],
    ['a part of the delivery used alone', 'src/bot/app.ts', "import { send } from './delivery/slack-calls.ts';"],
    ['a package outside its folder', 'src/jobs/engine.ts', "import type { x } from '@slack/bolt';"],
    ['a package loaded late', 'src/bot/app.ts', "const x = await import('node-ssh');"],
    ['src reaching into the sandbox', 'src/cli/main.ts', "import { x } from '../sandbox/demo.ts';"],
    ['the environment read outside config/', 'src/jobs/engine.ts', 'const home = process.env.HOME;'],
    ["the machine's clock in a worker", 'src/jobs/engine.ts', 'const nowMs = Date.now();'],
    ['shell beside TypeScript', 'src/modules/redis/deploy.sh', ''],
    ['a presenter that tests a verb', 'src/presenters/run/plan.ts', "if (state.plan.verb === 'adopt') return [];"],
    ['a terminal that takes a verb from a plan', 'src/terminal/follow.ts', 'const { module, verb } = state.plan;'],
    [
      'a presenter that unpacks a verb',
      'src/presenters/digest.ts',
      'const show = ({ plan: { verb } }: RunState) => 1;',
    ],
    ["a bot that tests a plan's title", 'src/bot/app.ts', "const isBackup = plan.title.startsWith('backup');"],
    ['an engine that tests a verb', 'src/jobs/worker/advance.ts', 'const { verb } = plan;'],
    ['a private word', 'src/jobs/engine.ts', 'export interface DeployMaterial {}'],
  ])('see %s', (_what, path, text) => {
    expect(findViolations([{ path, text }])).toHaveLength(1);
  });

  it('see a file that is too long, and a folder that is too full', () => {
    expect(faultsOfSize([{ path: 'src/jobs/engine.ts', text: 'a\n'.repeat(401) }])).toHaveLength(1);
    const full = Array.from({ length: 21 }, (_, number) => ({ path: `test/jobs/${number}.test.ts`, text: '' }));
    expect(faultsOfSize(full)).toHaveLength(1);
  });
});
