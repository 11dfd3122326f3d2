#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh repair.sh
#
# Purpose: start the cluster on the node with the newest data, which the worker chooses by its rank.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: grastate.dat and gvwstate.dat; MariaDB started.

# Lower than the rank of any position.
FIRST_RANK=-9000000000000000

# Of nodes with the same data, one that always bootstraps comes first: it could not join another.
rank_position() {
  local seqno bonus=0
  seqno=$(number "${POSITION#*:}")
  if [[ $(bootstrap_setting) != none ]]; then bonus=1; fi
  fact rank "-$((2 * seqno + bonus))"
}

# A container's arguments are fixed, but Galera restores a saved view as soon as all of its nodes are there (pc.recovery).
save_view_alone() {
  local id
  id=$(cat /proc/sys/kernel/random/uuid)
  write_state gvwstate.dat "my_uuid: $id" '#vwbeg' "view_id: 3 $id 1" 'bootstrap: 0' member:" $id 0" '#vwend'
}

bootstrap() {
  require_network
  if [[ -n $RUNNING ]]; then
    check bootstrapped fail no "MariaDB was started again on$RUNNING, so $HOST did not start the cluster"
    return 0
  fi
  halt_node
  prepare_start 1
  if [[ $RUNTIME == docker ]]; then
    if [[ $(bootstrap_setting) == none ]]; then save_view_alone; fi
    control_service start
  else
    systemctl reset-failed "$SERVICE" 2>/dev/null || true
    if ! galera_new_cluster; then fail_service "start the cluster"; fi
  fi
  if ! await_sync 600; then fail_service "start the cluster"; fi
}

main() {
  # Unless a later rank replaces it, no node is chosen: this one has started the cluster already, or may have the newest data.
  fact rank "$FIRST_RANK"
  if find_node; then read_last_write; else POSITION=none; fi
  if has_quorum || [[ $POSITION == unknown ]]; then return 0; fi
  if [[ $POSITION == none ]]; then
    fact rank 1
    return 0
  fi
  rank_position
  change member "$SERVICE" "starts the cluster with the newest data; $(describe_last_write)"
  if applying; then bootstrap; fi
}

main "$@" </dev/null
