import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './markdown.ts';
import { GENERATED_PAGES } from './reference.ts';

// `npm run docs` writes the pages that are generated from the code.

for (const [path, build] of Object.entries(GENERATED_PAGES)) {
  writeFileSync(join(ROOT, path), build());
  process.stdout.write(`Wrote ${path}.\n`);
}
