import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { ROOT } from './markdown.ts';
import { GENERATED_PAGES } from './reference.ts';

it.each(Object.entries(GENERATED_PAGES))('%s matches the code (`npm run docs` rewrites it)', (path, build) => {
  expect(readFileSync(join(ROOT, path), 'utf8')).toBe(build());
});
