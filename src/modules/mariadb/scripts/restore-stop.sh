#!/usr/bin/env bash
# needs: lib.sh mariadb.sh restore.py
#
# Purpose: stop this node, and move its data aside.
# Changes: stops MariaDB, locks the data directory, and moves the data to <data directory>.before-restore-<date>.

main() {
  run_python restore.stop "$SEED"
}

main "$@" </dev/null
