#!/usr/bin/env bash
# needs: lib.sh preflight.sh services.sh mariadb/mariadb.sh proxysql.sh mariadb/accounts.sh
#
# Purpose: create the user with which ProxySQL monitors the nodes; it has no privileges.
# Arguments: <network of the proxies, as address/netmask>
# Secrets: MONITOR_PASSWORD; optional: ROOT_PASSWORD
# Changes: a user of the Galera cluster, if it is missing or has another password.
# Exit codes: 0 done, 64 usage error, 1 failed.
# Safe to repeat: yes.

main() {
  need_args 1 "$@"
  use_secrets MONITOR_PASSWORD
  use_optional_secrets ROOT_PASSWORD
  find_mariadb
  if ! root_answers; then
    # A run that also deploys mariadb installs it before this step.
    change account "$MONITOR" predicted
    return 0
  fi
  ensure_mariadb_account "$MONITOR" "$1" MONITOR_PASSWORD 'usage on *.*'
}

main "$@" </dev/null
