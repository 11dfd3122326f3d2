#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh mariadb/mariadb.sh services.sh proxysql.sh
#
# Purpose: after a drill, start ProxySQL again and wait until it listens.
# Changes: removes the drill's drop-in in /run; starts ProxySQL if it is enabled but stopped.

main() {
  if ! applying; then
    change service "$PROXYSQL_UNIT" "started again if it is stopped"
    return 0
  fi
  start_again "$MARIADB_PORT" "$PROXYSQL_UNIT"
  if ! wait_for 30 listens "$MARIADB_PORT"; then
    fail "ProxySQL is running, but port $MARIADB_PORT is closed." "See journalctl -u $PROXYSQL_UNIT on the host."
  fi
}

main "$@" </dev/null
