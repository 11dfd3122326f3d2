#!/usr/bin/env bash
# needs: lib.sh preflight.sh services.sh mariadb.sh accounts.sh
#
# Purpose: create the applications' database and user; Galera replicates them.
# Arguments: <network of the applications, as address/netmask>
# Secrets: APP_PASSWORD
# Changes: a database and a user, if they are missing or differ.
# Exit codes: 0 done, 64 usage error, 69 refused, 1 failed.
# Safe to repeat: yes; changes only what differs.

main() {
  need_args 1 "$@"
  use_secrets APP_PASSWORD
  if ! root_answers; then
    change database "$APP" "predicted"
    change account "$APP" "predicted"
    return 0
  fi
  as_root "select count(*) from information_schema.schemata where schema_name = '$APP'"
  if [[ $ROWS == 0 ]]; then
    change database "$APP" "utf8mb4"
    if applying; then as_root "create database $APP character set utf8mb4 collate utf8mb4_unicode_ci"; fi
  fi
  ensure_mariadb_account "$APP" "$1" APP_PASSWORD "all privileges on $APP.*"
}

main "$@" </dev/null
