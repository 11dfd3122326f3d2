# shellcheck shell=bash
# A host on which every program, file, input and argument is hostile. hostile-host.ts rewrites the scripts to run here.
# Arguments: the directory of the rewritten files, `conditions` or `branches`, the names of a script's inputs, then its files.
# Output: `evaluated <file>:<line>` on descriptor 3 whenever bash runs a command that came in a reply or an argument, and
# `ended` when the script has reached its end.

# Scripts use the low descriptors themselves.
exec 200>&3 3>&-
HOSTILE_DIRECTORY=$1 HOSTILE_WAY=$2 HOSTILE_INPUTS=$3 HOSTILE_FILES=("${@:4}")
# shellcheck disable=SC2016 # only a script with a defect expands it
HOSTILE='SECONDS[$(evaluated)0]'
# Wherever a script cuts a reply, the piece starts with HOSTILE.
HOSTILE_REPLY=$HOSTILE
for separator in ' ' ' ' ' ' ' ' ' ' ' ' ' ' ' ' $'\t' '|' ',' '=' ':'; do HOSTILE_REPLY+=$separator$HOSTILE; done
HOSTILE_REPLY+=$'\n'$HOSTILE_REPLY

evaluated() { printf 'evaluated %s:%s\n' "${BASH_SOURCE[${1:-1}]#"$HOSTILE_DIRECTORY"/}" "${BASH_LINENO[${1:-1} - 1]}" >&200; }

# call <command> <argument>...: stands before each command that is not a harmless builtin. It runs a function of the script,
# except from within itself, and replies in place of anything else.
call() {
  if declare -F -- "$1" >/dev/null; then
    # When every branch runs, a script may pass an empty list to a function. Bash would stop if that function used its
    # missing argument as the key of an array, so the function gets a dummy argument.
    if [[ $HOSTILE_WAY == branches && $# == 1 ]]; then set -- "$1" 1; fi
    if [[ $1 != "${FUNCNAME[1]}" ]]; then "$@"; fi
    local HOSTILE_STATUS=$?
    # A script goes on after `number` has failed, and needs something to calculate with.
    if [[ $1 == number ]]; then printf 1; fi
    if [[ $1 == main ]]; then printf 'ended\n' >&200; fi
    return "$HOSTILE_STATUS"
  fi
  case $1 in
    # Nothing ends a script or a function early.
    exit | return | break | continue | set | trap | '') return 0 ;;
    # With all branches, a function shifts arguments that it wasn't given.
    *"$HOSTILE"*) if [[ $HOSTILE_WAY == conditions ]]; then evaluated 2; fi ;;
  esac
  printf '%s\n' "$HOSTILE_REPLY"
  # These pass on what a service or container says, which then tries to write a line of our protocol.
  if [[ " ${FUNCNAME[*]} " =~ \ (service_run|http_ask|redis_ask|ask_sql)\  ]]; then
    printf '::forged %s\n' "${FUNCNAME[*]}"
  fi
  if [[ " ${FUNCNAME[*]} " == *' service_run '* ]]; then printf '\n::forged %s\n' "${FUNCNAME[*]}" >&2; fi
}

run_files() {
  # Each loop has one turn.
  shopt -s expand_aliases
  alias done='builtin break; done'
  if [[ $HOSTILE_WAY == branches ]]; then alias if='{' then='' elif='' else='' fi='}'; fi
  for HOSTILE_FILE in "${HOSTILE_FILES[@]}"; do
    # shellcheck source=/dev/null
    source "$HOSTILE_DIRECTORY/$HOSTILE_FILE"
  done
}

# An array also serves where a script expects a text.
for HOSTILE_INPUT in $HOSTILE_INPUTS; do mapfile -t "$HOSTILE_INPUT" <<<"$HOSTILE"$'\n'"$HOSTILE=$HOSTILE"; done
run_files "$HOSTILE"{,,,,,,,,,,,,,,,}
