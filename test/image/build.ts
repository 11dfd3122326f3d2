import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { install, NODE } from '../helpers/conda.ts';
import { CERTIFICATES, inRoot, makeRoot, must, type User } from './root.ts';
import { execForm, readStages, ROOT, type Instruction } from './stages.ts';

// `npm run test:image`: does by hand what `docker build` would do with the Dockerfile, in fresh Debian roots, and then
// starts what came out. Needs root, mmdebstrap, micromamba, and a way to the registries.

interface Built {
  root: string;
  workdir: string;
  environment: Record<string, string>;
  user: User;
}

/** Unlike the official image's Node, it would read OpenSSL's settings from where it was installed, in root's home. */
const FOR_CONDA_NODE = { OPENSSL_CONF: '/dev/null' };

function inside(built: Built, argv: readonly string[], extra: Record<string, string> = {}): string[] {
  const program = ['sh', '-c', 'cd "$0" && exec "$@"', built.workdir, ...argv];
  return inRoot(built.root, built.user, { ...FOR_CONDA_NODE, ...built.environment, ...extra }, program);
}

function copy(built: Built, { flags, words }: Instruction, stages: ReadonlyMap<string, Built>): void {
  const from = flags.from === undefined ? ROOT : (stages.get(flags.from)?.root ?? '');
  const to = words.at(-1) ?? '';
  const target = `${built.root}${built.workdir}/${to}`;
  mkdirSync(to.endsWith('/') ? target : dirname(target), { recursive: true });
  for (const source of words.slice(0, -1)) must(['cp', '-a', join(from, source), target], `COPY ${source}`);
}

function carryOut(built: Built, instruction: Instruction, stages: ReadonlyMap<string, Built>): void {
  const { keyword, words } = instruction;
  const [first = ''] = words;
  if (keyword === 'WORKDIR') {
    built.workdir = first;
    mkdirSync(join(built.root, first), { recursive: true });
  } else if (keyword === 'ENV') {
    for (const each of words) built.environment[each.split('=')[0] ?? ''] = each.split('=').slice(1).join('=');
  } else if (keyword === 'USER') built.user = first === 'node' ? 'node' : 'root';
  else if (keyword === 'COPY') copy(built, instruction, stages);
  else if (keyword === 'RUN') must(inside(built, ['sh', '-c', first], CERTIFICATES), `RUN ${first}`);
  else if (!['CMD', 'ENTRYPOINT', 'HEALTHCHECK'].includes(keyword)) throw new Error(`${keyword} is not known here.`);
}

/** The image must start as the user `node`, list the errors of an empty configuration, and be unable to write its code. */
function tryOut(built: Built, instructions: readonly Instruction[]): void {
  const findArgument = (keyword: string) => instructions.find((each) => each.keyword === keyword)?.words[0] ?? '';
  const entry = execForm(findArgument('ENTRYPOINT'));
  const help = must(inside(built, [...entry, ...execForm(findArgument('CMD'))]), 'the image without a command');
  if (!help.includes('keybuzz')) throw new Error('The help does not come.');
  for (const [role, variable] of Object.entries({ bot: 'SLACK_BOT_TOKEN', worker: 'KEYBUZZ_SSH_KEY' })) {
    const faults = must(inside(built, [...entry, role]), `${role} without a configuration`, 78);
    if (!faults.includes(variable)) throw new Error(`${role} does not list its faults: ${faults}`);
  }
  must(inside(built, execForm(findArgument('HEALTHCHECK'))), 'the health check where nothing runs', 1);
  must(inside(built, ['touch', '/app/dist/cli.js']), 'the code is not the user’s to write', 1);
  const sizes = must(['du', '-sm', join(built.root, 'app')], 'size');
  process.stdout.write(`/app has ${sizes.split('\t')[0] ?? '?'} MB\n`);
}

const directory = mkdtempSync(join(tmpdir(), 'keybuzz-image-'));
try {
  const base = join(directory, 'base');
  makeRoot(base, [], await install(NODE));
  const stages = new Map<string, Built>();
  for (const { name, instructions } of readStages()) {
    const built: Built = { root: join(directory, name || 'last'), workdir: '/', environment: {}, user: 'root' };
    must(['cp', '-a', base, built.root], `FROM, stage ${name || 'last'}`);
    for (const instruction of instructions) carryOut(built, instruction, stages);
    if (name === '') tryOut(built, instructions);
    stages.set(name, built);
  }
  process.stdout.write(`${readFileSync(join(ROOT, 'Dockerfile'), 'utf8').split('\n').length} lines carried out\n`);
} finally {
  rmSync(directory, { recursive: true, force: true });
}
