#!/usr/bin/env bash
# needs: lib.sh source.sh
#
# Purpose: stop this host's PostgreSQL, and move its data aside.
# Changes: moves the data to <data directory>.before-restore-<date>, with that of RAFT in it.

is_closed() { ! listens "$POSTGRES_PORT" && [[ -z $(list_servers) ]]; }

list_servers() {
  local pid
  for pid in $(pgrep -x 'postgres|postmaster'); do
    if [[ /proc/$pid/cwd -ef $DATA ]]; then printf '%s\n' "$pid"; fi
  done
}

stop_server() {
  service_stop
  # A Patroni that is paused or has crashed leaves PostgreSQL running.
  list_servers | xargs -r kill -INT 2>/dev/null || true
  if ! wait_for 300 is_closed; then fail "PostgreSQL is still running on $HOST." "Stop it on the host, then resume the run."; fi
}

# move_data <directory>
move_data() {
  local kept=$1
  install -d -m 0700 -o "${OWNER%:*}" -g "${OWNER#*:}" -- "$DATA" "$kept"
  install -m 0644 /dev/null "$DATA/$PLACEHOLDER"
  sync -- "$RESTORE_FILE" "$DATA"
  # The control file goes first: should this be cut off, PostgreSQL can't start with half of its data.
  move_entries "$DATA" "$kept" -name global
  move_entries "$DATA" "$kept" ! -name "$PLACEHOLDER" ! -name lost+found
  if [[ -d $RAFT_PATH ]]; then
    mkdir -p -- "$kept/patroni-raft"
    move_entries "$RAFT_PATH" "$kept/patroni-raft" -type f
  fi
  sync -f -- "$kept"
}

# RESTORE_FILE names the directory, followed by "|moved" once it has all of the data. So a second try neither splits the old data,
# nor overwrites it with what Patroni or an abandoned restore has left behind.
keep_data() {
  local kept='' state='' now
  now=$(date -u +%Y%m%dT%H%M%SZ)
  if [[ -f $RESTORE_FILE ]]; then IFS='|' read -r kept state <<<"$(<"$RESTORE_FILE")"; fi
  if [[ ! -d $kept || (-n $state && -d $DATA/global) ]]; then
    kept=$DATA.before-restore-$now state=''
    printf '%s' "$kept" >"$RESTORE_FILE"
  fi
  if [[ -z $state ]]; then
    move_data "$kept"
    printf '|moved' >>"$RESTORE_FILE"
    sync -- "$RESTORE_FILE"
  else
    move_data "$kept/leftovers-$now"
  fi
  fact kept-data "$kept"
}

main() {
  if applying; then recall_layout; else find_layout; fi
  change service "$SERVICE" stopped
  change directory "$DATA" "kept as ${DATA##*/}.before-restore-<date>"
  if ! applying; then return 0; fi
  stop_server
  keep_data
}

main "$@" </dev/null
