#!/usr/bin/env bash
# needs: lib.sh mariadb.sh repair.py
#
# Purpose: start the cluster on the node with the newest data.
# Inputs: the worker's choice, which is FIRST_NODE (a host's name) and its FIRST_POSITION. Both are empty until all positions are known.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: writes grastate.dat and gvwstate.dat, and starts MariaDB.

main() {
  if [[ $HOST == "$FIRST_NODE" ]]; then run_python repair.bootstrap "$FIRST_POSITION"; fi
}

main "$@" </dev/null
