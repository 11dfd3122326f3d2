#!/usr/bin/env bash
# needs: lib.sh mariadb.sh accounts.py
#
# Purpose: let the backup host read all databases. Galera replicates its user.
# Secrets: ROOT_PASSWORD?
# Changes: the user keybuzz_backup.

main() {
  run_python accounts.ensure_backup_user "$BACKUP_ADDRESS"
}

main "$@" </dev/null
