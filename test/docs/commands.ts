import { forEachChild, parse as parseShell, type SyntaxNode } from 'unbash';
import { parse } from '../../src/commands/grammar/parse.ts';
import { joinWords } from '../../src/commands/grammar/tokenizer.ts';
import { offers } from '../../src/commands/verbs/help.ts';
import { buildGrammar, VERBS } from '../../src/commands/verbs/index.ts';
import { MODULES } from '../../src/modules/index.ts';
import { parseOptions } from '../../src/setup/options.ts';
import { completionScript } from '../../src/terminal/completion.ts';
import { OPTIONS, OWN_COMMANDS, PROCESSES } from '../../src/terminal/usage.ts';
import { inventory } from '../commands/fakes.ts';
import { listShellBlocks, read, withoutBlocks } from './markdown.ts';

const GRAMMAR = buildGrammar(inventory.hosts, MODULES);
const { scripts: SCRIPTS } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };

/** Values for the placeholders whose own name is not a valid one. */
const EXAMPLES: Readonly<Record<string, string>> = {
  app: 'shop/api',
  command: 'deploy',
  host: 'redis-01',
  'lost host': 'db-master-01',
  lock: 'redis',
  module: 'redis',
};

function fillPlaceholders(text: string): string {
  return text
    .replace(/<(\w[\w ]*)>/g, (_, name: string) => EXAMPLES[name] ?? name.replaceAll(' ', '-'))
    .replace('sha256:…', `sha256:${'0'.repeat(64)}`);
}

function checkVerb(args: readonly string[]): void {
  const words = args.filter((word) => !OPTIONS.some(([option]) => option === word));
  // With a known app, any mistyped module could be a new app.
  const apps = words.includes('api') ? ['shop/api'] : [];
  const { verb, values } = parse(joinWords(words), { ...GRAMMAR, names: { ...GRAMMAR.names, apps } });
  const module = MODULES.find(({ name }) => name === values.module);
  if (module !== undefined && 'module' in verb.parameters && !offers(module, verb.name)) {
    throw new Error(`${module.name} has no ${verb.name}.`);
  }
}

/** Only compares the first words: these commands read their arguments while they run. */
function isOwnCommand(args: readonly string[]): boolean {
  const names = [...PROCESSES, ...OWN_COMMANDS.map(([usage]) => usage.replace(/^keybuzz | [<[].*/g, ''))];
  return names.some((name) => `${args.join(' ')} `.startsWith(`${name} `));
}

function checkKeybuzz(args: readonly string[]): void {
  const [name, ...rest] = args;
  if (name === 'setup') parseOptions(rest);
  else if (name === 'completion') completionScript(rest);
  else if (!isOwnCommand(args)) checkVerb(args);
}

function checkNpm(args: readonly string[]): void {
  const [command = '', script = ''] = args.filter((word) => !word.startsWith('-'));
  const name = command === 'run' ? script : command;
  if (command !== 'ci' && !(name in SCRIPTS)) throw new Error(`package.json has no script ${name}.`);
}

function checkNode(node: SyntaxNode): void {
  if (node.type === 'Command' && node.name !== undefined) {
    const words = [node.name, ...node.args].flatMap((word) => (word.type === 'Word' ? word.value : []));
    const [program, ...args] = words.slice(words.findIndex((word) => !/^sudo$|^\w+=/.test(word)));
    if (program === 'keybuzz' || program === '/keybuzz') checkKeybuzz(args);
    if (program === 'npm') checkNpm(args);
  }
  forEachChild(node, checkNode);
}

/** True for `reboot` or `reboot --hard`, which name a command without its arguments. */
function isMention(span: string): boolean {
  const [name, ...words] = span.split(' ').filter((word) => !word.startsWith('<'));
  const verb = VERBS.find((one) => one.name === name);
  if (verb === undefined || span.startsWith(`${verb.name} <`)) return false;
  return words.every((word) => word.startsWith('--') && word.slice(2) in verb.flags);
}

/** The commands in running text. Ours may lack `keybuzz`: those start with a verb, or follow the word "type". */
function listInlineCommands(page: string): string[] {
  const spans = withoutBlocks(page)
    .replace(/\s+/g, ' ')
    .matchAll(/(\btype )?`([^`]+)`/gi);
  return [...spans].flatMap(([, typed, span = '']) => {
    if (/^(?:\w+=\S+ )*(?:sudo|source|npm|\/?keybuzz) /.test(span)) return span;
    const isOurs = (typed !== undefined && /^\w+ /.test(span)) || VERBS.some(({ name }) => span.startsWith(`${name} `));
    return isOurs && !isMention(span) ? `keybuzz ${span}` : [];
  });
}

/** Each command of a page that bash, npm or KeyBuzz would not accept, with the reason. */
export function findInvalidCommands(page: string): string[] {
  return [...listShellBlocks(page), ...listInlineCommands(page)].flatMap((command) => {
    try {
      const script = parseShell(fillPlaceholders(command));
      checkNode(script);
      return (script.errors ?? []).map(({ message }) => `${command}: ${message}`);
    } catch (error) {
      return `${command}: ${(error as Error).message}`;
    }
  });
}
