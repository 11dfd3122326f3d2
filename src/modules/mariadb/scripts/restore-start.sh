#!/usr/bin/env bash
# needs: lib.sh mariadb.sh restore.py
#
# Purpose: start a new cluster with the restored data on SEED.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: fills the data directory of SEED. Another node is stopped again if a reboot has started it.

main() {
  if [[ $HOST == "$SEED" ]]; then change data mariadb "started with the restored data"; fi
  if applying; then run_python restore.start "$SEED"; fi
}

main "$@" </dev/null
