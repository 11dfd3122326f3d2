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

bootstrap() {
  require_network
  if [[ -n $RUNNING ]]; then
    check bootstrapped fail no "MariaDB was started again on$RUNNING, so $HOST did not start the cluster"
    return 0
  fi
  halt_node
  start_cluster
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
  change node "$SERVICE" "starts the cluster with the newest data; $(describe_last_write)"
  if applying; then bootstrap; fi
}

main "$@" </dev/null
