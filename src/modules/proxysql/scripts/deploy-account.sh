#!/usr/bin/env bash
# needs: lib.sh proxysql.sh mariadb/accounts.py mariadb/deploy.py
#
# Purpose: create the user with which ProxySQL monitors the nodes. That user has no privileges.
# Secrets: MONITOR_PASSWORD ROOT_PASSWORD? APP_DATABASE?
# Changes: a user of the Galera cluster, if it is missing or has another password.

main() {
  # The proxies get the applications' user in the next step, but only a node knows the name of that user.
  run_python deploy.require_own_data
  run_python accounts.ensure_monitor "$MONITOR" "$NETWORK"
}

main "$@" </dev/null
