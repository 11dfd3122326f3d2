import { cp, mkdir, mkdtemp, readdir, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, normalize } from 'node:path';
import { build } from 'esbuild';
import { PROGRAM_DIRECTORY } from '../src/config/installation.ts';
import { projectFile } from '../src/core/project-file.ts';
import { runProgram } from '../src/process/program.ts';
import { install, isAvailable, NODE } from '../test/helpers/conda.ts';

/** The bundle leaves out ssh2, and so what that needs. */
const LIBRARIES = ['ssh2', 'asn1', 'bcrypt-pbkdf', 'safer-buffer', 'tweetnacl'];

/** Of a Node's shared libraries, only these may be the host's. */
const SYSTEM_LIBRARY = /^lib(c|m|dl|rt|pthread|stdc\+\+|gcc_s)\.so/;

const COMPLETIONS = {
  bash: 'usr/share/bash-completion/completions/keybuzz',
  zsh: 'usr/share/zsh/vendor-completions/_keybuzz',
};

const copy = (from: string, to: string) => cp(from, to, { recursive: true, dereference: true });

/** Copies those files below a folder of the project whose relative path matches. */
async function copyMatching(folder: string, wanted: RegExp, target: string): Promise<void> {
  const files = await readdir(projectFile(folder), { recursive: true });
  for (const file of files.filter((one) => wanted.test(one))) {
    await copy(projectFile(join(folder, file)), join(target, folder, file));
  }
}

async function fetchNode(): Promise<string> {
  if (isAvailable(NODE)) return join(await install(NODE), 'bin/node');
  throw new Error(
    'The package needs a Node 24. Install micromamba, or set KEYBUZZ_NODE to the `node` of an official build.',
  );
}

/** Copies Node with the libraries from its own `lib`, where it finds them again. Returns the copy's path. */
async function copyNode(source: string, target: string): Promise<string> {
  const version = (await runProgram(source, ['--version']).catch(() => '')).trim();
  if (!version.startsWith('v24.')) throw new Error(`${source} is not Node 24. Correct KEYBUZZ_NODE, or leave it out.`);
  const node = await realpath(source);
  await copy(node, join(target, 'bin/node'));
  for (const [, name = '', path = ''] of (await runProgram('ldd', [node])).matchAll(/^\s*(\S+) => (.*) \(/gm)) {
    if (normalize(path) === join(node, '../../lib', name)) await copy(path, join(target, 'lib', name));
    else if (!SYSTEM_LIBRARY.test(name)) {
      throw new Error(
        `${source} needs this machine's ${name}. Set KEYBUZZ_NODE to an official build, or leave it out.`,
      );
    }
  }
  return join(target, 'bin/node');
}

async function copyProgram(home: string): Promise<void> {
  await copyMatching('dist', /^[^/]+\.js$/, home);
  await copyMatching('src', /\/scripts\/.*\.(?!pyc)\w+$/, home);
  // Without ssh2's optional native code, which was compiled for another Node.
  for (const name of LIBRARIES) {
    await copyMatching(`node_modules/${name}`, /^(?!test|examples)(.*\.js|package\.json|LICENSE)$/, home);
  }
  for (const file of ['manifest.json', 'inventory/platform.yaml']) await copy(projectFile(file), join(home, file));
}

/** Saves Node's heap with the terminal's code loaded (docs/decisions/0086-one-package.md). */
async function buildSnapshot(node: string, home: string): Promise<void> {
  const script = join(home, 'dist/snapshot.cjs');
  await build({
    entryPoints: [projectFile('packaging/snapshot/entry.ts')],
    outfile: script,
    bundle: true,
    minifyWhitespace: true,
    platform: 'node',
    // Other commands load these.
    external: ['./mcp.ts', './processes.ts', './recovery.ts', './setup.ts'],
    alias: { tls: projectFile('packaging/snapshot/lazy-tls.ts') },
    define: { 'import.meta.dirname': JSON.stringify(`${PROGRAM_DIRECTORY}/dist`) },
    logLevel: 'error',
  });
  await runProgram(node, ['--snapshot-blob', join(home, 'dist/cli.blob'), '--build-snapshot', script]);
  await rm(script);
}

/** Bundles the program that preinst runs. It is a control file, because preinst runs before any other file is unpacked. */
async function buildUpgradeCheck(root: string): Promise<void> {
  await build({
    entryPoints: [projectFile('packaging/refuse-open-runs.ts')],
    outfile: join(root, 'DEBIAN/refuse-open-runs.cjs'),
    bundle: true,
    minifyWhitespace: true,
    platform: 'node',
    define: { 'import.meta.dirname': JSON.stringify(`${PROGRAM_DIRECTORY}/dist`) },
    logLevel: 'error',
  });
}

async function copySystemFiles(root: string): Promise<void> {
  await copy(projectFile('packaging/keybuzz'), join(root, 'usr/bin/keybuzz'));
  for (const unit of await readdir(projectFile('packaging/units'))) {
    const target = join(root, 'usr/lib/systemd/system', unit);
    await copy(projectFile(`packaging/units/${unit}`), target);
    await copy(projectFile('packaging/hardening.conf'), `${target}.d/hardening.conf`);
  }
  await copy(projectFile('packaging/debian'), join(root, 'DEBIAN'));
  await copy(projectFile('CHANGELOG.md'), join(root, 'usr/share/doc/keybuzz/CHANGELOG.md'));
  for (const folder of ['docs', 'inventory', 'src'])
    await copyMatching(folder, /\.md$/, join(root, 'usr/share/doc/keybuzz'));
  for (const [shell, path] of Object.entries(COMPLETIONS)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(
      join(root, path),
      await runProgram(process.execPath, [projectFile('dist/cli.js'), 'completion', shell]),
    );
  }
}

interface PackageOptions {
  /** Where the package goes. */
  directory: string;
  /** Default: Node 24 from conda-forge. */
  node?: string | undefined;
  /** Default: that of package.json. */
  version?: string;
}

/** Packs the program in dist/ with its own Node, and returns the path of the .deb. Needs dpkg-deb, but not root. */
export async function buildPackage(options: PackageOptions): Promise<string> {
  const project = JSON.parse(await readFile(projectFile('package.json'), 'utf8')) as { version: string };
  const { directory, version = project.version } = options;
  const architecture = (await runProgram('dpkg', ['--print-architecture'])).trim();
  const root = await mkdtemp(join(tmpdir(), 'keybuzz-package-'));
  try {
    const home = join(root, PROGRAM_DIRECTORY);
    const node = await copyNode(options.node ?? (await fetchNode()), join(home, 'node'));
    await copyProgram(home);
    await writeFile(join(home, 'package.json'), JSON.stringify({ type: 'module', version }));
    await buildSnapshot(node, home);
    await copySystemFiles(root);
    await buildUpgradeCheck(root);
    const kibibytes = parseInt(await runProgram('du', ['-sk', root]));
    const fields = `Version: ${version}\nArchitecture: ${architecture}\nInstalled-Size: ${kibibytes}\n`;
    await writeFile(join(root, 'DEBIAN/control'), fields, { flag: 'a' });
    await runProgram('chmod', ['-R', 'u=rwX,go=rX', root]);
    const file = join(directory, `keybuzz_${version}_${architecture}.deb`);
    await runProgram('dpkg-deb', ['--root-owner-group', '-Zzstd', '--build', root, file]);
    return file;
  } finally {
    await rm(root, { recursive: true });
  }
}
