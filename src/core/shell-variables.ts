/** The last assignment to a variable. */
export interface Assignment {
  /** From 1. */
  line: number;
  /** Undefined if only running the script would tell. */
  value: string | undefined;
}

type Variables = ReadonlyMap<string, Assignment>;

const ASSIGNMENT = /^[\s;]*(?:(?:export|readonly|declare|typeset)(?:\s+-[gxr]+)*\s+)?([A-Za-z_]\w*)(\+?)=(.*)$/;
/** A word consists of text in single quotes, text in double quotes, and bare text. */
const PART = /'([^']*)'|"((?:[^"\\]|\\.)*)"|((?:[^\s'"\\;&|<>()$]|\\.|\$(?!['"]))+)/gy;
/** What may follow the last assignment of a line: `; export NAME`, and a comment. */
const END = /^(?:\s*;\s*export\s+\w+)?;?(?:\s+#.*|\s*)$/;
/** An escaped character, a variable that may have a default, or the start of any other expansion. */
const SPECIAL = /\\(.)|\$([A-Za-z_]\w*)|\$\{(\w+)(?::[-=]([^{}]*))?\}|\$[\d({[@*#?$!-]|`/g;

function lookUp(name: string, fallback: string | undefined, variables: Variables): string | undefined {
  const found = variables.get(name);
  if (fallback === undefined || (found !== undefined && found.value !== '')) return found?.value;
  return /[$`\\'"]/.test(fallback) ? undefined : fallback;
}

function expand(text: string, isQuoted: boolean, variables: Variables): string | undefined {
  let expanded = '';
  let from = 0;
  for (const match of text.matchAll(SPECIAL)) {
    const [written, escaped, bare, braced, fallback] = match;
    const keepsBackslash = isQuoted && escaped !== undefined && !'$`"\\'.includes(escaped);
    const value = keepsBackslash ? written : (escaped ?? lookUp(bare ?? braced ?? '', fallback, variables));
    if (value === undefined) return undefined;
    expanded += text.slice(from, match.index) + value;
    from = match.index + written.length;
  }
  return expanded + text.slice(from);
}

/** The value of the word that the text starts with, and the text after it. */
function readWord(text: string, variables: Variables): { value: string | undefined; rest: string } {
  const parts = [...text.matchAll(PART)];
  const rest = text.slice(parts.map(([written]) => written).join('').length);
  const values = parts.map(
    ([, single, double, bare = '']) => single ?? expand(double ?? bare, double !== undefined, variables),
  );
  const isReadable = !values.includes(undefined) && (END.test(rest) || ASSIGNMENT.test(rest));
  return { value: isReadable ? values.join('') : undefined, rest };
}

function readLine(text: string, line: number, variables: Map<string, Assignment>): void {
  const [, name, plus, word = ''] = ASSIGNMENT.exec(text) ?? [];
  if (name !== undefined) {
    const { value, rest } = readWord(word, variables);
    variables.set(name, { line, value: plus === '' ? value : undefined });
    readLine(rest, line, variables);
  } else if (!text.trim().startsWith('#')) {
    // A command may set a variable in some other way, but it more likely just passes on one that is already set.
    for (const [, other = ''] of text.matchAll(/\b(\w+):?=/g)) {
      if (!variables.has(other)) variables.set(other, { line, value: undefined });
    }
  }
}

/**
 * The variables of a shell script, by name, without running it. Understands quotes, backslashes and earlier variables, but
 * neither commands nor conditions.
 */
export function readShellVariables(script: string): Variables {
  const variables = new Map<string, Assignment>();
  for (const [index, text] of script.split('\n').entries()) readLine(text, index + 1, variables);
  return variables;
}
