import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { DefectError } from '../../core/errors.ts';
import { sha256 } from '../../core/hash.ts';
import { projectFile } from '../../core/project-file.ts';
import { quote } from '../../core/quote.ts';

/** A script as it will run, after the libraries it needs; `hash` is the SHA-256 (hex) of `text`. */
export interface AssembledScript {
  text: string;
  hash: string;
}

const SCRIPT_NAME = /^[a-z0-9-]+\/[a-z0-9-]+\.sh$/;
const LIBRARY_NAME = /^([a-z0-9-]+\/)?([a-z0-9-]+\.sh|[a-z0-9_]+\.py)$/;

/** The line in which a script or library names the libraries it needs, in order. */
const NEEDS_LINE = /^# needs: (.+)$/m;

/** A Python file also needs those of our files that it imports. */
const IMPORT_LINE = /^ *(?:from|import) (\w+)/gm;

/** A truncated script does nothing without this line. Bash reads the script from stdin, so `main` must not. */
const LAST_LINE = 'main "$@" </dev/null';

const cache = new Map<string, AssembledScript>();
const ownLibraries = new Map<string, string[]>();

/**
 * A module's script, such as `redis/deploy-server.sh`, after a line with that name and its libraries. Each is read
 * once per process, so that a plan's hash matches what runs. Throws DefectError when a file is missing or malformed.
 */
export function assembleScript(script: string): AssembledScript {
  const cached = cache.get(script);
  if (cached !== undefined) return cached;
  if (!SCRIPT_NAME.test(script)) throw defect(`${script} is not a script of a module.`);
  const own = load(pathOfScript(script));
  if (!own.endsWith(`\n${LAST_LINE}\n`)) throw defect(`The script ${script} does not end with the line ${LAST_LINE}.`);
  const text = [`# KeyBuzz script ${script}`, ...listLibraries(script).map(loadLibrary), own].join('\n');
  const result = { text, hash: sha256(text) };
  cache.set(script, result);
  return result;
}

/** Path below src/modules of a module's script: in its own `scripts/`, else in `shared/scripts/`. */
export function pathOfScript(script: string): string {
  const own = script.replace('/', '/scripts/');
  return exists(own) ? own : script.replace(/.*\//, 'shared/scripts/');
}

/** Paths below src/modules of the libraries that a script needs, each once and after those that it needs itself. */
export function listLibraries(script: string): string[] {
  return resolveNeeds(readNeeds(pathOfScript(script)), findOwner(script));
}

/** The same for these names in a `# needs:` line of `module`. */
export function resolveNeeds(names: readonly string[], module: string): string[] {
  const paths = new Set<string>();
  const visit = (name: string) => {
    const path = pathOfLibrary(name, module);
    if (paths.has(path)) return;
    readNeeds(path).forEach(visit);
    paths.add(path);
  };
  names.forEach(visit);
  return [...paths];
}

function readNeeds(path: string): string[] {
  const named = NEEDS_LINE.exec(load(path))?.[1]?.trim().split(/\s+/).flatMap(expandWildcard) ?? [];
  if (path.endsWith('.sh')) return named;
  const imported = [...load(path).matchAll(IMPORT_LINE)]
    .map(([, name]) => pathOfLibrary(`${name}.py`, findOwner(path)))
    .filter(exists);
  return [...named, ...imported.map(nameLibrary)];
}

/** In a `# needs:` line, `*_driver.py` stands for the libraries of all modules whose names end in `_driver.py`. */
function expandWildcard(name: string): string[] {
  if (!name.startsWith('*')) return [name];
  const paths = readdirSync(projectFile('src/modules')).flatMap(listOwnLibraries);
  return paths.filter((path) => path.endsWith(name.slice(1))).map(nameLibrary);
}

function nameLibrary(path: string): string {
  return `${findOwner(path)}/${basename(path)}`;
}

/** A library as shell. A Python file becomes an entry of PYTHON_FILES, for scripts/lib/python.sh. */
export function loadLibrary(path: string): string {
  return path.endsWith('.py') ? `declare -A PYTHON_FILES[${basename(path)}]=${quote(load(path))}\n` : load(path);
}

/**
 * Returns the path below src/modules of a library that a script of `module` needs. The library may be anywhere in the
 * module's own `scripts/lib/`, or else in that of `shared`, or else in that of `backup`, on which backup drivers are
 * built. `mariadb/accounts.sh` names a library of another module.
 */
function pathOfLibrary(library: string, module: string): string {
  if (!LIBRARY_NAME.test(library)) throw defect(`A script of ${module} needs ${library}, which is not a library.`);
  const [owner, name] = library.includes('/') ? [findOwner(library), basename(library)] : [module, library];
  const paths = [owner, 'shared', 'backup'].flatMap(listOwnLibraries);
  return paths.find((path) => basename(path) === name) ?? `shared/scripts/lib/${name}`;
}

function listOwnLibraries(module: string): string[] {
  const cached = ownLibraries.get(module);
  if (cached !== undefined) return cached;
  const folder = `${module}/scripts/lib`;
  const names = exists(folder)
    ? readdirSync(projectFile(`src/modules/${folder}`), { recursive: true, encoding: 'utf8' })
    : [];
  const paths = names.map((name) => `${folder}/${name}`);
  ownLibraries.set(module, paths);
  return paths;
}

function findOwner(path: string): string {
  return path.slice(0, path.indexOf('/'));
}

function exists(path: string): boolean {
  return existsSync(projectFile(`src/modules/${path}`));
}

function load(path: string): string {
  try {
    return readFileSync(projectFile(`src/modules/${path}`), 'utf8');
  } catch (cause) {
    throw defect(`Can't read the script src/modules/${path}.`, cause);
  }
}

function defect(message: string, cause?: unknown): DefectError {
  return new DefectError(message, {
    code: 'KEYBUZZ_SCRIPT_DEFECT',
    fix: 'Reinstall KeyBuzz, as files of src/modules may be missing.',
    cause,
  });
}
