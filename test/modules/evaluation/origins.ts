import type { Command, ParameterExpansionPart, SyntaxNode, Word, WordPart } from 'unbash';
import { listWords, type Place, type Script } from './scripts.ts';

/** `number`: only digits. `ours`: made of numbers and of text that stands in the script. */
export type Proof = 'number' | 'ours';

/** A value that a variable or parameter gets; no word means one from outside, as with `read`. */
interface Source {
  place: Place;
  word?: Word;
}

const NUMBERS_OF_BASH = /^([#?!$]|SECONDS|EPOCHSECONDS|EUID|BASHPID|RANDOM|PIPESTATUS)$/;
const PRINTS = { number: ['number', 'number_input'], ours: ['number', 'number_input', 'mktemp'] };
const DECLARES = ['local', 'declare'];
const EMPTY: Word = { type: 'Word', text: '', value: '', pos: 0, end: 0 };
const ALL_PARAMETERS: Word = { ...EMPTY, parts: [{ type: 'SimpleExpansion', text: '$@', pos: 0, end: 0 }] };

/** The words of a command that name the variables to which it writes text from outside. */
export function listTargets(command: Command): Word[] {
  const [name, ...words] = listWords(command);
  if (name?.value === 'printf') return words[0]?.value === '-v' ? words.slice(1, 2) : [];
  if (!['read', 'mapfile', 'readarray', 'getopts'].includes(name?.value ?? '')) return [];
  const takesValue = name?.value === 'read' ? /^-\w*[dnNptu]$/ : /^-\w*[dnOsu]$/;
  return words.filter((word, at) => !word.value.startsWith('-') && !takesValue.test(words[at - 1]?.value ?? ''));
}

/**
 * Follows values back to where they come from. It ignores conditions and order: a variable is a number only if each of its
 * assignments gives it one, and a parameter only if each call does.
 */
export class Origins {
  /** Without the functions that the script never mentions. */
  readonly places: Place[];
  private readonly sources = new Map<string, Source[]>();
  private readonly locals = new Set<string>();
  private readonly associative = new Set<string>();
  /** For each word, the commands that have it. */
  private readonly commands = new Map<string, Place<Command>[]>();
  private readonly asking = new Set<string>();

  constructor(script: Script) {
    this.places = placesInUse(script);
    for (const place of this.places) this.learn(place);
  }

  /** Bash doesn't calculate the subscript of such an array. */
  isAssociative(name: string): boolean {
    return this.associative.has(name);
  }

  /** True if the script sets a variable of this name anywhere. */
  isAssigned(name: string): boolean {
    return this.sources.has(name);
  }

  /** Each read of a variable in upper case that the script never sets. `hasDefault`: as in `${NAME:-}`. */
  listInputs(): { name: string; hasDefault: boolean }[] {
    const reads = this.places.flatMap(({ node }) => {
      if (node.type === 'SimpleExpansion') return [{ name: node.text.slice(1), hasDefault: false }];
      if (node.type !== 'ParameterExpansion') return [];
      return [{ name: node.parameter, hasDefault: node.operation?.type === 'Default' }];
    });
    return reads.filter(({ name }) => /^[A-Z]/.test(name) && !NUMBERS_OF_BASH.test(name) && !this.isAssigned(name));
  }

  /** True if the word can only expand to what the proof allows. */
  holds(proof: Proof, word: Word, place: Place): boolean {
    if (word.parts === undefined) return proof === 'ours' || /^-?\d*$/.test(word.value);
    return word.parts.every((part) => this.partHolds(proof, part, place));
  }

  partHolds(proof: Proof, part: WordPart, place: Place): boolean {
    switch (part.type) {
      case 'ArithmeticExpansion':
        return true;
      case 'DoubleQuoted':
        return part.parts.every((inner) => this.partHolds(proof, inner, place));
      case 'SimpleExpansion':
        return this.variableHolds(proof, part.text.slice(1), place);
      case 'ParameterExpansion':
        return this.expansionHolds(proof, part, place);
      case 'CommandExpansion':
        return part.script?.commands.every(({ command }) => PRINTS[proof].includes(getName(command))) ?? false;
      case 'Literal':
      case 'SingleQuoted':
      case 'AnsiCQuoted':
        return proof === 'ours' || /^-?\d*$/.test(part.value);
      default:
        return false;
    }
  }

  variableHolds(proof: Proof, name: string, place: Place): boolean {
    if (NUMBERS_OF_BASH.test(name)) return true;
    const question = `${proof} ${name} ${place.owner} ${place.node.pos}`;
    // A value that comes from itself, as in `most=${most:-0}`, depends on its other sources.
    if (this.asking.has(question)) return true;
    this.asking.add(question);
    const sources = /^[\d@*]+$/.test(name) ? this.argumentsFor(name, place) : this.findAssignments(name, place);
    const holds = sources.every((source) => source.word && this.holds(proof, source.word, source.place));
    this.asking.delete(question);
    return holds;
  }

  private expansionHolds(proof: Proof, part: ParameterExpansionPart, place: Place): boolean {
    const { prefix, parameter, operation } = part;
    if (prefix === '#') return true;
    if (prefix === '!') return part.index?.value === '@' && !this.isAssociative(parameter);
    if (operation?.type === 'Default') {
      if (!this.holds(proof, operation.operand, place)) return false;
      if (operation.operator.endsWith('+')) return true;
    }
    if (operation?.type === 'Replace' && !this.holds(proof, operation.replacement, place)) return false;
    return this.variableHolds(proof, parameter, place);
  }

  /** A function sees the locals of its callers, and its own can be set by the functions that it calls. */
  private findAssignments(name: string, place: Place): Source[] {
    const isLocalIn = (owner: string): boolean => this.locals.has(`${owner} ${name}`);
    return (this.sources.get(name) ?? [{ place }]).filter(
      ({ place: { owner } }) => owner === place.owner || !isLocalIn(place.owner) || !isLocalIn(owner),
    );
  }

  /** A function is also called where it is an argument, as in `wait_for 5 listens 80`. */
  private argumentsFor(parameter: string, use: Place): Source[] {
    if (use.owner === '') return [{ place: use }];
    const own = (name: string): Place<Command>[] =>
      this.commandsWith(name).filter(({ node, owner }) => owner === use.owner && getName(node) === name);
    if (own('set').length > 0) return [{ place: use }];
    const isList = /[@*]/.test(parameter) || own('shift').some((shift) => this.movesParameters(shift, use));
    const position = Number(parameter) || 1;
    return this.commandsWith(use.owner).flatMap((place) => {
      const words = listWords(place.node);
      const at = words.findIndex((word) => word.text === use.owner);
      const given = words.slice(at + 1);
      const spread = given.findIndex(spreads);
      const isExact = spread === -1 || spread >= position;
      const candidates = given.slice(isExact ? position - 1 : spread, isExact && !isList ? position : undefined);
      // Whoever gets a function as an argument may add arguments.
      return at > 0 && candidates.length === 0 ? [{ place }] : candidates.map((word) => ({ place, word }));
    });
  }

  private commandsWith(word: string): Place<Command>[] {
    return this.commands.get(word) ?? [];
  }

  private movesParameters({ node: shift }: Place<Command>, use: Place): boolean {
    const isLoopOfBoth = ({ node, owner }: Place): boolean =>
      owner === use.owner && /While|For/.test(node.type) && node.pos < use.node.pos && shift.pos < node.end;
    return shift.pos < use.node.pos || this.places.some(isLoopOfBoth);
  }

  private learn(place: Place): void {
    const { node } = place;
    const assign = (name: string, words: readonly (Word | undefined)[]): void => {
      append(
        this.sources,
        name,
        words.map((word) => (word ? { place, word } : { place })),
      );
    };
    if (node.type === 'Assignment') assign(node.name, node.value.type === 'Word' ? [node.value] : node.value.elements);
    if (node.type === 'For') assign(node.name.value, node.wordlist ?? [ALL_PARAMETERS]);
    if (node.type === 'ArithmeticBinary' && node.operator === '=' && node.left.type === 'ArithmeticWord') {
      assign(node.left.value, [EMPTY]);
    }
    if (node.type === 'ParameterExpansion' && node.operation?.type === 'Default') {
      if (node.operation.operator.endsWith('=')) assign(node.parameter, [node.operation.operand]);
    }
    if (node.type !== 'Command') return;
    for (const { text } of listWords(node)) append(this.commands, text, [{ ...place, node }]);
    for (const target of listTargets(node)) assign(target.value, [undefined]);
    if (!DECLARES.includes(getName(node))) return;
    for (const declared of node.args) {
      const name = declared.type === 'Word' ? declared.value : declared.name;
      assign(name, [EMPTY]);
      if (place.owner !== '') this.locals.add(`${place.owner} ${name}`);
      if (/^-\w*A/.test(node.args[0]?.text ?? '')) this.associative.add(name);
    }
  }
}

/** True if it may expand to several words, or to none. */
function spreads({ parts = [] }: Word): boolean {
  return parts.some((part) =>
    part.type === 'DoubleQuoted' ? /\$\{?@|\$\{!?\w+\[@/.test(part.text) : part.type.endsWith('Expansion'),
  );
}

function append<Item>(lists: Map<string, Item[]>, key: string, items: Item[]): void {
  const list = lists.get(key);
  if (list) list.push(...items);
  else lists.set(key, items);
}

function getName(node: SyntaxNode): string {
  return node.type === 'Command' ? (node.name?.value ?? '') : '';
}

function placesInUse(script: Script): Place[] {
  const byOwner = new Map<string, Place[]>();
  for (const { placesByOwner } of script.files) {
    for (const [owner, places] of placesByOwner) byOwner.set(owner, byOwner.get(owner)?.concat(places) ?? places);
  }
  const inUse = new Set(['']);
  for (const owner of inUse) {
    for (const { node } of byOwner.get(owner) ?? []) {
      if (node.type === 'Word' && byOwner.has(node.value)) inUse.add(node.value);
    }
  }
  return [...inUse].flatMap((owner) => byOwner.get(owner) ?? []);
}
