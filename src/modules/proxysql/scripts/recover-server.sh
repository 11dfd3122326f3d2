#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh mariadb/mariadb.sh services.sh mariadb/failover.sh
#
# Purpose: after a failover or drill, start MariaDB again or let it take clients again, and wait until it is synced.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: removes the drill's drop-in in /run; starts MariaDB if it is enabled but stopped; sets wsrep_desync to OFF if a
#          failover set it to ON.
# Exit codes: 0 done, or nothing to do; 64 usage error, 1 MariaDB did not start or sync.
# Safe to repeat: yes.

main() {
  find_mariadb
  if ! applying; then
    change service "$SERVICE" "started again if it is stopped; accepts clients again"
    return 0
  fi
  bring_back
}

main "$@" </dev/null
