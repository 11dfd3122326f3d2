#!/usr/bin/env bash
# needs: lib.sh preflight.sh services.sh mariadb.sh accounts.sh
#
# Purpose: create the applications' database and user; Galera replicates them.
# Secrets: APP_PASSWORD
# Changes: a database and a user, if they are missing or differ.

main() {
  if ! root_answers; then
    # A node that joins a running cluster gets its database from there.
    find_running
    if [[ -z $RUNNING && ! -d $MARIADB_DATA/$DATABASE ]]; then change database "$DATABASE" "predicted"; fi
    change account "$DATABASE" "predicted"
    return 0
  fi
  as_root "select count(*) from information_schema.schemata where schema_name = '$DATABASE'"
  if [[ $ROWS == 0 ]]; then
    change database "$DATABASE" "utf8mb4"
    if applying; then as_root "create database \`$DATABASE\` character set utf8mb4 collate utf8mb4_unicode_ci"; fi
  fi
  ensure_mariadb_account "$DATABASE" "$NETWORK" APP_PASSWORD "$DATABASE"
}

main "$@" </dev/null
