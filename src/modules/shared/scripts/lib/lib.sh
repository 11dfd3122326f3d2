# shellcheck shell=bash
# Purpose: functions for every module's scripts: output for the worker, and idempotent changes of a host.
# Inputs: shell variables that the worker sets first, never exported. Scripts get HOST, ADDRESS and the inputs of their module.
#   They also get the credentials in their `Secrets` line, and never print them; one with `?` may be empty.
# Mode: KEYBUZZ_MODE=check prints what would change and changes nothing; apply does it; read is for status.
# Changes: nothing by itself; each ensure_* prints `::change <kind> <target> [<detail>]` for what it (would) change.
# Exit codes: 0 done, 64 wrong use, 69 refused: something needed is missing, 1 failed.
# Safe to repeat: yes; an ensure_* that finds the wanted state prints and does nothing.
#
# `set -e` is off inside a function that is called in `if`, `&&` or `||`: don't rely on it there.

set -euo pipefail
shopt -s inherit_errexit
export LC_ALL=C
umask 022

# Number of changes printed so far; callers compare it before and after a function to see whether that changed anything.
CHANGES=0
# While with_reload or with_restart in pending.sh runs a command, this list holds the unit and the action, such as
# (haproxy.service reload). Any change then marks that action as pending.
AFFECTED=()
DIFF_LINES_MAX=60
# Temporary files and directories, removed on exit.
SCRATCH=()
trap 'rm -rf -- "${SCRATCH[@]}"' EXIT

case ${KEYBUZZ_MODE:-} in
  check | apply | read) ;;
  *)
    printf 'KEYBUZZ_MODE must be check, apply or read.\n'
    exit 64
    ;;
esac

applying() { [[ $KEYBUZZ_MODE == apply ]]; }

# protocol_line <text>: a line break in a reply would otherwise start a line that the worker takes for ours.
protocol_line() { printf '::%s\n' "${1//$'\n'/ }"; }

# show_reply <text>: puts a reply in the log, indented for the same reason.
show_reply() { printf ' %s\n' "${1//$'\n'/$'\n' }"; }

# showing_errors <command...>: the same for what the command prints on stderr.
showing_errors() {
  local errors status=0
  { errors=$("$@" 2>&1 >&3 3>&-) || status=$?; } 3>&1
  if [[ -n $errors ]]; then show_reply "$errors" >&2; fi
  return "$status"
}

fact() { protocol_line "fact $1 $2"; }

progress() { protocol_line "progress $1 $2"; }

# fact_if_set <key> <value>: prints the fact unless its value is empty.
fact_if_set() { if [[ -n $2 ]]; then fact "$1" "$2"; fi; }

# check <id> <pass|warn|fail|unknown> <value> <text>
check() {
  local value=${3//[[:space:]]/_}
  protocol_line "check $1 $2 ${value:--} $4"
}

# refuse <reason> <fix>: ends the script before a change, because something needed is missing.
refuse() {
  fact reason "$(redact "$1")"
  fact fix "$(redact "$2")"
  exit 69
}

# refuse_run <reason> <fix>: the same when another command has to come first. The run ends, instead of being paused.
refuse_run() {
  fact final true
  refuse "$@"
}

# fail <reason> <fix>: ends the script because something did not work.
fail() {
  fact reason "$(redact "$1")"
  fact fix "$(redact "$2")"
  exit 1
}

# number <text>: prints it without leading zeros, which bash reads as octal. Returns 1 unless it is a whole number from 0 up
# with at most 18 digits, so that a sum of two can't overflow. Bash runs the commands in a text such as `a[$(command)]` when it
# calculates with it, so each reply and input passes through here first: `lag=$(number "$reply") || fail ...`.
number() {
  [[ $1 =~ ^0*([0-9]{1,18})$ ]] || return 1
  printf '%s' "${BASH_REMATCH[1]}"
}

# number_input <text>: number, for an input: `port=$(number_input "$PORT")` ends the script when it isn't one.
number_input() {
  if number "$1"; then return 0; fi
  printf 'This script needs a number as an input, but got %q.\n' "$1" >&2
  exit 64
}

# wait_for <seconds> <command...>: polls until the command succeeds; returns 1 on timeout.
wait_for() {
  local end=$((SECONDS + $1))
  shift
  until "$@"; do
    if ((SECONDS >= end)); then return 1; fi
    sleep 0.2
  done
}

# redact <text>: prints it with each secret replaced by <NAME>.
redact() {
  local text=$1 name
  for name in "${SECRET_NAMES[@]}"; do
    if [[ -n ${!name:-} ]]; then text=${text//"${!name}"/"<$name>"}; fi
  done
  printf '%s' "$text"
}

# change <kind> <target> [<detail>]
# A detail that is `predicted` or ends in `, predicted` is not known yet: its approval covers any detail.
change() {
  CHANGES=$((CHANGES + 1))
  if ((${#AFFECTED[@]} > 0)); then note_pending "${AFFECTED[@]}"; fi
  protocol_line "change $1 $2${3:+ $3}"
}

# Hides what may be secrets of others: the rest of each line that mentions a password or the like and has no placeholder.
# Settings of sshd such as `PasswordAuthentication no` stay readable.
mask_secrets() {
  sed -E '/<[A-Z][A-Z0-9_]*>|^[A-Za-z]+ (yes|no|[0-9]|prohibit-password)$/!{
    /pass|auth|secret|token|credential|root_user|send-binary/I s/^([[:space:]]*[^[:space:]=:]+).*/\1 <hidden>/
  }'
}

# show_diff <path> <new text, redacted>
show_diff() {
  local current='' lines
  if [[ -f $1 ]]; then current=$(redact "$(cat -- "$1")"); fi
  lines=$(diff -u --label "$1" --label "$1" \
    <(if [[ -n $current ]]; then printf '%s\n' "$current"; fi | mask_secrets) \
    <(printf '%s\n' "$2" | mask_secrets) || true)
  printf '%s\n' "$lines" | print_diff
}

# print_diff: prints stdin as the diff of the last change, and says so if it is cut.
print_diff() {
  awk -v max="$DIFF_LINES_MAX" '
    NR <= max { print "| " $0 }
    END { if (NR > max) print "| [" NR - max " more lines]" }'
}

# ensure_mode <path> <mode> <owner:group>: the path must exist.
ensure_mode() {
  local wanted
  printf -v wanted '%o %s' "0$2" "$3"
  if [[ $(stat -L -c '%a %U:%G' -- "$1") == "$wanted" ]]; then return 0; fi
  change mode "$1" "$2 $3"
  if applying; then
    chown -- "$3" "$1"
    chmod -- "$2" "$1"
  fi
}

# scratch_directory: makes a private temporary directory in memory, and sets SCRATCH_DIRECTORY to it.
scratch_directory() {
  local parent=/run
  if [[ ! -w $parent ]]; then parent=/dev/shm; fi
  SCRATCH_DIRECTORY=$(mktemp -d "$parent/keybuzz.XXXXXXXX")
  SCRATCH+=("$SCRATCH_DIRECTORY")
}

# holds <path> <text>: succeeds when the file is exactly that text and a newline.
holds() {
  local text
  # `read` succeeds only when it finds a NUL, and no file of ours has one.
  if IFS= read -r -d '' text <"$1"; then return 1; fi
  [[ $text == "$2"$'\n' ]]
}

# ensure_file [--validate <function>] <path> <mode> <owner:group> <function that prints the content> [<argument>...]
# The file ends in exactly one newline. The validator gets the candidate's path, and calls refuse when it is not valid.
ensure_file() {
  local validate=''
  if [[ $1 == --validate ]]; then
    validate=$2
    shift 2
  fi
  local path=$1 mode=$2 owner=$3 content redacted temporary
  shift 3
  content=$("$@")
  if [[ -f $path ]] && holds "$path" "$content"; then
    ensure_mode "$path" "$mode" "$owner"
    return 0
  fi
  if [[ -n $validate ]]; then
    scratch_directory
    printf '%s\n' "$content" >"$SCRATCH_DIRECTORY/${path##*/}"
    "$validate" "$SCRATCH_DIRECTORY/${path##*/}"
  fi
  redacted=$(redact "$content")
  change file "$path" "sha256:$(printf '%s\n' "$redacted" | sha256sum | cut -d ' ' -f 1)"
  show_diff "$path" "$redacted"
  if ! applying; then return 0; fi
  temporary=$(mktemp -- "${path%/*}/.${path##*/}.XXXXXXXX")
  SCRATCH+=("$temporary")
  printf '%s\n' "$content" >"$temporary"
  chown -- "$owner" "$temporary"
  chmod -- "$mode" "$temporary"
  sync -- "$temporary"
  mv -f -- "$temporary" "$path"
}

# ensure_dir <path> <mode> <owner:group>: missing parents are made with 0755 root.
ensure_dir() {
  if [[ -d $1 ]]; then
    ensure_mode "$1" "$2" "$3"
    return 0
  fi
  if [[ -e $1 ]]; then refuse "$1 exists, but is not a directory." "Move it away, then try again."; fi
  change directory "$1" "$2 $3"
  if applying; then
    mkdir -p -- "$1"
    chown -- "$3" "$1"
    chmod -- "$2" "$1"
  fi
}

# remove_file <path>: also removes its directory when that is for drop-ins (*.d) and then empty.
remove_file() {
  if [[ ! -e $1 ]]; then return 0; fi
  change file "$1" removed
  if ! applying; then return 0; fi
  rm -- "$1"
  if [[ $1 == */*.d/* ]]; then rmdir -- "${1%/*}" 2>/dev/null || true; fi
}

# seconds_since <first column of an earlier /proc/uptime>: with two decimals.
seconds_since() { awk -v start="$1" '{ printf "%.2f", $1 - start }' /proc/uptime; }
