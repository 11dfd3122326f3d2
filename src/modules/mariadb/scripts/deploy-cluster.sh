#!/usr/bin/env bash
# needs: lib.sh mariadb.sh accounts.py
#
# Purpose: create the applications' database and user. Galera replicates them.
# Inputs: FIRST_NODE (the host that the worker has chosen to bootstrap the cluster, or nothing).
# Secrets: APP_PASSWORD
# Changes: a database and a user, if they are missing or differ.

main() {
  run_python accounts.ensure_application "$NETWORK" "$FIRST_NODE"
}

main "$@" </dev/null
