#!/usr/bin/env bash
# needs: lib.sh preflight.sh services.sh s3.sh minio.sh heal.sh
#
# Purpose: heal all objects after a restart of MinIO or a reboot of this host, if all nodes are running.
#          Without credentials, MinIO is neither deployed nor adopted, and there is nothing to do.
# Inputs: RESTARTED_SERVICE (empty after a reboot).
# Secrets: ROOT_PASSWORD ROOT_USER? ADOPTED_USER?
# Changes: objects get their missing parts; a record in /run.

# is_minio <name of a unit or container, in any case>
is_minio() { find_service "$API_PORT" "$MINIO_UNIT" && service_has_name "$1"; }

is_live() { [[ $(minio_health "$1" live) == 200 ]]; }

all_nodes_run() {
  local address
  for address in "${SERVER_ADDRESSES[@]}"; do
    if [[ $address != "$ADDRESS" ]] && ! is_live "$address"; then return 1; fi
  done
  wait_for 60 is_live "$ADDRESS"
}

main() {
  local start
  if [[ -z $ROOT_PASSWORD ]] || { [[ -n $RESTARTED_SERVICE ]] && ! is_minio "$RESTARTED_SERVICE"; }; then return 0; fi
  require_s3_user
  if ! all_nodes_run; then
    printf 'Not healed: a node of MinIO is not running.\n'
    return 0
  fi
  read -r start _ </proc/uptime
  if heal_objects; then
    report_heal "$start"
  else
    check heal fail - "$HEAL_ERROR"
  fi
}

main "$@" </dev/null
