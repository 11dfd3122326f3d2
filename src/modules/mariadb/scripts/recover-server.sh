#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh mariadb.sh services.sh failover.sh
#
# Purpose: after a failover or drill, start MariaDB again, wait until it is synced, and report how it caught up.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: removes the drop-in in /run; starts MariaDB if it is enabled but stopped.
# Exit codes: 0 done, or nothing to do; 64 usage error, 1 MariaDB did not start or sync.
# Safe to repeat: yes.

main() {
  find_mariadb
  if ! applying; then
    change service "$SERVICE" "started again if it is stopped"
    return 0
  fi
  bring_back
}

main "$@" </dev/null
