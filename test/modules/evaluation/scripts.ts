import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { forEachChild, parse, type Command, type SyntaxNode, type Word } from 'unbash';
import { listSecrets } from '../../../src/modules/contract/secrets.ts';
import { listLibraries, loadLibrary, pathOfScript } from '../../../src/modules/shared/assemble-script.ts';

const SOURCE = join(import.meta.dirname, '../../../src');

/** A node of a file's syntax tree, and where it is. */
export interface Place<Node extends SyntaxNode = SyntaxNode> {
  node: Node;
  file: ShellFile;
  /** The function that contains it, or '' for none. */
  owner: string;
}

export interface ShellFile {
  /** Below src. */
  path: string;
  text: string;
  /** All nodes, in the order of the text. */
  places: Place[];
  placesByOwner: Map<string, Place[]>;
}

/** A script as it runs: its libraries, then its own file. */
export interface Script {
  path: string;
  files: ShellFile[];
}

/** Parses the text of a file. Throws if it isn't bash. */
export function parseFile(path: string, text: string): ShellFile {
  const file: ShellFile = { path, text, places: [], placesByOwner: new Map() };
  const visit = (node: SyntaxNode, owner: string): void => {
    if (node.type === 'Script' && node.errors?.[0]) throw new Error(`${path}: ${node.errors[0].message}`);
    const place = { node, file, owner };
    file.places.push(place);
    if (!file.placesByOwner.has(owner)) file.placesByOwner.set(owner, []);
    file.placesByOwner.get(owner)?.push(place);
    forEachChild(node, (child) => {
      visit(child, node.type === 'Function' ? node.name.value : owner);
    });
  };
  visit(parse(text), '');
  return file;
}

/** The worker sets SECRET_NAMES from the script's own header, so it is no text from outside. */
function listOfSecrets(path: string, files: ShellFile[]): ShellFile {
  const names = listSecrets(files.map(({ text }) => text).join('\n')).map(({ name }) => name);
  return parseFile(`${path}.secrets`, `SECRET_NAMES=(${names.join(' ')})\n`);
}

function listFiles(folder: string): string[] {
  const names = readdirSync(join(SOURCE, folder), { recursive: true, encoding: 'utf8' });
  return names
    .filter((name) => name.endsWith('.sh'))
    .sort()
    .map((name) => `${folder}/${name}`);
}

/** The scripts of all modules as plans name them. Those of the life cycle are listed for each module that has a node.sh. */
export function listScripts(): string[] {
  const paths = listFiles('modules').map((path) => path.replace('modules/', ''));
  const withNode = paths.filter((path) => path.endsWith('/lib/node.sh')).map((path) => path.replace(/\/.*/, ''));
  return paths
    .filter((path) => !path.includes('/lib/'))
    .map((path) => path.replace('/scripts', ''))
    .flatMap((name) =>
      /^shared\/.*-server/.test(name) ? withNode.map((module) => name.replace('shared', module)) : name,
    );
}

/** Every script that runs on a host: those of the modules, and those that start and follow them. */
export function allScripts(): Script[] {
  const parsed = new Map<string, ShellFile>();
  const load = (path: string): ShellFile => {
    const read = () =>
      path.endsWith('.py') ? loadLibrary(path.replace('modules/', '')) : readFileSync(join(SOURCE, path), 'utf8');
    const file = parsed.get(path) ?? parseFile(path, read());
    parsed.set(path, file);
    return file;
  };
  const toScript = (path: string, paths: string[]): Script => {
    const files = paths.map(load);
    return { path, files: [listOfSecrets(path, files), ...files] };
  };
  const control = listFiles('ssh/scripts')
    .filter((path) => /^main "\$@"/m.test(load(path).text))
    .map((path) => toScript(path, ['ssh/scripts/state.sh', path]));
  const ofModules = listScripts().map((name) =>
    toScript(
      `modules/${name.replace('/', '/scripts/')}`,
      [...listLibraries(name), pathOfScript(name)].map((path) => `modules/${path}`),
    ),
  );
  return [...ofModules, ...control];
}

/** `path:line` */
export function formatPlace({ node, file }: Place): string {
  return `${file.path}:${file.text.slice(0, node.pos).split('\n').length}`;
}

/** The name of a command and its arguments, without the assignments of `local` and the like. */
export function listWords(command: Command): Word[] {
  return [...(command.name ? [command.name] : []), ...command.args.filter((word) => word.type === 'Word')];
}
