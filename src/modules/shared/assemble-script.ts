import { existsSync, readFileSync } from 'node:fs';
import { DefectError } from '../../core/errors.ts';
import { sha256 } from '../../core/hash.ts';
import { projectFile } from '../../core/project-file.ts';

/** A script as it will run, after the libraries it needs; `hash` is the SHA-256 (hex) of `text`. */
export interface AssembledScript {
  text: string;
  hash: string;
}

const SCRIPT_NAME = /^[a-z0-9-]+\/[a-z0-9-]+\.sh$/;
const LIBRARY_NAME = /^([a-z0-9-]+\/)?[a-z0-9-]+\.sh$/;

/** The line in which a script or library names the libraries it needs, in order. */
const NEEDS_LINE = /^# needs: (.+)$/m;

/** A truncated script does nothing without this line. Bash reads the script from stdin, so `main` must not. */
const LAST_LINE = 'main "$@" </dev/null';

const cache = new Map<string, AssembledScript>();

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
  const text = [`# KeyBuzz script ${script}`, ...listLibraries(script).map(load), own].join('\n');
  const result = { text, hash: sha256(text) };
  cache.set(script, result);
  return result;
}

/** Path below src/modules of a module's script: in its own `scripts/`, else in `shared/scripts/`. */
export function pathOfScript(script: string): string {
  const own = script.replace('/', '/scripts/');
  return existsSync(projectFile(`src/modules/${own}`)) ? own : script.replace(/.*\//, 'shared/scripts/');
}

/** Paths below src/modules of the libraries that a script needs, each once and after those that it needs itself. */
export function listLibraries(script: string): string[] {
  const [module = ''] = script.split('/');
  const listNeeded = (path: string): string[] => {
    const names = NEEDS_LINE.exec(load(path))?.[1]?.trim().split(/\s+/) ?? [];
    return names.map((name) => pathOfLibrary(name, module)).flatMap((library) => [...listNeeded(library), library]);
  };
  return [...new Set(listNeeded(pathOfScript(script)))];
}

/**
 * Path below src/modules of a library that a script of `module` needs: in the module's own `scripts/lib/`, else in
 * `shared/scripts/lib/`. `mariadb/accounts.sh` names a library of another module.
 */
export function pathOfLibrary(library: string, module: string): string {
  if (!LIBRARY_NAME.test(library)) throw defect(`A script of ${module} needs ${library}, which is not a library.`);
  if (library.includes('/')) return library.replace('/', '/scripts/lib/');
  const own = `${module}/scripts/lib/${library}`;
  return existsSync(projectFile(`src/modules/${own}`)) ? own : `shared/scripts/lib/${library}`;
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
