#!/usr/bin/env bash
# needs: lib.sh mariadb.sh repair.py
#
# Purpose: start a stopped node, and wait until it has the writes of the running cluster.
# Inputs: SHOW_POSITION (true or false).
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: writes grastate.dat, removes gvwstate.dat, and starts MariaDB.

main() {
  run_python repair.join "$SHOW_POSITION"
}

main "$@" </dev/null
