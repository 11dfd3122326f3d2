import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const ROOT = join(import.meta.dirname, '../..');

const FENCED = /^ *```(\w*)\n(.*?)^ *```$/gms;
const INDENTED = /(?<=\n\n)(?: {4,}\S.*\n)+/g;

/** The text of a file, by its path in the project. */
export const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

/** The project's paths of the matching files below a folder. */
export function listFiles(folder: string, wanted: RegExp): string[] {
  const names = readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' });
  return names.filter((name) => wanted.test(name)).map((name) => join(folder, name));
}

/** A page without its blocks of code. */
export const withoutBlocks = (page: string): string => page.replace(FENCED, '').replace(INDENTED, '');

/** The indented blocks, those marked as shell, and the typed lines of those marked `console`. */
export function listShellBlocks(page: string): string[] {
  const fenced = [...page.matchAll(FENCED)].flatMap(([, language, code = '']) => {
    if (language === 'console') return code.match(/(?<=^\$ ).*/gm) ?? [];
    return language === 'sh' || language === 'bash' ? [code] : [];
  });
  return [...fenced, ...(page.replace(FENCED, '').match(INDENTED) ?? [])];
}

/** The first fenced block of a page below docs/ that contains this text, so that a test can run it as printed. */
export function readBlock(page: string, text: string): string {
  const blocks = [...read(join('docs', page)).matchAll(FENCED)].map(([, , code = '']) => code);
  const found = blocks.find((code) => code.includes(text));
  if (found === undefined) throw new Error(`No block of code in docs/${page} contains ${text}.`);
  return found;
}

/** The targets of the relative links and images. */
export function listLinks(page: string): string[] {
  return withoutBlocks(page).match(/(?<=\]\()(?!https?:)[^)]+/g) ?? [];
}

/** The anchors that GitHub gives the headings. */
export function listAnchors(page: string): string[] {
  const headings =
    withoutBlocks(page)
      .toLowerCase()
      .match(/(?<=^#+ ).*/gm) ?? [];
  return headings.map((heading) => heading.replace(/[^\w -]/g, '').replaceAll(' ', '-'));
}
