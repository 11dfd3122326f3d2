#!/usr/bin/env bash
# needs: lib.sh mariadb.sh repair.py
#
# Purpose: stop a node that has no quorum, and find its last write.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: stops MariaDB. After a crash, InnoDB recovers the data, and the position is saved in /run.

main() {
  run_python repair.stop
}

main "$@" </dev/null
