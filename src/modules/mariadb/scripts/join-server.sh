#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh mariadb.sh accounts.sh server.sh allowlist.sh
#
# Purpose: make this host a synced node with our configuration.
# Changes: our configuration, the data directory, the unit enabled; MariaDB started if it is stopped, and restarted if its
#          configuration changed in a way that needs it. An empty or outdated node receives a copy of the data (SST).
#          A node that was stopped gets the current allowlist.

# For the first copy of a large database; must stay below the step's timeout.
COPY_SECONDS=1500
# The donor of the previous node is synced again soon after it.
SETTLE_SECONDS=60
UPGRADE_SECONDS=240

# require_others: refuses a restart unless all other nodes run.
require_others() {
  local others
  read -ra others <<<"$RUNNING"
  if ((${#others[@]} < ${#SERVERS[@]} - 1)); then
    refuse "This node needs a restart, but only ${#others[@]} other nodes are running:${RUNNING:- none}." \
      "Start the others (systemctl start mariadb), then try again."
  fi
}

# is_settled: every node is synced and serves, so no copy (SST) is under way. Otherwise sets UNSETTLED to the reason.
is_settled() {
  local status state nodes address
  UNSETTLED="root can't log in to MariaDB"
  if ! status=$(own_wsrep); then return 1; fi
  state=$(wsrep_status "$status" wsrep_local_state) nodes=$(wsrep_status "$status" wsrep_incoming_addresses)
  UNSETTLED="it is not in sync (wsrep_local_state is ${state:-unknown}, not 4)"
  if [[ $state != 4 ]]; then return 1; fi
  UNSETTLED="it has no quorum"
  if [[ $(wsrep_status "$status" wsrep_cluster_status) != Primary ]]; then return 1; fi
  for address in "${SERVER_ADDRESSES[@]}"; do
    UNSETTLED="the node $address is not in the cluster"
    if ! lists_node "$nodes" "$address"; then return 1; fi
    UNSETTLED="the node $address does not accept clients yet"
    if [[ $address != "$ADDRESS" && $(port_state "$address" "$MARIADB_PORT") != open ]]; then return 1; fi
  done
}

# require_settled: a restart must not interrupt a copy, nor leave only one node serving.
require_settled() {
  if is_settled || { applying && wait_for "$SETTLE_SECONDS" is_settled; }; then return 0; fi
  refuse "This node needs a restart, but $UNSETTLED." "Wait until all nodes are in sync (see status mariadb), then try again."
}

# ensure_timeouts: gives GALERA_TIMEOUTS to the running node. Where MariaDB has a variable for each option (the plugin
# wsrep-provider, as in 11.8), it rejects changes to wsrep_provider_options.
ensure_timeouts() {
  local variables option name value
  as_root "show global variables like 'wsrep_provider%'"
  variables=$ROWS
  for option in "${GALERA_TIMEOUTS[@]}"; do
    name=${option%%=*} value=${option#*=}
    if [[ $variables == *" $name = $value;"* ]]; then continue; fi
    change setting "galera:$name" "${value//[PTS]/} s, without a restart"
    if ! applying; then continue; fi
    if [[ $variables == *"wsrep_provider_${name/./_}"* ]]; then
      as_root "set global wsrep_provider_${name/./_} = ${value//[PTS]/}"
    else
      as_root "set global wsrep_provider_options = '$option'"
    fi
  done
}

# is_upgraded: after a copy (SST), Debian's start script runs mariadb-upgrade in the background. That alters the tables of users,
# and deadlocks with a CREATE USER that Galera applies at the same moment.
is_upgraded() { ! process_runs --exact debian-start; }

main() {
  local action
  server_preflight
  find_running
  if applying && [[ -z $RUNNING ]] && ! unit_is "$MARIADB_UNIT" active; then
    refuse "No other node is running, and this one can't bootstrap the cluster." "See bootstrap in status mariadb."
  fi
  action=$(read_pending "$MARIADB_UNIT")
  if config_needs_restart; then action=restart; fi
  if [[ $action == restart ]]; then
    require_others
    if unit_is "$MARIADB_UNIT" active; then
      require_settled
      # The plan then names what only this node has.
      fact leaves "$HOST"
    fi
  fi
  mariadb_files
  if ! unit_is "$MARIADB_UNIT" active; then
    forget_position
  elif [[ $action != restart ]]; then
    ensure_timeouts
  fi
  ensure_service "$MARIADB_UNIT" "$action"
  if applying && ! wait_for "$COPY_SECONDS" is_synced; then
    fail "This node is not in sync after $COPY_SECONDS s." "See journalctl -u $MARIADB_UNIT on the host."
  fi
  if applying && ! wait_for "$UPGRADE_SECONDS" is_upgraded; then
    fail "mariadb-upgrade is still running after $UPGRADE_SECONDS s." "See show processlist on this node, then resume."
  fi
  if applying && ! has_allowlist; then write_allowlist; fi
  clear_pending "$MARIADB_UNIT"
}

main "$@" </dev/null
