#!/usr/bin/env bash
# needs: lib.sh mariadb.sh restore.py
#
# Purpose: start this empty node, which takes a full copy (SST) of the restored data.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: starts MariaDB.

main() {
  change data mariadb "copied from the restored node"
  if applying; then run_python restore.join "$SEED"; fi
}

main "$@" </dev/null
