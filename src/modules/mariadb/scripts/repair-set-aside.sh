#!/usr/bin/env bash
# needs: lib.sh mariadb.sh repair.py
#
# Purpose: empty the data directory of a node that can't start, so that the node takes a full copy (SST).
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: stops MariaDB, and moves its data to <data directory>.damaged-<date>.

main() {
  run_python repair.set_aside
}

main "$@" </dev/null
