#!/usr/bin/env bash
# shellcheck disable=SC2034 # used by the shared write-probe.sh
# needs: lib.sh redis.sh driver.py write-probe.sh
#
# Purpose: write to Redis through each HAProxy while a node leaves, and report the outage and lost writes.
# Secrets: REDIS_PASSWORD
# Changes: a transient unit and a directory in /run on this host, and keys keybuzz:probe:<token>:<endpoint>, which stop
#          removes.

PROBE_CHECK=haproxy-points-to-primary
PROBE_PACKAGES=(python3-redis)

# Behind HAProxy, only its run_id tells which node answers.
identify_nodes() {
  local address
  for address in "${SERVER_ADDRESSES[@]}"; do
    info_field "$(ask_redis "$address" INFO server)" run_id
    PROBE_SETTINGS+=("$address=$FOUND")
  done
}

main() {
  if [[ $ACTION == start ]] && applying; then identify_nodes; fi
  run_write_probe redis
}

main "$@" </dev/null
