#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh mariadb.sh services.sh server.sh recovery.sh
#
# Purpose: install MariaDB and Galera without starting them, and find the position of a node that crashed.
# Changes: packages; after a crash, InnoDB recovers the data (wsrep_recover), as every start does, and the position is kept in
#          /run for status and the next steps. A MariaDB that is starting is left alone.

main() {
  server_preflight
  if ! applying && is_our_mariadb && ! is_synced; then fact out-of-service yes; fi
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
      recover_position "$MARIADB_DATA" "See status mariadb."
      read_position "$MARIADB_DATA"
    fi
  fi
  fact position "$POSITION"
}

main "$@" </dev/null
