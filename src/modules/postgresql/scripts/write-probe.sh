#!/usr/bin/env bash
# shellcheck disable=SC2034 # used by the shared write-probe.sh
# needs: lib.sh system.sh preflight.sh postgresql.sh driver.py write-probe.sh
#
# Purpose: write to PostgreSQL through each endpoint while a node leaves, and report the outage and lost writes.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?
# Changes: package python3-psycopg2; a transient unit and a directory in /run on this host, and the table
#          keybuzz_probe, which stop removes.

PROBE_CHECK=write-entry
PROBE_PACKAGES=(python3-psycopg2)
PROBE_SETTINGS=("user=$CLIENT_USER" "database=$CLIENT_DATABASE" "port=$POSTGRES_PORT")

# drop_missing_poolers: an adopted cluster may have no PgBouncer at all. A stopped one has failed the preflight checks.
drop_missing_poolers() {
  local endpoint address others=()
  for endpoint in "${ENDPOINTS[@]}"; do
    address=${endpoint#*=}
    if [[ $address != *":$POOLER_PORT" ]]; then
      others+=("$endpoint")
    elif [[ $(port_state "${address%:*}" "$POOLER_PORT") == open ]]; then
      return 0
    fi
  done
  PROBE_ENDPOINTS=("${others[@]}")
}

main() {
  if [[ $ACTION == start ]] && applying; then drop_missing_poolers; fi
  run_write_probe postgresql
}

main "$@" </dev/null
