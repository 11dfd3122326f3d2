import { readFileSync } from 'node:fs';
import { projectFile } from '../../../src/core/project-file.ts';

/** The block of shell in docs/ports.md that starts with these words, as the page prints it. Throws if there is none. */
export function readPortsCommands(start: string): string {
  const blocks = readFileSync(projectFile('docs/ports.md'), 'utf8').matchAll(/^```sh\n(.*?)^```$/gms);
  const found = [...blocks].map(([, block = '']) => block).find((block) => block.startsWith(start));
  if (found === undefined) throw new Error(`docs/ports.md has no commands that start with ${start}.`);
  return found;
}
