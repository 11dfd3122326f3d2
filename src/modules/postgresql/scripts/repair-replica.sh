#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh postgresql.sh patroni-file.sh raft.py
#
# Purpose: start this host's replica with an empty data directory, so that Patroni copies the primary's data. Patroni's own
#          reinit would delete the old data.
# Secrets: POSTGRES_PASSWORD APP_DATABASE?
# Changes: restarts Patroni, and moves the data to <data directory>.removed-<date>.

BY_HAND='Save its data, then use patronictl reinit on the host.'

# find_data: sets DATA to the data directory's path on the host.
find_data() {
  if read_patroni_file; then
    DATA=$(service_file "$DIRECTORY") || refuse "The data of PostgreSQL is not on a volume of its container." "$BY_HAND"
    require_service "$PATRONI_PORT"
    if [[ -f $REBUILD_FILE ]] && holds "$REBUILD_FILE" "$DATA"; then return 0; fi
    if [[ -e $RESTORE_FILE && -e $DATA/$PLACEHOLDER ]]; then return 0; fi
    # Patroni's file could name any directory.
    if [[ ! -f $DATA/PG_VERSION || -O $DATA ]]; then refuse "$DATA has no data of PostgreSQL." "See logs $HOST $SERVICE."; fi
    require_room
  elif [[ -f $REBUILD_FILE ]]; then
    DATA=$(<"$REBUILD_FILE")
  else
    refuse "Can't read the configuration file of Patroni." "$BY_HAND"
  fi
}

require_one_directory() {
  local entry
  for entry in "$DATA/pg_wal" "$DATA"/pg_tblspc/*; do
    if [[ -L $entry ]] || has_mount "$entry"; then refuse "$entry is stored outside the data directory." "$BY_HAND"; fi
  done
}

# require_room: for the copy beside the old data.
require_room() {
  local bytes
  log_in_as "$SUPERUSER" POSTGRES_PASSWORD
  bytes=$(number "$(ask_primary 'select ceil(sum(pg_database_size(oid)) * 1.1) from pg_database')") ||
    refuse "The primary did not report its size to $HOST." "See status postgresql."
  run_python volumes.require_room "$DATA" "$bytes"
}

# Not move_aside, which keeps a volume's data inside it: Patroni wipes the data directory when a copy fails.
move_data() {
  local kept
  if [[ -z $(ls -A -- "$DATA") ]]; then return 0; fi
  kept=$DATA.removed-$(date -u +%Y%m%dT%H%M%SZ)
  mkdir -m 0700 -- "$kept"
  # The control file goes first: should this be cut off, PostgreSQL can't start with half of its data.
  move_entries "$DATA" "$kept" -name global
  move_entries "$DATA" "$kept"
  chown -h --reference="$DATA" -- "$kept"
}

main() {
  if ! has_primary || is_primary "$ADDRESS"; then refuse "No other node is the primary." "See status postgresql."; fi
  find_data
  run_python volumes.require_writable "$DATA"
  require_one_directory
  change directory "$DATA" "kept under a new name with the date"
  change service "$SERVICE" restart
  if ! applying; then return 0; fi
  printf '%s\n' "$DATA" >"$REBUILD_FILE"
  run_python raft.stop_patroni "$SERVICE_IDENTITY" "$RAFT_PORT"
  if listens "$POSTGRES_PORT"; then fail "PostgreSQL is still running without Patroni." "Stop it on the host, then resume the run."; fi
  move_data
  report_kept "$DATA.removed-"
  tell_service start
  rm -f -- "$REBUILD_FILE" "$RESTORE_FILE"
}

main "$@" </dev/null
