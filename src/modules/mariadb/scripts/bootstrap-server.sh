#!/usr/bin/env bash
# needs: lib.sh server.sh
#
# Purpose: bootstrap the cluster on the node that the worker has chosen, unless a node has started since.
# Inputs: FIRST_NODE (the name of that node's host, or nothing).
# Changes: on that host only, writes our configuration, creates the system tables, and enables and starts the unit. System tables
#          whose creation was interrupted are created again. The script never writes safe_to_bootstrap.

# This file exists while the system tables are being created, and stays after an interruption.
making_file() { printf '%s/making' "$MARIADB_HOME"; }

# data_entries [<argument of find>...]: prints the paths in the data directory.
data_entries() { find "$MARIADB_DATA" -mindepth 1 -maxdepth 1 ! -name lost+found "$@"; }

# has_partial_tables: succeeds if the creation of the system tables was interrupted, no node has run on them, and the directory
# has no other database.
has_partial_tables() {
  if [[ ! -e $(making_file) || ! -d $MARIADB_DATA || -e $MARIADB_DATA/grastate.dat ]]; then return 1; fi
  [[ -n $(data_entries) && -z $(data_entries -type d ! -name mysql ! -name performance_schema ! -name sys) ]]
}

# create_system_tables: does nothing if the tables are complete.
create_system_tables() {
  local making
  making=$(making_file)
  if has_partial_tables; then
    data_entries -exec rm -rf -- {} +
  elif [[ -d $MARIADB_DATA/mysql ]]; then
    rm -f -- "$making"
    return 0
  fi
  if [[ -z $(data_entries) ]]; then
    : >"$making"
    sync -- "$making" "$MARIADB_HOME"
  fi
  if ! mariadb-install-db --user=mysql --datadir="$MARIADB_DATA" --skip-test-db --auth-root-authentication-method=socket >/dev/null; then
    fail "Can't create the system tables in $MARIADB_DATA." "See the log for the cause. Move the directory aside, then try again."
  fi
  sync -f -- "$MARIADB_DATA"
  rm -f -- "$making"
}

main() {
  if [[ $HOST != "$FIRST_NODE" ]] || ! run_python deploy.may_bootstrap; then return 0; fi
  server_preflight
  run_python deploy.plan_bootstrap "$CLUSTER"
  if has_partial_tables; then change directory "$MARIADB_DATA" "emptied: its system tables are incomplete"; fi
  mariadb_files
  if ! applying; then return 0; fi
  create_system_tables
  systemctl daemon-reload
  systemctl --quiet enable "$MARIADB_UNIT"
  run_python deploy.bootstrap
  clear_pending "$MARIADB_UNIT"
}

main "$@" </dev/null
