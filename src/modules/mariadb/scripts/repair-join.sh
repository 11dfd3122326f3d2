#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh repair.sh
#
# Purpose: start a stopped node, and wait until it has the writes of the running cluster.
# Inputs: SHOW_POSITION (true or false).
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: grastate.dat and gvwstate.dat; MariaDB started.

# Must stay below the step's timeout.
COPY_SECONDS=3300

# give_up <text>: a failure would pause the run, whose locks would keep the next repair waiting.
give_up() {
  check joined fail no "$1"
  exit 0
}

# A node only accepts clients once it has been in a cluster.
cluster_runs() {
  local address
  for address in "${SERVER_ADDRESSES[@]}"; do
    if [[ $(port_state "$address" "$MARIADB_PORT") == open ]]; then return 0; fi
  done
  return 1
}

main() {
  local setting detail='synced with the cluster'
  if ! find_node; then return 0; fi
  setting=$(bootstrap_setting)
  if [[ $setting != none ]]; then detail="left stopped unless it starts the cluster: it has $setting"; fi
  read_last_write
  # Otherwise the plan shows it with the stop.
  if [[ $SHOW_POSITION == true && $POSITION != unknown ]] && service_is_down; then detail+="; $(describe_last_write)"; fi
  change node "$SERVICE" "$detail"
  if ! applying || is_in_sync; then return 0; fi
  if ! cluster_runs; then give_up "$HOST has no cluster to join"; fi
  if ! has_quorum && has_ended; then
    halt_node
    prepare_start 0
    if [[ $setting != none ]]; then give_up "$HOST can't join while it starts with $setting"; fi
    if ! (control_service start) >/dev/null; then give_up "MariaDB on $HOST did not start"; fi
  fi
  if ! await_sync "$COPY_SECONDS"; then give_up "MariaDB on $HOST did not get in sync"; fi
}

main "$@" </dev/null
