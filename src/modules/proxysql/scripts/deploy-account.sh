#!/usr/bin/env bash
# needs: lib.sh proxysql.sh mariadb/accounts.py mariadb/deploy.py
#
# Purpose: create the user with which ProxySQL monitors the nodes. That user has no privileges.
# Secrets: MONITOR_PASSWORD ROOT_PASSWORD? APP_DATABASE?
# Changes: a user of the Galera cluster, if it is missing or has another password.

main() {
  # The next step gives the proxies the applications' user, which is named after mariadb.database. Only a MariaDB node can
  # compare that name with the existing data.
  run_python deploy.require_own_data
  run_python accounts.ensure_monitor "$MONITOR" "$NETWORK"
}

main "$@" </dev/null
