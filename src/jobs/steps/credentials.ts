import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { IMPORT_COPY } from '../../config/installation.ts';
import { ConfigError, explainError, getOsCode, isMissing } from '../../core/errors.ts';
import { visibleText, unquote } from '../../core/visible-text.ts';
import { Secret } from '../../core/secret.ts';
import { writeAtomically } from '../../core/files.ts';
import { readShellVariables } from '../../core/shell-variables.ts';
import { listNames } from '../../core/text.ts';
import type { CheckResult } from '../../modules/contract/checks.ts';
import type { CredentialSpec, Module } from '../../modules/contract/module.ts';

const octal = (mode: number): string => `0${mode.toString(8).padStart(3, '0')}`;

/**
 * Where credentials come from that a module's file lacks: random ones for a deploy, or the files of the running fleet for
 * a module that has no file yet.
 */
export type Fallback = 'generated' | 'imported';

/** The modules' credentials on the worker. Values only leave this file as Secret. */
export interface Credentials {
  /**
   * The credentials of the specs that exist; writes nothing. Throws ConfigError for a file that others may read, or that
   * can't be parsed.
   */
  load(module: string, specs: readonly CredentialSpec[], fallback?: Fallback): Promise<Map<string, Secret>>;
  /** Like `load`, and adds those of the fallback to the module's file. */
  save(module: string, specs: readonly CredentialSpec[], fallback: Fallback): Promise<Map<string, Secret>>;
  /** What `save` would import, each with the path of its file. Throws ConfigError when one is missing there. */
  listImports(module: string, specs: readonly CredentialSpec[]): Promise<{ name: string; from: string }[]>;
  /**
   * To redact them: the values in all our files and those of the running fleet that belong to the specs, or are named
   * like a secret. Throws ConfigError when a file can't be read.
   */
  loadAll(specs: readonly CredentialSpec[]): Promise<Secret[]>;
  /** The state of the directory and the modules' files, without values. Modules without credentials have no file. */
  survey(modules: readonly Pick<Module, 'name' | 'credentials' | 'isAdopted'>[]): Promise<CredentialsSurvey>;
}

/** Modes are permission bits, undefined for what doesn't exist. */
interface CredentialsSurvey {
  directory: string;
  directoryMode: number | undefined;
  files: {
    module: string;
    mode: number | undefined;
    /** Names of credentials that the file lacks. */
    missing: string[];
    /** Why it can't be read; empty when it can. */
    fault: string;
  }[];
}

async function readMode(path: string): Promise<number | undefined> {
  try {
    return (await stat(path)).mode & 0o777;
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
}

function fault(file: string, what: string, fix: string): ConfigError {
  return new ConfigError(`The credentials file ${file} ${what}.`, { code: 'KEYBUZZ_CREDENTIALS_INVALID', fix });
}

/** `NAME=value`, also after `export` and before a comment. */
const ASSIGNMENT = /^(?:export\s+)?([A-Z][A-Z0-9_]*)=([\x21-\x7e]+)(?:\s+#.*)?$/;

/** Parses `NAME=value` lines; blank lines and `#` comments are skipped. Errors name the line, never its text. */
export function parseCredentials(text: string, file: string): Map<string, Secret> {
  const found = new Map<string, Secret>();
  for (const [index, line] of text.split('\n').entries()) {
    if (/^\s*(?:#|$)/.test(line)) continue;
    const [, name, written = ''] = ASSIGNMENT.exec(line.trim()) ?? [];
    const value = unquote(written);
    if (value === undefined) {
      throw fault(
        file,
        `has an unmatched quote in line ${index + 1}`,
        'Put one pair of quotes around the value, or none.',
      );
    }
    if (name === undefined || value === '') {
      throw fault(file, `is invalid in line ${index + 1}`, 'Write NAME=value, in printable ASCII, without spaces.');
    }
    if (found.has(name)) {
      throw fault(file, `has ${name} twice (again in line ${index + 1})`, 'Keep the line with the value in use.');
    }
    found.set(name, new Secret(name, value));
  }
  return found;
}

/** The line that `parseCredentials` reads as this secret. */
function formatCredential(secret: Secret): string {
  const value = secret.reveal();
  const quoted = value.includes("'") ? `"${value.replace(/["\\$`]/g, '\\$&')}"` : `'${value}'`;
  const written = /^[\w.+/=-]+$/.test(value) ? value : quoted;
  return `${secret.name}=${written}\n`;
}

/** A credentials file: its text, which is kept when something is added, and its parsed values. */
interface CredentialsFile {
  text: string;
  secrets: Map<string, Secret>;
}

async function read(file: string): Promise<CredentialsFile | undefined> {
  let text: string;
  try {
    const { mode } = await stat(file);
    if ((mode & 0o077) !== 0) {
      throw fault(file, `can be read by others (mode ${octal(mode & 0o777)})`, `Run: chmod 600 ${file}`);
    }
    text = visibleText(await readFile(file));
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return undefined;
    const fix = "Make it a file that belongs to the worker's user, with mode 0600.";
    throw fault(file, `can't be read (${code ?? 'unknown error'})`, fix);
  }
  return { text, secrets: parseCredentials(text, file) };
}

/** Writes a file atomically. With `isNew`, returns false when another worker has created it first. */
async function write(path: string, text: string, isNew: boolean): Promise<boolean> {
  try {
    await writeAtomically(path, text, { mode: 0o600, isNew });
    return true;
  } catch (error) {
    if (getOsCode(error) === 'EEXIST') return false;
    throw error;
  }
}

/** The file and variable that a credential is imported from; undefined when it isn't. */
function findSource(directory: string | undefined, { importedFrom }: CredentialSpec) {
  const [file, variable] = importedFrom?.split(':') ?? [];
  if (directory === undefined || file === undefined || variable === undefined) return undefined;
  return { file: join(directory, file), variable };
}

const byOwner = (module: string, specs: readonly CredentialSpec[]) =>
  new Map(specs.map(({ of = module }) => [of, specs.filter((spec) => (spec.of ?? module) === of)]));

/** The originals stay where `setup` found them. */
async function removeCopies(specs: readonly CredentialSpec[]): Promise<void> {
  const files = specs.flatMap((spec) => findSource(IMPORT_COPY, spec)?.file ?? []);
  await Promise.all(files.map((file) => rm(file, { force: true })));
}

/** Reads a variable of a shell script. Throws ConfigError with the line of a value that can't be read. */
async function readImported(directory: string | undefined, spec: CredentialSpec): Promise<Secret | undefined> {
  const source = findSource(directory, spec);
  if (source === undefined) return undefined;
  const text = await readFile(source.file).then(visibleText, (error: unknown) => {
    const { code = 'unknown error' } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return '';
    throw fault(source.file, `can't be read (${code})`, "Let the worker's user read it.");
  });
  const assignment = readShellVariables(text).get(source.variable);
  if (assignment === undefined || assignment.value === '') return undefined;
  const { line, value } = assignment;
  const where = `sets ${source.variable} in line ${line}`;
  if (value === undefined) {
    const fix = 'Write the value itself there, in single quotes, then try again.';
    throw fault(source.file, `${where} in a way that KeyBuzz can't read without running it`, fix);
  }
  if (!/^[\x21-\x7e]+$/.test(value)) {
    const fix = 'Use printable ASCII without spaces, there and in the service.';
    throw fault(source.file, `${where} to a value with an unsupported character`, fix);
  }
  return new Secret(spec.name, value);
}

/** Every value in the `.env` files of a directory, whatever else they contain. */
async function readAll(directory: string | undefined): Promise<Secret[]> {
  if (directory === undefined) return [];
  const skipMissing = (error: unknown): never[] => {
    const { code = 'unknown error', path = directory } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return [];
    throw fault(path, `can't be read (${code})`, "Let the worker's user read it.");
  };
  const files = (await readdir(directory).catch(skipMissing)).filter((name) => name.endsWith('.env'));
  const texts = await Promise.all(files.map((name) => readFile(join(directory, name)).then(visibleText, skipMissing)));
  const assignments = texts.join('\n').matchAll(/(?<!\S)(\w+)=("[^"\n]*"(?!\S)|'[^'\n]*'(?!\S)|\S+)/g);
  const variables = texts.flat().flatMap((text) => [...readShellVariables(text)]);
  // Docker reads such a file literally, a shell doesn't.
  return [
    ...[...assignments].map(([, name = '', written = '']) => new Secret(name, unquote(written) ?? written)),
    ...variables.flatMap(([name, { value }]) => (value === undefined ? [] : new Secret(name, value))),
  ];
}

async function loadAll(directories: (string | undefined)[], specs: readonly CredentialSpec[]): Promise<Secret[]> {
  const declared = specs.flatMap(({ name, importedFrom, isName }) =>
    isName ? [] : [name, importedFrom?.split(':')[1]],
  );
  const all = (await Promise.all(directories.map(readAll))).flat();
  return all.filter(({ name }) => declared.includes(name) || /PASS|SECRET|TOKEN|COOKIE|KEY(?![A-Z])/i.test(name));
}

async function surveyFile(directory: string, module: string, names: readonly string[]) {
  const file = join(directory, `${module}.env`);
  const known = await read(file).catch((error: unknown) => explainError(error));
  const secrets = typeof known === 'string' ? undefined : known?.secrets;
  return {
    module,
    mode: await readMode(file),
    missing: names.filter((name) => secrets?.has(name) !== true),
    fault: typeof known === 'string' ? known : '',
  };
}

async function survey(directory: string, modules: Parameters<Credentials['survey']>[0]): Promise<CredentialsSurvey> {
  // A credential that belongs to another module (`of`) is only in that module's file.
  const specs = modules.flatMap(({ name, credentials }) => credentials.map((spec) => ({ of: name, ...spec })));
  const files = modules.flatMap(({ name, isAdopted }) => {
    const needed = specs.filter(({ of, bytes, importedFrom }) => of === name && (isAdopted ? importedFrom : bytes));
    return needed.length === 0 ? [] : [surveyFile(directory, name, [...new Set(needed.map((spec) => spec.name))])];
  });
  return { directory, files: await Promise.all(files), directoryMode: await readMode(directory) };
}

/**
 * Opens the credentials in a directory, which is created with mode 0700 when needed. `importDirectory` has the files of
 * the running fleet, and is only read.
 */
export function openCredentials(directory: string, importDirectory?: string): Credentials {
  const locateFile = (module: string) => join(directory, `${module}.env`);
  // Kept, so that a deploy saves the values that it previewed.
  const generated = new Map<string, Secret>();

  function generate(module: string, { name, bytes }: CredentialSpec): Secret | undefined {
    if (bytes === undefined) return undefined;
    const secret = generated.get(`${module} ${name}`) ?? new Secret(name, randomBytes(bytes).toString('hex'));
    generated.set(`${module} ${name}`, secret);
    return secret;
  }

  async function complete(module: string, specs: readonly CredentialSpec[], fallback: Fallback | undefined) {
    const file = await read(locateFile(module));
    const missing = specs.filter(({ name }) => file?.secrets.has(name) !== true);
    const found = missing.map(async (spec) => {
      // Another module's service may already run, and a generated password would hide the real one.
      const mayImport = fallback === 'imported' || (fallback === 'generated' && spec.of !== undefined);
      const imported = mayImport && file === undefined ? await readImported(importDirectory, spec) : undefined;
      return imported ?? (fallback === 'generated' ? generate(module, spec) : undefined);
    });
    return { file, added: (await Promise.all(found)).filter((secret) => secret !== undefined) };
  }

  const load: Credentials['load'] = async (module, specs, fallback) => {
    const secrets: Secret[] = [];
    for (const [owner, owned] of byOwner(module, specs)) {
      const { file, added } = await complete(owner, owned, fallback);
      secrets.push(...owned.flatMap(({ name }) => file?.secrets.get(name) ?? []), ...added);
    }
    return new Map(secrets.map((secret) => [secret.name, secret]));
  };

  const save: Credentials['save'] = async (module, specs, fallback) => {
    for (const [owner, owned] of byOwner(module, specs)) {
      const { file, added } = await complete(owner, owned, fallback);
      if (added.length === 0) continue;
      await mkdir(directory, { recursive: true, mode: 0o700 });
      const kept = file === undefined || file.text === '' ? '' : `${file.text.replace(/\n*$/, '')}\n`;
      const text = kept + added.map(formatCredential).join('');
      if (!(await write(locateFile(owner), text, file === undefined))) return save(module, specs, fallback);
      for (const { name } of added) generated.delete(`${owner} ${name}`);
    }
    if (fallback === 'imported' && importDirectory === IMPORT_COPY) await removeCopies(specs);
    return load(module, specs);
  };

  const listImports: Credentials['listImports'] = async (module, specs) => {
    const found = await load(module, specs, 'imported');
    const imports = [];
    for (const spec of specs) {
      const [source, own] = [findSource(importDirectory, spec), locateFile(spec.of ?? module)];
      if (source === undefined || (await readMode(own)) !== undefined) continue;
      const fix = `Set KEYBUZZ_IMPORT to the directory of your credentials, or write ${own} yourself.`;
      if (!found.has(spec.name)) throw fault(source.file, `is missing or has no ${source.variable}`, fix);
      imports.push({ name: spec.name, from: source.file });
    }
    return imports;
  };

  return {
    load,
    save,
    listImports,
    loadAll: (specs) => loadAll([directory, importDirectory], specs),
    survey: (modules) => survey(directory, modules),
  };
}

/** Whether every credential is there, in files that nobody else may read. `host` is the machine they are on. */
export function assessCredentials({ directory, directoryMode, files }: CredentialsSurvey, host: string): CheckResult {
  const faults = files.flatMap(({ module, mode, missing, fault }) => {
    if (fault !== '') return [fault];
    if (mode === undefined) return [];
    const lacks = missing.length === 0 ? [] : [`${missing.join(', ')} missing in ${module}.env`];
    return (mode & 0o177) === 0 ? lacks : [`${module}.env has mode ${octal(mode)}, not 0600`, ...lacks];
  });
  const absent = files
    .filter(({ mode, fault }) => mode === undefined && fault === '')
    .map(({ module }) => `${module}.env`);
  if (absent.length > 0) faults.push(`${listNames(absent)} ${absent.length === 1 ? 'is' : 'are'} missing`);
  if (directoryMode === undefined) faults.unshift(`${directory} is missing`);
  else if ((directoryMode & 0o077) !== 0) faults.unshift(`${directory} has mode ${octal(directoryMode)}, not 0700`);
  const good = files.filter(({ mode, missing, fault }) => mode !== undefined && missing.length === 0 && fault === '');
  const value = `${good.length}/${files.length}`;
  if (faults.length > 0) return { check: 'credentials', answer: 'fail', value, text: `${faults.join('; ')} (${host})` };
  const names = files.map(({ module }) => `${module}.env`).join(', ');
  const found = [`${directory} 0700`, `${names} 0600, complete`];
  return { check: 'credentials', answer: 'pass', value, text: `${found.join('; ')} (${host})` };
}
