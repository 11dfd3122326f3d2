import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { transform } from 'esbuild';

const TESTS = new URL('..', import.meta.url).href;
const GLOBALS = new URL('globals.js', import.meta.url).href;

/** Reloads the files in test/ for each test file, since they may hold state and declare hooks; the rest is shared. */
export async function resolve(specifier, context, next) {
  const found = specifier === '@jest/globals' ? { url: GLOBALS, shortCircuit: true } : await next(specifier, context);
  const { search } = new URL(context.parentURL ?? TESTS);
  return found.url.startsWith(TESTS) && search !== ''
    ? { ...found, url: found.url.replace(/(\?.*)?$/, search) }
    : found;
}

const compiled = new Map();

function compile(path) {
  return transform(readFileSync(path, 'utf8'), {
    loader: 'ts',
    sourcefile: path,
    sourcemap: 'inline',
    sourcesContent: false,
    tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
  });
}

/** Strips the types of each file once, however often it is reloaded. */
export async function load(url, context, next) {
  if (!new URL(url).pathname.endsWith('.ts')) return next(url, context);
  const path = fileURLToPath(url);
  if (!compiled.has(path)) compiled.set(path, compile(path));
  return { format: 'module', source: (await compiled.get(path)).code, shortCircuit: true };
}
