#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh mariadb.sh services.sh server.sh
#
# Purpose: install MariaDB and Galera without starting them, and find the position of a node that crashed.
# Changes: packages; after a crash, InnoDB recovers the data (wsrep_recover), as every start does, and the position is kept in
#          /run for status and the next steps. A MariaDB that is starting is left alone.

# recover_position: like the package's galera_recovery, which runs before every start.
recover_position() {
  local log found
  scratch_directory
  log=$SCRATCH_DIRECTORY/recovery
  if ! mariadbd --user=mysql --datadir="$MARIADB_DATA" --wsrep_recover --skip-networking --disable-log-error 2>"$log"; then
    tail -n 20 -- "$log"
    fail "wsrep_recover can't read the data on this host." "See the log for the cause. The disk may be damaged."
  fi
  found=$(sed -nE 's/.*WSREP:[[:space:]]*Recovered[[:space:]]*position:[[:space:]]*([0-9a-f-]+:-?[0-9]+).*/\1/p' "$log" | tail -n 1)
  if [[ -z $found ]]; then fail "wsrep_recover found no position." "Check $MARIADB_DATA by hand."; fi
  printf '%s\n' "$found" >"$POSITION_FILE"
}

main() {
  server_preflight
  progress 1/2 "installing packages"
  mariadb_packages
  progress 2/2 "finding the last write"
  if unit_is "$MARIADB_UNIT" active || ! is_our_mariadb; then return 0; fi
  # A node that is starting may be receiving a copy (SST): nothing else may open its data meanwhile.
  if ! is_down "$MARIADB_UNIT"; then
    fact position starting
    return 0
  fi
  read_position "$MARIADB_DATA"
  if [[ $POSITION == unknown ]]; then
    change position "$MARIADB_DATA" "recovered with wsrep_recover: this node was not shut down cleanly"
    if applying; then
      recover_position
      read_position "$MARIADB_DATA"
    fi
  fi
  fact position "$POSITION"
}

main "$@" </dev/null
