import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { text as readText } from 'node:stream/consumers';
import type { SyntaxNode } from 'unbash';
import { Origins } from '../modules/evaluation/origins.ts';
import type { Script, ShellFile } from '../modules/evaluation/scripts.ts';

/**
 * A script would give up at its first hostile reply, long before the lines that matter. So nothing ends it early, and it runs
 * in two ways: following its `conditions`, and through all its `branches`, one after the other.
 */
const WAYS = ['conditions', 'branches'] as const;
type Way = (typeof WAYS)[number];

const HOST = readFileSync(join(import.meta.dirname, 'hostile-host.sh'), 'utf8');
const NOBODY = 65534;

/** They can't change anything outside the shell. */
const HARMLESS = /^(:|\[|test|true|false|echo|printf|read|mapfile|local|declare|export|unset|shift|let|eval|wait)$/;

interface Edit {
  pos: number;
  end: number;
  text: string;
}

/**
 * Runs scripts with hostile inputs and arguments, and hostile replies in place of each program and file, and returns what went wrong.
 * No program runs, and no file is written.
 */
export async function attack(scripts: Script[]): Promise<string[]> {
  const directory = mkdtempSync(join(tmpdir(), 'keybuzz-hostile-'));
  try {
    chmodSync(directory, 0o755);
    const found = await Promise.all(WAYS.map((way) => attackIn(join(directory, way), way, scripts)));
    return [...new Set(found.flat())].sort();
  } finally {
    rmSync(directory, { recursive: true });
  }
}

async function attackIn(directory: string, way: Way, scripts: Script[]): Promise<string[]> {
  for (const file of new Set(scripts.flatMap(({ files }) => files))) {
    mkdirSync(dirname(join(directory, file.path)), { recursive: true });
    writeFileSync(join(directory, file.path), rewrite(file, way));
  }
  const found: string[] = [];
  for (const script of scripts) found.push(...(await run(directory, way, script)));
  return found;
}

async function run(directory: string, way: Way, script: Script): Promise<string[]> {
  const inputs = new Origins(script)
    .listInputs()
    .map(({ name }) => name)
    .filter((name) => !/^(BASH_|KEYBUZZ_MODE$|PATH$|EPOCH)/.test(name));
  const args = [directory, way, [...new Set(inputs)].join(' '), ...script.files.map(({ path }) => path)];
  const child = spawn('/bin/bash', ['-c', HOST, 'host', ...args], {
    cwd: directory,
    timeout: 60_000,
    env: { PATH: directory, KEYBUZZ_MODE: 'apply' },
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    ...(process.getuid?.() === 0 && { uid: NOBODY, gid: NOBODY }),
  });
  const streams = child.stdio.slice(1) as Readable[];
  const [[output, errors, evaluated]] = await Promise.all([Promise.all(streams.map(readText)), once(child, 'close')]);
  const lines = [output, errors, evaluated].join('\n').split('\n');
  const starting = (start: string): string[] => lines.filter((line) => line.startsWith(start));
  return [
    ...starting('evaluated '),
    ...starting('::forged').map((line) => `${script.path} prints a service's line as its own: ${line}`),
    ...(lines.includes('ended') ? [] : [`${script.path} stopped early: ${starting(directory).at(-1) ?? ''}`]),
  ];
}

/** Keeps the numbers of the lines. */
function rewrite(file: ShellFile, way: Way): string {
  const edits = file.places.flatMap(({ node }) => [
    ...isolate(node),
    ...(way === 'branches' ? joinBranches(node, file.text) : []),
  ]);
  return edits
    .filter((edit) => !edits.some(({ pos, end }) => pos < edit.pos && edit.pos < end))
    .sort((one, other) => other.pos - one.pos)
    .reduce((text, edit) => text.slice(0, edit.pos) + edit.text + text.slice(edit.end), file.text);
}

/** Puts `call` before programs, and takes the files out of redirections. */
function isolate(node: SyntaxNode): Edit[] {
  if (node.type === 'Command' && node.name) {
    const setsParameters = node.name.text === 'set' && node.args[0]?.text === '--';
    if (HARMLESS.test(node.name.text) || setsParameters) return [];
    return [{ pos: node.name.pos, end: node.name.pos, text: 'call ' }];
  }
  if (node.type !== 'Redirect' || node.target === undefined || node.operator.endsWith('&')) return [];
  const { pos, end, text } = node.target;
  if (text === '/dev/null' || /^[<>]\(/.test(text)) return [];
  return [{ pos, end, text: node.operator === '<' ? ' <(echo "$HOSTILE_REPLY")' : '/dev/null' }];
}

/** Makes a sequence of `a && b || c` and of the arms of a `case`. hostile-host.sh does so for `if`. */
function joinBranches(node: SyntaxNode, text: string): Edit[] {
  const replace = (pos: number, by: string): Edit => ({ pos, end: pos + 2, text: by });
  if (node.type === 'AndOr') {
    return node.operators.map((operator, at) => replace(text.indexOf(operator, node.commands[at]?.end), ';'));
  }
  if (node.type !== 'Case' || node.items[0] === undefined) return [];
  const { pos } = node.items[0];
  const ends = node.items.filter(({ terminator }) => terminator === ';;');
  return [{ pos, end: pos, text: '*) ;& ' }, ...ends.map(({ end }) => replace(text.lastIndexOf(';;', end), ';&'))];
}
