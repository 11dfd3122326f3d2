import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { DefectError } from '../../../src/core/errors.ts';
import { sha256 } from '../../../src/core/hash.ts';
import { MODULES as REGISTRY } from '../../../src/modules/index.ts';
import { assembleScript, listLibraries, pathOfScript } from '../../../src/modules/shared/assemble-script.ts';
import { listScripts } from '../evaluation/scripts.ts';

const MODULES = join(import.meta.dirname, '../../../src/modules');
const MODULES_BY_NAME = new Map(REGISTRY.map((module) => [module.name, module]));
const all = readdirSync(MODULES, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.sh'));
const isLibrary = (path: string): boolean => path.includes('/scripts/lib/');
const libraries = all.filter(isLibrary);
/** As plans name them: `redis/deploy-server.sh`. */
const scripts = listScripts();
const readText = (path: string): string => readFileSync(join(MODULES, path), 'utf8');
const readOwnText = (script: string): string => readText(pathOfScript(script));

/** What a reader must find in the first comment of each script. */
const HEADER = ['Purpose:'];

/** The header's faults, by what is missing. */
function listMissingFields(text: string): string[] {
  const head = text.split('\n\n')[0] ?? '';
  return HEADER.filter((entry) => !head.includes(`# ${entry}`));
}

/** The libraries that a script of this module may need. */
function withinReach(module: string): string[] {
  const { requires = [], backups } = MODULES_BY_NAME.get(module) ?? {};
  return libraries.filter((path) => {
    if (backups !== undefined && path === 'backup/scripts/lib/transfer.sh') return true;
    const [owner = ''] = path.split('/');
    return [module, 'shared'].includes(owner) || (requires.includes(owner) && !path.endsWith('/node.sh'));
  });
}

/** The words of shell code, without comments and without a variable of curl that is named like one of our functions. */
const listWords = (code: string): string[] => code.replace(/#.*|%\{http_code\}/g, '').match(/\w+/g) ?? [];

const functions = libraries.flatMap((file) =>
  readText(file)
    .split(/^(?=\w+\(\) [{(])/m)
    .slice(1)
    .map(listWords)
    .map(([name, ...words]) => ({ file, name, words })),
);

/** The libraries whose functions a script calls, or those functions call in turn. */
function reachedFrom(module: string, text: string): Set<string> {
  const files = withinReach(module);
  const callable = functions.filter(({ file }) => files.includes(file));
  const mentioned = new Set(listWords(text));
  const reached = new Set<string>();
  for (const word of mentioned) {
    for (const { file, words } of callable.filter(({ name }) => name === word)) {
      reached.add(file);
      for (const next of words) mentioned.add(next);
    }
  }
  return reached;
}

describe('every script', () => {
  it.each(all)('%s says in its header what it does to a host', (path) => {
    expect(listMissingFields(readText(path))).toEqual([]);
  });

  it('names its secrets in one line, and takes no arguments', () => {
    expect(scripts.filter((path) => assembleScript(path).text.split('# Secrets:').length > 2)).toEqual([]);
    const isOdd = (line: string) => /^# (Arguments:|Secrets:(?!( [A-Z][A-Z_]*\??)+$))/.test(line);
    expect(all.filter((path) => readText(path).split('\n').some(isOdd))).toEqual([]);
  });

  it('defines no function twice, which would silently replace that of a library', () => {
    const twice = scripts.flatMap((path) => {
      const names: string[] = assembleScript(path).text.match(/^\w+(?=\(\) [{(])/gm) ?? [];
      return names.filter((name, index) => names.indexOf(name) !== index).map((name) => `${path}: ${name}`);
    });
    expect(twice).toEqual([]);
  });

  it('has no two Python files with the same name, because one would silently replace the other', () => {
    const twice = scripts.flatMap((script) => {
      const paths = listLibraries(script).filter((path) => path.endsWith('.py'));
      return paths.filter((path) => paths.some((other) => other !== path && basename(other) === basename(path)));
    });
    expect(twice).toEqual([]);
  });

  it('reports a missing header field', () => {
    expect(listMissingFields('#!/bin/bash\n\ntrue\n')).toEqual(['Purpose:']);
  });

  it.each(scripts)(
    '%s names in `needs` all shell whose functions it can come to call, and only of modules that its own requires',
    (path) => {
      const [module = ''] = path.split('/');
      const needed = listLibraries(path).filter((library) => library.endsWith('.sh'));
      expect([...reachedFrom(module, readOwnText(path))].filter((library) => !needed.includes(library))).toEqual([]);
      expect(needed.filter((library) => !withinReach(module).includes(library))).toEqual([]);
    },
  );

  it.each(scripts)('%s needs the file of each Python function that it calls', (path) => {
    const { text } = assembleScript(path);
    const files = listLibraries(path).filter((library) => library.endsWith('.py'));
    const isDefined = ([, file, name]: RegExpExecArray): boolean =>
      files.some((one) => one.endsWith(`/${file}.py`) && readText(one).includes(`\ndef ${name}(`));
    const calls = [...text.matchAll(/^[^#\n]*?\b(?:run_python|ask_app "\$\w+") (\w+)\.(\w+)/gm)];
    expect(calls.filter((call) => !isDefined(call)).map(([line]) => line)).toEqual([]);
  });

  it.each(scripts)('%s gives its secrets to no program as an argument or in the environment', (path) => {
    const lines = assembleScript(path).text.split('\n');
    // --askpass reads it from stdin, and the socket of a scratch copy needs none.
    const passing = /\bexport\b.*PASSWORD|redis-cli(?!.*--askpass| -s )/;
    expect(lines.filter((line) => passing.test(line) && !line.startsWith('#'))).toEqual([]);
  });
});

describe('assembling a script', () => {
  it('puts the shared shell before the script and hashes what will run', () => {
    const { text, hash } = assembleScript('redis/status-server.sh');
    expect(text.startsWith(`# KeyBuzz script redis/status-server.sh\n${readText('shared/scripts/lib/lib.sh')}`)).toBe(
      true,
    );
    expect(text.endsWith(readOwnText('redis/status-server.sh'))).toBe(true);
    expect(hash).toBe(sha256(text));
    expect(assembleScript('redis/status-server.sh')).toBe(assembleScript('redis/status-server.sh'));
  });

  it('takes a shared script where the module has none of that name', () => {
    expect(assembleScript('redis/remove.sh').text.endsWith(readText('shared/scripts/remove.sh'))).toBe(true);
  });

  it.each(['redis/no-such.sh', '../redis/x.sh', 'lib.sh', '/etc/passwd'])('refuses %s', (path) => {
    expect(() => assembleScript(path)).toThrow(DefectError);
  });
});
