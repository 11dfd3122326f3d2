#!/usr/bin/env bash
# needs: lib.sh server.sh
#
# Purpose: install MariaDB and Galera without starting them, and find the position of a node that has crashed.
# Changes: installs packages. After a crash, InnoDB recovers the data as it does at every start, and the position is saved in /run.

main() {
  server_preflight
  progress 1/2 "installing packages"
  mariadb_packages
  progress 2/2 "finding the last write"
  if is_our_mariadb; then run_python deploy.report_position; fi
}

main "$@" </dev/null
