# shellcheck shell=bash
# shellcheck disable=SC2034 # for services.sh
# Purpose: find a service by the name that a person typed.

# find_named <name in lower case>: makes that container or unit the service; fails when there is none.
find_named() {
  local name
  name=$(ask_docker ps --all --format '{{.Names}}' | grep -ixF -- "$1" | sort | tail -n 1) || true
  if [[ -n $name ]] && use_container "$name"; then return 0; fi
  name=$(systemctl list-units --all --plain --no-legend --type service | cut -d ' ' -f 1 | grep -ixF -- "${1%.service}.service") ||
    name=${1%.service}.service
  if [[ $(systemctl show -p LoadState --value -- "$name" 2>/dev/null) == loaded ]]; then
    # The name may be an alias.
    RUNTIME=systemd SERVICE=$(systemctl show -p Id --value -- "$name")
    return 0
  fi
  return 1
}
