import { writeFileSync } from 'node:fs';
import { quote, quoteAll } from '../../src/core/quote.ts';
import { CLI } from './program.ts';
import type { Stage } from './stage.ts';

/** Writes a program that runs `keybuzz` in a terminal, against the demo. Returns its path. */
export function writeCommand(stage: Pick<Stage, 'variables' | 'site'>): string {
  const { commandFile } = stage.site;
  const variables = Object.entries(stage.variables).map(([name, value]) => `${name}=${quote(value)}`);
  const text = `#!/bin/sh\nexec env ${variables.join(' ')} ${quoteAll([process.execPath, CLI])} "$@"\n`;
  writeFileSync(commandFile, text, { mode: 0o700 });
  return commandFile;
}
