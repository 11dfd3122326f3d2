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
