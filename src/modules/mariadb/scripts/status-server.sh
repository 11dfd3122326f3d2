#!/usr/bin/env bash
# needs: lib.sh mariadb.sh status.py
#
# Purpose: report the state of this MariaDB and its view of the cluster, or its position if it is stopped.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?

main() {
  run_python status.report
}

main "$@" </dev/null
