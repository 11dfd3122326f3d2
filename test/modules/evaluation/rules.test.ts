import { describe, expect, it } from '@jest/globals';
import { unprovenIn } from './rules.ts';
import { parseFile } from './scripts.ts';

function checkBody(body: string): string[] {
  const text = `main() {\n${body}\n}\nmain "$@"`;
  return unprovenIn({ path: 'a.sh', files: [parseFile('a.sh', text)] });
}

describe('the rule against evaluating', () => {
  it.each([
    'x=$(ask); ((x > 0))',
    'x=$(number "$1") || x=$1; echo $((x + 1))',
    'read -r _ x; [[ $x -gt 1 ]]',
    'mapfile -t x; ((x[0]))',
    '(($1))',
    '(($(ask) > 1))',
    'for x; do echo "${list[x]}"; done',
    'list[$1]=a',
    'declare -A votes=(); ((votes[$1]))',
    'echo "${text:$1}"',
    'f() { (($2)); }; f 1 "$1"',
    'f() { shift; (($1)); }; f 1 "$1"',
    'f() { (($2)); }; f "$@" 1',
    'f() { (($1)); }; wait_for 5 f "$1"',
    'f() { x=$(ask); }; local x=0; f; ((x))',
    'local -i x',
    'echo "${!1}"',
    'echo "${1@P}"',
    '[[ -v $1 ]]',
    'read -r "$1"',
    'printf -v "$1" a',
    'printf "$1"',
    'unset "$1"',
    'eval "$1"',
    '. "$1"',
    'trap "rm $1" EXIT',
    'sed -n "s/^$1 //p"',
    'awk -F , -v a=b "/$1/"',
    'timeout 3 bash -c ": </dev/tcp/$1"',
    'program="print($1)"; "$PYTHON" -c "$program"',
    'run_python "$1"',
  ])('objects to %s', (body) => {
    expect(checkBody(body)).not.toEqual([]);
  });

  it.each([
    'local x; x=$(number "$(ask)") || return 1; ((x > $# + ${#1} + SECONDS))',
    'f() { local x; x=$(ask); }; local x=0; f; x=$((x + 1))',
    'f() { (($1)); }; LIMIT=5; f "$LIMIT" "$1"',
    'declare -A ports=(); ports[$1]=a; echo "${ports[$1]}"',
    'f() { echo "${!1}"; }; f PASSWORD',
    'awk -v name="$1" "{ print name }"; run_python web.ask "$1"',
  ])('allows %s', (body) => {
    expect(checkBody(body)).toEqual([]);
  });
});
