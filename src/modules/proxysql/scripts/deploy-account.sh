#!/usr/bin/env bash
# needs: lib.sh preflight.sh services.sh mariadb/mariadb.sh proxysql.sh mariadb/accounts.sh
#
# Purpose: create the user with which ProxySQL monitors the nodes; it has no privileges.
# Secrets: MONITOR_PASSWORD ROOT_PASSWORD? APP_DATABASE?
# Changes: a user of the Galera cluster, if it is missing or has another password.

main() {
  # The proxies get the applications' user in the next step, but only a node knows its name.
  require_same_database
  find_mariadb
  if ! root_answers; then
    # A run that also deploys mariadb installs it before this step.
    change account "$MONITOR" predicted
    return 0
  fi
  ensure_mariadb_account "$MONITOR" "$NETWORK" MONITOR_PASSWORD
}

main "$@" </dev/null
