#!/usr/bin/env bash
# needs: lib.sh mariadb.sh round_trip.py
#
# Purpose: write a row on this host, read it on every node, and clean up.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?
# Changes: creates and drops the table keybuzz_probe_<host> in the applications' database.

main() {
  run_python round_trip.test mariadb
}

main "$@" </dev/null
