import type { Inputs } from '../../../src/ssh/protocol/target.ts';

/** A script and how bash was called for it. */
export interface Program {
  /** Positional arguments, which only the worker's control scripts have. */
  args: string[];
  inputs: Inputs;
  /** KEYBUZZ_MODE of a script that runs directly, not in a unit. */
  mode: string;
  text: string;
}

/** Splits a command line into words, which may be in POSIX single quotes. */
function splitCommand(command: string): string[] {
  const words: string[] = [];
  for (const [word] of command.matchAll(/(?:'[^']*'|\\.|[^\s'\\])+/g)) {
    words.push(word.replace(/'([^']*)'|\\(.)/g, (_all, quoted?: string, escaped?: string) => quoted ?? escaped ?? ''));
  }
  return words;
}

/** The value of a shell assignment `NAME='...'` at the start of a line; empty when there is none. */
export function variableIn(text: string, name: string): string {
  const start = new RegExp(`^(?:export )?${name}=`, 'm').exec(text);
  if (start === null) return '';
  const [word = ''] = splitCommand(
    /^(?:'[^']*'|\\.|[^\s'\\])*/.exec(text.slice(start.index + start[0].length))?.[0] ?? '',
  );
  return word;
}

/** The positional arguments that a text sets first. */
function argumentsIn(text: string): string[] {
  return splitCommand(/^ *set -- ((?:'[^']*'|\\.|[^\n'\\])*)/m.exec(text)?.[1] ?? '');
}

/** The inputs and secrets that a text assigns. */
export function inputsIn(text: string): Inputs {
  const assignments = text.matchAll(/^unset -v (\w+)\n\1=(\(?)((?:'[^']*'|\\'| )*)/gm);
  return Object.fromEntries(
    [...assignments].map(([, name = '', bracket, words = '']) => {
      const values = splitCommand(words);
      return [name, bracket === '' ? (values[0] ?? '') : values];
    }),
  );
}

/** What a wrapped script prints before it starts. */
export function findMarker(stdin: string): string {
  return `\nKEYBUZZ ${/^printf .*KEYBUZZ.* (\S+)$/m.exec(stdin)?.[1] ?? ''}\n`;
}

/** Parses a wrapped script. */
export function readProgram(stdin: string): Program {
  return { args: argumentsIn(stdin), inputs: inputsIn(stdin), mode: variableIn(stdin, 'KEYBUZZ_MODE'), text: stdin };
}
