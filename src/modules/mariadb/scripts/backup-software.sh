#!/usr/bin/env bash
# needs: lib.sh system.sh services.sh mariadb.sh accounts.py backup/transfer.sh
#
# Purpose: give the backup host the software to run a copy of this MariaDB. Nothing restarts.
# Secrets: BACKUP_PASSWORD TRANSFER_PASSWORD
# Changes: the packages restic and rsync; on SEED, HASH_FILE.

main() {
  local program version defaults plugins charsets
  if ! find_service "$MARIADB_PORT" || ! program=$(in_service sh -c 'command -v mariadbd'); then
    refuse "MariaDB is not running on $HOST." "Start it, or add $SOURCE to backup.exclude in platform.yaml."
  fi
  version=$(in_service mariadbd --version | sed -nE '1s/.* Ver ([0-9]{1,3}\.[0-9]{1,3})\..*/\1/p')
  if [[ $version != @(10.11|1[1-9].*) ]]; then
    refuse "KeyBuzz backs up MariaDB from 10.11 on, and $HOST has ${version:-another version}." "Add $SOURCE to backup.exclude in platform.yaml."
  fi
  defaults=$(in_service mariadbd --no-defaults --skip-grant-tables --datadir=/nonexistent --verbose --help 2>/dev/null) || true
  plugins=$(awk '$1 == "plugin-dir" { print $2 }' <<<"$defaults")
  charsets=$(awk '$1 == "character-sets-dir" { print $2 }' <<<"$defaults")
  if [[ $program != /*/mariadbd || $plugins != /?* || $charsets != /?*/charsets/ ]]; then
    refuse "MariaDB on $HOST did not report where it is installed." "See mariadbd --verbose --help there."
  fi
  if [[ $HOST == "$SEED" ]]; then DIFF_LINES_MAX=0 ensure_file "$HASH_FILE" 0600 root:root run_python accounts.print_hash BACKUP_PASSWORD; fi
  ensure_software "mariadb-$version" "$program" "$plugins" "${charsets%/charsets/}"
}

main "$@" </dev/null
