// `npm run package`: builds the Debian package into dist/. KEYBUZZ_NODE names the `node` to put into it.
import { projectFile } from '../src/core/project-file.ts';
import { buildPackage } from './build-package.ts';

try {
  process.stdout.write(`${await buildPackage({ directory: projectFile('dist'), node: process.env.KEYBUZZ_NODE })}\n`);
} catch (error) {
  process.stderr.write(`${(error as Error).message}\n`);
  process.exitCode = 1;
}
