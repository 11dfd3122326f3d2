#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh mariadb.sh services.sh server.sh
#
# Purpose: bootstrap the cluster on this host if no node runs and this one may: the one that Galera marked as the last to leave
#          (safe_to_bootstrap), or the seed for a new cluster. The check `bootstrap` has already compared all nodes' positions.
# Changes: only where it bootstraps: our configuration, the system tables (created again if that was interrupted), the unit
#          enabled and started. Never writes safe_to_bootstrap.

may_bootstrap() {
  # A node that is starting does not listen yet.
  if ! is_down "$MARIADB_UNIT" || listens "$MARIADB_PORT"; then return 1; fi
  read_position "$MARIADB_DATA"
  if [[ $POSITION == none ]]; then [[ $HOST == "$SEED" ]]; else [[ $SAFE == 1 ]]; fi
}

# Exists while the system tables are being created, also after an interruption.
making_file() { printf '%s/making' "$MARIADB_HOME"; }

# data_entries [<argument of find>...]: what is in the data directory.
data_entries() { find "$MARIADB_DATA" -mindepth 1 -maxdepth 1 ! -name lost+found "$@"; }

# has_partial_tables: creating the system tables was interrupted, and the directory holds nothing else: no node has run on it, and
# it has no other database.
has_partial_tables() {
  if [[ ! -e $(making_file) || ! -d $MARIADB_DATA || -e $MARIADB_DATA/grastate.dat ]]; then return 1; fi
  [[ -n $(data_entries) && -z $(data_entries -type d ! -name mysql ! -name performance_schema ! -name sys) ]]
}

# create_system_tables: where they are missing or incomplete.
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
  find_running
  if [[ -n $RUNNING ]] || ! may_bootstrap; then return 0; fi
  server_preflight
  if [[ -n $SILENT ]]; then
    refuse "Unreachable nodes:$SILENT. If MariaDB runs there, bootstrapping here would create a second cluster." \
      "Bring these hosts back, then try again."
  fi
  change cluster "$CLUSTER" "bootstrapped on this node, position $POSITION"
  if has_partial_tables; then change directory "$MARIADB_DATA" "emptied: its system tables are incomplete"; fi
  mariadb_files
  if ! applying; then return 0; fi
  create_system_tables
  forget_position
  systemctl daemon-reload
  systemctl --quiet enable "$MARIADB_UNIT"
  systemctl reset-failed "$MARIADB_UNIT" 2>/dev/null || true
  if ! galera_new_cluster; then fail_unit "$MARIADB_UNIT" "bootstrap the cluster"; fi
  if ! wait_for 60 is_synced; then
    fail "The first node is not in sync 60 s after its start." "See journalctl -u $MARIADB_UNIT on the host."
  fi
  clear_pending "$MARIADB_UNIT"
}

main "$@" </dev/null
