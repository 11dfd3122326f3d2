#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh
#
# Purpose: show which service is behind each port, and record it, so that it is found when it is stopped.
# Inputs: ACTION (adopt or undo), PORTS (each with ? after it if a cluster may lack that service)
# Changes: /var/lib/keybuzz/services; no service.

# describe_unit <port>: prints the package, the data directory and the configuration file, as far as the process shows them.
describe_unit() {
  local pid package directory
  read -r _ pid < <(list_listeners "$1")
  printf 'systemd unit on port %s' "$1"
  if package=$(dpkg-query --search "*/system/$SERVICE" 2>/dev/null); then
    dpkg-query --show --showformat ', ${Package} ${Version}' "${package%%[:,]*}" 2>/dev/null || true
  fi
  directory=$(readlink "/proc/$pid/cwd") || directory=/
  if [[ $directory != / ]]; then printf ', %s' "$directory"; fi
  if [[ $(systemctl show -p ExecStart --value "$SERVICE") =~ \ (/[^ ]+\.(conf|cfg|cnf|ini|ya?ml))\  ]]; then
    printf ', %s' "${BASH_REMATCH[1]}"
  fi
}

# describe_container <port>: prints the image, and the data and configuration that it mounts.
describe_container() {
  printf 'container on port %s, image %s' "$1" "$(inspect_container "$CONTAINER" '{{.Config.Image}}')"
  container_mounts | awk '{ printf ", %s", $2 }'
}

# record <port> [<runtime> <name>]: replaces or removes the port's line.
record() {
  if ! applying; then return 0; fi
  mkdir -p "${ADOPTED_SERVICES%/*}"
  {
    grep -sv "^$1 " "$ADOPTED_SERVICES" || true
    if (($# > 1)); then printf '%s\n' "$*"; fi
  } >"$ADOPTED_SERVICES.new"
  sync "$ADOPTED_SERVICES.new"
  mv "$ADOPTED_SERVICES.new" "$ADOPTED_SERVICES"
}

adopt_port() {
  local port=${1%'?'} what
  if ! find_listener "$port"; then
    if [[ $1 == *'?' || -n $(adopted_service "$port") ]]; then return 0; fi
    refuse "No systemd unit or Docker container is running on port $port." "Start the service, or deploy the module if it is not installed."
  fi
  require_manageable
  if [[ $(adopted_service "$port") == "$RUNTIME $SERVICE" ]]; then return 0; fi
  if [[ -n $CONTAINER ]]; then what=$(describe_container "$port"); else what=$(describe_unit "$port"); fi
  change adoption "$SERVICE" "$what"
  record "$port" "$RUNTIME" "$SERVICE"
}

undo_port() {
  local port=${1%'?'} name
  read -r _ name < <(adopted_service "$port") || return 0
  change adoption "$name" "no longer adopted; port $port is left as it is"
  record "$port"
}

main() {
  local port
  for port in "${PORTS[@]}"; do
    if [[ $ACTION == undo ]]; then undo_port "$port"; else adopt_port "$port"; fi
  done
}

main "$@" </dev/null
