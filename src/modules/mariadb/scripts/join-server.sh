#!/usr/bin/env bash
# needs: lib.sh server.sh
#
# Purpose: make this host a synced node with our configuration.
# Changes: writes our configuration, creates the data directory, and enables the unit. MariaDB is started if it is stopped, and
#          restarted if a changed setting needs that. An empty or outdated node receives a copy of the data (SST). A node that
#          was stopped gets the current allowlist.

# This limit is for the first copy of a large database. It must stay below the step's timeout.
COPY_SECONDS=1500
UPGRADE_SECONDS=240

# After a copy (SST), Debian's start script runs mariadb-upgrade in the background. The upgrade alters the tables of users, and
# deadlocks with a CREATE USER that Galera applies at the same moment.
is_upgraded() { ! run_python system.is_running debian-start; }

main() {
  local action
  server_preflight
  action=$(read_pending "$MARIADB_UNIT")
  if config_needs_restart; then action=restart; fi
  if ! unit_is "$MARIADB_UNIT" active; then
    if applying; then run_python deploy.prepare_join; fi
  elif [[ $action == restart ]]; then
    run_python deploy.require_settled
    # With this fact, the plan names the tables that only this node has.
    fact leaves "$HOST"
  fi
  mariadb_files
  if [[ $action != restart ]] && unit_is "$MARIADB_UNIT" active; then run_python deploy.ensure_timeouts "${GALERA_TIMEOUTS[@]}"; fi
  ensure_service "$MARIADB_UNIT" "$action"
  if ! applying; then return 0; fi
  run_python deploy.wait_for_sync "$COPY_SECONDS"
  if ! wait_for "$UPGRADE_SECONDS" is_upgraded; then
    fail "mariadb-upgrade is still running after $UPGRADE_SECONDS s." "See show processlist on this node, then resume."
  fi
  run_python deploy.ensure_allowlist "${ALLOWLIST[@]}"
}

main "$@" </dev/null
