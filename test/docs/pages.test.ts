import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { MODULES } from '../../src/modules/index.ts';
import { findInvalidCommands } from './commands.ts';
import { listAnchors, listFiles, listLinks, read, ROOT } from './markdown.ts';

const PAGES = ['README.md', 'CHANGELOG.md', ...['docs', 'inventory', 'src'].flatMap((one) => listFiles(one, /\.md$/))];

function resolves(page: string, link: string): boolean {
  const [file = '', anchor] = link.split('#');
  const target = file === '' ? page : join(dirname(page), file);
  return existsSync(join(ROOT, target)) && (anchor === undefined || listAnchors(read(target)).includes(anchor));
}

function findInFiles(paths: readonly string[], find: (text: string, path: string) => string[]): string[] {
  return paths.flatMap((path) => find(read(path), path).map((found) => `${path}: ${found}`));
}

describe('the docs', () => {
  it('show only valid commands', () => {
    // Decisions are history, and the reference is generated from the grammar.
    const pages = PAGES.filter((path) => !/^docs\/(?:decisions|reference)\//.test(path));
    expect(findInFiles(pages, findInvalidCommands)).toEqual([]);
  });

  it('link only to files and headings that exist', () => {
    expect(findInFiles(PAGES, (text, path) => listLinks(text).filter((link) => !resolves(path, link)))).toEqual([]);
  });

  it('have every page that a message or comment names', () => {
    const files = ['src', 'inventory', 'packaging'].flatMap((folder) => listFiles(folder, /\.(?:ts|sh|py|md|yaml)$/));
    const findMissing = (text: string) =>
      (text.match(/(?<!\w\/)docs\/[\w/-]+\.md/g) ?? []).filter((path) => !PAGES.includes(path));
    expect(findInFiles(files, findMissing)).toEqual([]);
  });

  it("have every module in the README's table", () => {
    const listed = read('README.md').match(/(?<=^\| \[)\w+/gm);
    expect(new Set(listed)).toEqual(new Set(MODULES.map(({ name }) => name)));
  });
});

describe('the search for invalid commands', () => {
  it.each([
    ['an unknown verb', 'Type `deplyo redis`.'],
    ['an unknown module', '`status cassandra`'],
    ['an unknown flag', '`reboot --force`'],
    ['a missing argument', '`release <app>`'],
    ['a verb that the module lacks', '`/keybuzz migrate redis`'],
    ['an unknown option of setup', '```sh\nsudo A=b \\\n  keybuzz setup --fast\n```'],
    ['an unknown npm script', 'Run:\n\n    npm ci && npm run dmeo\n'],
    ['invalid shell', '```console\n$ echo "open\n```'],
  ])('finds %s', (_what, page) => {
    expect(findInvalidCommands(page)).toHaveLength(1);
  });
});
