import type { ArithmeticWord, Command, ParameterExpansionPart, Word, WordPart } from 'unbash';
import { Origins, listTargets } from './origins.ts';
import { formatPlace, listWords, type Place, type Script } from './scripts.ts';

/** Where bash or an interpreter evaluates something: as arithmetic, as the name of a variable, or as a program. */
export type Evaluation =
  | { as: 'arithmetic'; word: Word | ArithmeticWord }
  | { as: 'name' | 'program'; word: Word }
  | { as: 'forbidden'; what: string };

const COMPARES_NUMBERS = /^-(eq|ne|lt|le|gt|ge)$/;
const DECLARES = /^(local|declare|typeset|export|readonly)$/;
const VARIABLE = /(?<![\w#])[A-Za-z_]\w*|(?<=\$)[\d@*]/g;

/** Each place where a script could evaluate a reply or an argument, as `path:line: what is wrong`. */
export function unprovenIn(script: Script): string[] {
  const origins = new Origins(script);
  return origins.places.flatMap((place) =>
    evaluationsAt(place, origins)
      .flatMap((evaluation) => checkEvaluation(evaluation, place, origins))
      .map((fault) => `${formatPlace(place)}: ${fault}`),
  );
}

function checkEvaluation(evaluation: Evaluation, place: Place, origins: Origins): string[] {
  if (evaluation.as === 'forbidden') return [evaluation.what];
  if (evaluation.as !== 'arithmetic') {
    if (origins.holds('ours', evaluation.word, place)) return [];
    return [`a ${evaluation.as} contains text from outside: pass that as an argument or on stdin`];
  }
  const unprovenNames = (text: string): string[] =>
    (text.match(VARIABLE) ?? []).filter((name) => !origins.variableHolds('number', name, place));
  const unproven = (part: WordPart): string[] => {
    if (part.type === 'Literal' || part.type === 'Glob') return unprovenNames(part.text);
    return origins.partHolds('number', part, place) ? [] : [part.text];
  };
  const { parts, value } = evaluation.word;
  return (parts?.flatMap(unproven) ?? unprovenNames(value)).map(
    (name) => `${name} may not be a number: set it only from number or number_input`,
  );
}

/** What is evaluated at one node of a script. */
function evaluationsAt({ node }: Place, origins: Origins): Evaluation[] {
  switch (node.type) {
    case 'ArithmeticWord':
      return [{ as: 'arithmetic', word: node }];
    case 'ArithmeticCommandExpansion':
      return [{ as: 'forbidden', what: "a command's output is calculated with: assign it through number first" }];
    case 'TestBinary':
      return COMPARES_NUMBERS.test(node.operator) ? arithmetic(node.left, node.right) : [];
    case 'TestUnary':
      return node.operator === '-v' ? [{ as: 'name', word: node.operand }] : [];
    case 'ParameterExpansion':
      return evaluationsOfExpansion(node, origins);
    case 'Assignment':
      return origins.isAssociative(node.name) ? [] : arithmetic(node.index);
    case 'Command':
      return [...evaluationsOfBuiltin(node), ...evaluationsOfInterpreter(listWords(node))];
    default:
      return [];
  }
}

function arithmetic(...words: (Word | undefined)[]): Evaluation[] {
  return words.flatMap((word) => (word ? [{ as: 'arithmetic', word }] : []));
}

function evaluationsOfExpansion(part: ParameterExpansionPart, origins: Origins): Evaluation[] {
  const { parameter, index, operation, pos, end } = part;
  const found = origins.isAssociative(parameter) ? [] : arithmetic(index);
  if (operation?.type === 'Slice') found.push(...arithmetic(operation.offset, operation.length));
  if (operation?.type === 'Transform' && operation.operand.value === 'P') {
    found.push({ as: 'forbidden', what: '@P runs the commands in a text' });
  }
  if (part.prefix === '!' && index?.value !== '@') {
    const text = `$${parameter}`;
    const parts = [{ type: 'SimpleExpansion', text, pos, end } as const];
    found.push({ as: 'name', word: { type: 'Word', text, value: text, pos, end, parts } });
  }
  return found;
}

function evaluationsOfBuiltin(command: Command): Evaluation[] {
  const [first, ...words] = listWords(command);
  const name = first?.value ?? '';
  const all = (as: 'name' | 'program', some: Word[]): Evaluation[] => some.map((word) => ({ as, word }));
  if (name === 'let' || (DECLARES.test(name) && words.some((word) => /^-\w*[in]/.test(word.value)))) {
    return [{ as: 'forbidden', what: 'let, declare -i and declare -n evaluate what is assigned' }];
  }
  if (name === 'unset' || DECLARES.test(name)) return all('name', words);
  if (name === 'eval') return all('program', words);
  if (name === 'printf' && words[0]?.value !== '-v') return all('program', words.slice(0, 1));
  if (['trap', 'source', '.', 'run_python'].includes(name)) return all('program', words.slice(0, 1));
  return all('name', listTargets(command));
}

/** The interpreter may follow another command, such as `timeout 3`. */
function evaluationsOfInterpreter(words: Word[]): Evaluation[] {
  const at = words.findIndex((word) => /^(awk|sed|"\$PYTHON"|sh|bash)$/.test(word.text));
  const name = words[at]?.text;
  if (name === undefined) return [];
  const rest = words.slice(at + 1);
  const follows = (option: RegExp, index: number): boolean => option.test(rest[index - 1]?.text ?? '');
  const programs = rest.filter((_, index) => follows(name === 'sed' ? /^-\w*e$/ : /^-\w*c$/, index));
  if (programs.length === 0 && (name === 'awk' || name === 'sed')) {
    programs.push(
      ...rest.filter((word, index) => !word.text.startsWith('-') && !follows(/^-[Fv]$/, index)).slice(0, 1),
    );
  }
  return programs.map((word) => ({ as: 'program', word }));
}
