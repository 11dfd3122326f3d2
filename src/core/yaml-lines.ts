import { isMap, isNode, isScalar, LineCounter, parseDocument, visit, YAMLParseError, type Document } from 'yaml';
import { configError, type ValidationError } from './errors.ts';

/** A YAML file as plain data, with the line numbers of its parts. */
export interface YamlText {
  value: unknown;
  /** Adds the line number to an error, if the file has the part it is about. */
  withLine: (error: ValidationError) => ValidationError;
}

/** Line of the node at this path, or of its nearest parent in the file; undefined: there is neither. */
function lineAt(document: Document, lines: LineCounter, path: readonly (string | number)[]): number | undefined {
  for (let length = path.length; length > 0; length -= 1) {
    const parent: unknown = document.getIn(path.slice(0, length - 1), true);
    const pairs = isMap(parent) ? parent.items : [];
    // The value of a key may start on the next line.
    const key = pairs.find((pair) => isScalar(pair.key) && pair.key.value === path[length - 1])?.key;
    const node: unknown = key ?? document.getIn(path.slice(0, length), true);
    if (isNode(node) && node.range) return lines.linePos(node.range[0]).line;
  }
  return undefined;
}

/** Turns a number back into text if it would lose its spelling: `1.30`, `0755`, or more digits than JavaScript keeps. */
function keepSpelling(document: Document): void {
  visit(document, {
    Scalar(_key, node) {
      if (typeof node.value === 'number' && String(node.value) !== node.source) node.value = node.source;
    },
  });
}

/** Throws YAMLParseError for the first alias. `toJS` can refuse them too, but not with their position. */
function refuseAliases(document: Document): void {
  visit(document, {
    Alias(_key, { range, source }) {
      const [start = 0, end = 0] = range ?? [];
      throw new YAMLParseError([start, end], 'BAD_ALIAS', `Aliases such as *${source} are not supported`);
    },
  });
}

/** Parses YAML. Throws ConfigError with this code and the line of a syntax error. */
export function readYaml(text: string, file: string, code: string): YamlText {
  const lines = new LineCounter();
  try {
    const document = parseDocument(text, { uniqueKeys: true, lineCounter: lines });
    const [syntaxError] = document.errors;
    if (syntaxError !== undefined) throw syntaxError;
    refuseAliases(document);
    keepSpelling(document);
    const value: unknown = document.toJS();
    return {
      value,
      withLine(error) {
        const path = error.where.split('/').map((part) => (/^\d+$/.test(part) ? Number(part) : part));
        const line = lineAt(document, lines, path);
        return line === undefined ? error : { ...error, where: `line ${line}, ${error.where}` };
      },
    };
  } catch (cause) {
    const where = cause instanceof YAMLParseError ? `line ${lines.linePos(cause.pos[0]).line}` : 'the file';
    const what = cause instanceof Error ? (cause.message.split('\n')[0] ?? '').replace(/[.:]?$/, '') : String(cause);
    throw configError(file, code, [{ where, what, fix: 'Correct the YAML there.' }]);
  }
}
