#!/usr/bin/env bash
# needs: lib.sh system.sh mariadb.sh restore.py backup/transfer.sh
#
# Purpose: make sure that this node can take the restored data, and fetch the data if this node is SEED. MariaDB keeps running.
# Secrets: BACKUP_PASSWORD TRANSFER_PASSWORD
# Changes: the directory <data directory>.restore, the restore's journal and HASH_FILE.

# fetch_data <data directory>: the copy is removed again unless it is complete.
fetch_data() {
  mkdir -m 0700 -- "$1.restore"
  SCRATCH+=("$1.restore")
  # A container could replace the new directory with a link, so we enter the directory once and stay there.
  if ! cd -P -- "$1.restore" || [[ ! -O . || $PWD != "$1.restore" ]]; then
    fail "$1.restore has been replaced." "Find out who did that. MariaDB may be compromised."
  fi
  fetch_copy data/ . --perms --chmod=D700,F660 --exclude='/*.cnf' --exclude='/*.dat'
  run_python restore.complete_copy "$1"
  SCRATCH=("$SCRATCH_DIRECTORY")
}

main() {
  local directory megabytes series size
  run_python restore.require_restorable "$SEED"
  directory=$(run_python restore.print_directory)
  ensure_packages restic rsync
  if [[ $HOST == "$SEED" ]]; then
    DIFF_LINES_MAX=0 ensure_file "$HASH_FILE" 0600 root:root run_python accounts.print_hash BACKUP_PASSWORD
    change directory "$directory.restore" "filled from the backup host"
  fi
  if ! applying; then return 0; fi
  rm -rf -- "$directory.restore"
  scratch_directory
  fetch_copy needs "$SCRATCH_DIRECTORY"
  read -r megabytes series <"$SCRATCH_DIRECTORY/needs"
  size=$(number_input "$megabytes")
  run_python restore.require_fit "$directory" "$size" "$series"
  if [[ $HOST == "$SEED" ]]; then fetch_data "$directory"; fi
  run_python restore.note_fetched "$directory"
}

main "$@" </dev/null
