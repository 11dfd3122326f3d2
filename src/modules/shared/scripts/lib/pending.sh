# shellcheck shell=bash
# shellcheck disable=SC2034 # AFFECTED is for lib.sh
# Purpose: remember which units need a reload or a restart, because their files have changed.
# Changes: a note in /run for each such unit.

# A script may be cut off between writing a configuration and the reload. The next script would find the file unchanged, and
# would never reload. So the action that a unit needs is noted before its files change. The notes are in /run, because a
# reboot makes them obsolete. PLANNED has the notes of this script, since a plan writes no files.
PENDING=/run/keybuzz-pending
declare -A PLANNED=()

# read_pending <unit>: prints the action that the unit needs, if any.
read_pending() {
  if [[ -n ${PLANNED[$1]:-} ]]; then printf '%s' "${PLANNED[$1]}"; elif [[ -f $PENDING/$1 ]]; then cat -- "$PENDING/$1"; fi
}

# note_pending <unit> <action>: a reload never replaces a restart that is already pending.
note_pending() {
  if [[ $2 == reload && $(read_pending "$1") == restart ]]; then return 0; fi
  PLANNED[$1]=$2
  if ! applying; then return 0; fi
  mkdir -p "$PENDING"
  printf '%s' "$2" >"$PENDING/$1"
}

clear_pending() {
  PLANNED[$1]=''
  if applying; then rm -f -- "$PENDING/$1"; fi
}

# with_action <action> <unit> <command>...: runs the command. If that changes anything, the action is noted for the unit.
with_action() {
  AFFECTED=("$2" "$1")
  "${@:3}"
  AFFECTED=()
}

# with_reload and with_restart <unit> <command>...: the next ensure_service reloads or restarts the unit if the command changes
# anything. Example: `with_reload haproxy.service ensure_file ...`.
with_reload() { with_action reload "$@"; }
with_restart() { with_action restart "$@"; }

# with_later_restart <unit> <command>...: the same for a unit that a deploy must not restart. The note names the unit's current
# invocation, so any restart makes the note obsolete.
with_later_restart() { with_action "$(describe_later_restart "$1")" "$@"; }
describe_later_restart() { printf 'later %s' "$(systemctl show -p InvocationID --value "$1")"; }

# report_later_restart <unit>: reports the unit if it has not been restarted since a deploy changed its files.
report_later_restart() {
  if [[ -f $PENDING/$1 && $(read_pending "$1") == "$(describe_later_restart "$1")" ]]; then fact restart-needed "$1"; fi
}
