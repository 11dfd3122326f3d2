// `npm run build`: bundles the program into dist/. With --page, also the demo's page.
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';

/** Globals that CommonJS packages expect. */
const COMMONJS = `
import { createRequire } from 'node:module';
const require = createRequire(import.meta.url);
const __dirname = import.meta.dirname;
`;

/** Builds beside the old program, so that a failed build leaves that one as it is. */
async function buildProgram() {
  mkdirSync('dist', { recursive: true });
  const outdir = mkdtempSync('dist/new-');
  try {
    await build({
      entryPoints: { cli: 'src/cli/main.ts', 'read-manifests': 'src/git/reader/main.ts' },
      outdir,
      bundle: true,
      splitting: true,
      format: 'esm',
      platform: 'node',
      target: 'node20',
      // It loads native code, if that was compiled.
      external: ['ssh2'],
      banner: { js: COMMONJS },
    });
    // Test shards build at the same time, so no file of the new program may be missing, even briefly.
    const built = readdirSync(outdir);
    for (const name of built) renameSync(join(outdir, name), join('dist', name));
    const stale = readdirSync('dist').filter((name) => name.endsWith('.js') && !built.includes(name));
    for (const name of stale) rmSync(join('dist', name), { force: true });
  } finally {
    rmSync(outdir, { recursive: true });
  }
}

async function buildPage() {
  await build({
    entryPoints: ['sandbox/web/page/index.html', 'sandbox/web/page/main.tsx'],
    outdir: 'dist/page',
    bundle: true,
    minify: true,
    loader: { '.html': 'copy' },
  });
}

await buildProgram();
if (process.argv.includes('--page')) await buildPage();
