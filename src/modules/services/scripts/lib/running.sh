# shellcheck shell=bash
# needs: system.sh list.sh
#
# Purpose: note which services run before an update, and see that they run afterwards.
# Changes: notes in /var/lib/keybuzz; starts services.

# A service on each line. If a plan finds it, an earlier update has not brought the host back.
RUNNING_NOTE=/var/lib/keybuzz/update.running
# Those that did not start. They are tried again by a resume, but not by the next update: people may have given them up.
BROKEN_NOTE=/var/lib/keybuzz/update.broken
# Most services that can't start crash within this time.
STABLE_SECONDS=3
# For a service that waits for another one after a boot.
RETURN_SECONDS=60
# The output of list_services for those that are running.
RUNNING=''

read_running() { RUNNING=$(list_services | awk '$3 == "running"'); }

# ports_of <service>: prints `,port...`.
ports_of() { awk -v name="$1" '$1 == name { printf "%s", $7 }' <<<"$RUNNING"; }

# Prints the running containers, oldest first; for one that a unit runs, the unit.
list_running_containers() { awk 'NF && $6 != "-" { print $1 }' <<<"$RUNNING" | tac; }

# use_listed <name from list_services>: makes it the service; fails if it no longer exists.
use_listed() {
  # shellcheck disable=SC2034 # for services.sh
  RUNTIME=systemd SERVICE=$1 CONTAINER=''
  if [[ $1 == *.service ]]; then [[ $(systemctl show -p LoadState --value -- "$1") == loaded ]]; else use_container "$1"; fi
}

# Prints the units that are enabled and running. A getty ends with each login.
list_daemons() {
  systemctl show '*.service' --state running -p Id,UnitFileState |
    awk -v RS= -F '[=\n]' '$4 == "enabled" && $2 !~ /getty/ { print $2 }'
}

note_running() {
  read_running
  rm -f -- "$BROKEN_NOTE"
  {
    if docker_runs; then echo docker.service; fi
    list_daemons
    cut -d ' ' -f 1 <<<"$RUNNING" | tac
  } >>"$RUNNING_NOTE"
}

# read_notes <path>...
read_notes() { { cat -- "$@" 2>/dev/null || true; } | awk 'NF && !seen[$0]++'; }

# Takes the containers that have ended by themselves out of the note, so that no job runs twice.
forget_ended_containers() {
  local name rest
  while read -r name; do
    if [[ $(inspect_container "$name" '{{.State.Status}}') != exited ]]; then continue; fi
    rest=$(grep -vxF -- "$name" "$RUNNING_NOTE")
    printf '%s\n' "$rest" >"$RUNNING_NOTE"
  done < <(list_running_containers)
}

is_up() { if [[ $RUNTIME == docker ]]; then [[ $(inspect_container "$SERVICE" '{{.State.Status}}') == running ]]; else unit_is "$SERVICE" active; fi; }

is_stable() {
  local start seconds
  if [[ $RUNTIME == docker ]]; then
    start=$(inspect_container "$SERVICE" '{{.State.StartedAt}}')
  else
    start=$(TZ=UTC systemctl show -p ActiveEnterTimestamp --value "$SERVICE")
  fi
  seconds=$(number "$(seconds_since_date "$start")") && ((seconds >= STABLE_SECONDS)) && is_up
}

is_settled() { is_stable || service_is_down; }

# fail_with_log <what the service did not do>: only for steps whose output is redacted like that of `logs`.
fail_with_log() {
  service_logs 20 || true
  fail "$SERVICE did not $1." "Fix it, then resume the run. To continue without it, mask the unit or remove the container."
}

# start_noted: starts all of them before it fails for one.
start_noted() {
  local name
  local -a names broken=()
  mapfile -t names < <(read_notes "$RUNNING_NOTE" "$BROKEN_NOTE")
  for name in "${names[@]}"; do
    if ! use_listed "$name" || is_up; then continue; fi
    require_startable
    change service "$name" start
    (control_service start) >/dev/null || true
  done
  for name in "${names[@]}"; do
    if ! use_listed "$name" || is_stable; then continue; fi
    if ! wait_for "$RETURN_SECONDS" is_settled || ! is_up; then broken+=("$name"); fi
  done
  printf '%s\n' "${broken[@]}" >"$BROKEN_NOTE"
  rm -f -- "$RUNNING_NOTE"
  if ((${#broken[@]} > 0)) && use_listed "${broken[0]}"; then fail_with_log "stay up"; fi
}
