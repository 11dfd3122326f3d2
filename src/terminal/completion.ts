import { isSource } from '../commands/grammar/parameters.ts';
import { ALL, type Parameter, type Spec } from '../commands/grammar/spec.ts';
import { offers } from '../commands/verbs/help.ts';
import { buildGrammar, VERBS } from '../commands/verbs/index.ts';
import { usageError } from '../core/errors.ts';
import { quote, quoteAll } from '../core/quote.ts';
import { MODULES } from '../modules/index.ts';
import { OPTIONS, OWN_COMMANDS, SETUP_OPTIONS } from './usage.ts';

const getName = ({ name }: { name: string }): string => name;

/** The words of a parameter's kind that are known without settings or Redis. */
function listNames(verb: string, parameter: Parameter): readonly string[] {
  const listOffering = (name: string) => MODULES.filter((module) => offers(module, name)).map(getName);
  if (isSource(parameter)) return listOffering('backup');
  switch (parameter.kind) {
    case 'module':
    case 'run':
      return listOffering(verb);
    case 'topic':
      return [...VERBS, ...MODULES].map(getName);
    case 'alert':
      return MODULES.map(getName);
    case 'lock':
      return buildGrammar([], MODULES).names.locks;
    default:
      return [];
  }
}

/** A branch of the shell's `case` that prints these words; none if it would print nothing. */
function branch(pattern: string, words: readonly string[], withHosts = false): string[] {
  const commands = [
    ...(words.length > 0 ? [`printf '%s\\n' ${quoteAll([...new Set(words)])}`] : []),
    ...(withHosts ? ['_keybuzz_hosts'] : []),
  ];
  return commands.length === 0 ? [] : [`    ${quote(pattern)}) ${commands.join('; ')} ;;`];
}

function listBranches({ name, parameters, flags }: Spec): string[] {
  return [
    ...Object.values(parameters).flatMap((parameter, at) => {
      const { kind, choices = [], takesAll, takesHost } = parameter;
      const words = [...listNames(name, parameter), ...choices, ...(takesAll ? [ALL] : [])];
      // Hardly any host is a source of its own.
      const withHosts = !isSource(parameter) && (takesHost ?? ['host', 'filter'].includes(kind));
      return branch(`${name} ${at + 1}`, words, withHosts);
    }),
    ...Object.entries(flags).flatMap(([flag, { kind }]) => branch(`${name} --${flag}`, [], kind === 'host')),
    ...branch(`${name} flags`, [
      ...Object.keys(flags).map((flag) => `--${flag}`),
      ...OPTIONS.map(([option]) => option),
    ]),
  ];
}

/** The summary of each command by its first word. A verb's replaces that of `backup key`. */
function listCommands(): Map<string, string> {
  return new Map([
    ...OWN_COMMANDS.map(([usage, summary]) => [usage.split(' ')[1] ?? '', summary] as const),
    ...VERBS.map(({ name, summary }) => [name, summary] as const),
  ]);
}

/** The part that bash and zsh share. Only plain names come out of the inventory, as bash expands what it completes. */
function buildFunctions(): string {
  const valueFlags = VERBS.flatMap(({ name, flags }) =>
    Object.entries(flags).flatMap(([flag, { kind }]) => (kind === 'switch' ? [] : `${name} --${flag}`)),
  );
  const branches = [
    ...VERBS.flatMap(listBranches),
    ...branch(
      'setup flags',
      Object.keys(SETUP_OPTIONS).map((flag) => `--${flag}`),
    ),
    ...branch('setup --approvals', ['self', 'other']),
    ...branch('doctor flags', ['--json']),
    ...branch('people 1', ['add', 'remove']),
    ...branch('assistant 1', ['add']),
    ...branch('completion 1', Object.keys(SHELLS)),
  ];
  return `_keybuzz_hosts() {
  awk -F ' *[\\t;,\\r] *' '
    column && $1 !~ /^#/ && $column ~ /^[A-Za-z0-9][A-Za-z0-9.-]*$/ { print $column }
    !column { for (at = 1; at <= NF; at++) if (toupper($at) == "HOSTNAME") column = at }
  ' "\${KEYBUZZ_INVENTORY:-/etc/keybuzz/inventory/servers.tsv}" 2>/dev/null
}

# _keybuzz_words <word at the cursor> <verb> <argument>...: prints what may follow.
_keybuzz_words() {
  local current="$1" verb="$2" position=1 flag='' word
  shift 2
  for word in "$@"; do
    case "$verb $word" in
      ${[...valueFlags, 'setup --approvals'].map(quote).join(' | ')}) flag=$word ;;
      "$verb -"*) ;;
      *) if [[ -n $flag ]]; then flag=''; else position=$((position + 1)); fi ;;
    esac
  done
  if [[ $current == -* ]]; then flag=flags; fi
  case "$verb \${flag:-$position}" in
${branches.join('\n')}
  esac
}`;
}

function buildBash(): string {
  return `${buildFunctions()}

_keybuzz() {
  local current=\${COMP_WORDS[COMP_CWORD]} words=${quote([...listCommands().keys()].join(' '))}
  if ((COMP_CWORD > 1)); then words=$(_keybuzz_words "$current" "\${COMP_WORDS[@]:1:COMP_CWORD-1}"); fi
  if [[ $3 == --inventory ]]; then compopt -o default; fi
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}

complete -F _keybuzz keybuzz`;
}

function buildZsh(): string {
  return `#compdef keybuzz

${buildFunctions()}

_keybuzz() {
  local -a verbs=(${quoteAll([...listCommands()].map((command) => command.join(':')))})
  if ((CURRENT == 2)); then
    _describe command verbs
  elif [[ $words[CURRENT-1] == --inventory ]]; then
    _files
  else
    compadd -- $(_keybuzz_words "$PREFIX" "\${(@)words[2,CURRENT-1]}")
  fi
}

# Either zsh has loaded this file from its fpath to complete a word, or someone has sourced it.
if [[ $zsh_eval_context[-1] == loadautofunc ]]; then _keybuzz; else compdef _keybuzz keybuzz; fi`;
}

const SHELLS = { bash: buildBash, zsh: buildZsh };

/** The script that `keybuzz completion` prints for these arguments. Throws CommandError. */
export function completionScript(args: readonly string[]): string {
  const shell = args.join(' ');
  if (shell === 'bash' || shell === 'zsh') return SHELLS[shell]();
  const fix = 'Usage: keybuzz completion bash|zsh';
  throw usageError('`completion` needs the name of a supported shell.', fix);
}
