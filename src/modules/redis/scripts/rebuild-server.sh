#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh node.sh data.sh
#
# Purpose: give this host's Redis, whose files are damaged, a new copy from the primary.
# Inputs: ACTION (`set-aside`, then `copy`).
# Changes: stops Redis, moves its files into damaged-<date> in its data directory, and starts it as a replica.

# Less than the timeout of the step.
SYNC_SECONDS=600

require_source() {
  require_primary
  if [[ $PRIMARY == "$ADDRESS" || $(ask_redis "$PRIMARY" ROLE) != master* ]]; then
    refuse "No other node is the primary, so there is nothing to copy from." "See status redis."
  fi
}

# require_room <directory>: for the copy, and for the append-only file that Redis makes of it.
require_room() {
  local bytes
  info_field "$(ask_redis "$PRIMARY" INFO memory)" used_memory
  bytes=$(number "$FOUND") || refuse "The primary did not report the size of its data." "See status redis."
  require_space "$1" "$((2 * bytes / 1024 / 1024 + 1))"
}

# The directory itself stays, as it may be a mount point.
set_aside() {
  local directory file kept
  local -a files=()
  local by_hand='Move its files away on the host, then restart it.'
  if node_serves; then refuse "Redis on $HOST is running again." "See status redis."; fi
  require_stoppable
  directory=$(data_directory) || refuse "Can't find the data directory of $SERVICE on $HOST." "$by_hand"
  require_mount "$directory"
  require_room "$directory"
  for file in "$directory"/{dump.rdb,appendonly.aof,appendonlydir}; do
    if [[ -e $file ]]; then files+=("$file"); fi
  done
  if ((${#files[@]} == 0)) && ! compgen -G "$directory/damaged-*" >/dev/null; then
    refuse "$directory has none of Redis' usual files." "$by_hand"
  fi
  change service "$SERVICE" stopped
  change directory "$directory" "its files are kept in damaged-<date> there"
  if ! applying; then return 0; fi
  service_stop
  if ((${#files[@]} > 0)); then
    kept=$directory/damaged-$(date -u +%Y%m%dT%H%M%SZ)
    { mkdir -- "$kept" && mv -t "$kept" -- "${files[@]}"; } || fail "Could not move the files into $kept." "See the log for the cause."
  fi
  report_kept "$directory/damaged-"
}

copy() {
  require_startable
  change service "$SERVICE" "started as a replica, with a full copy from the primary"
  if ! applying; then return 0; fi
  if is_deployed && service_is_down; then
    start_as_replica "$PRIMARY"
    allow_empty_start
  fi
  control_service start
  if ! wait_for 30 follow_primary; then fail_service "follow the primary within 30 s"; fi
  if ! wait_for "$SYNC_SECONDS" has_copy; then fail_service "copy the data within $SYNC_SECONDS s"; fi
}

main() {
  require_source
  find_service "$REDIS_PORT" redis-server.service
  if [[ $ACTION == set-aside ]]; then set_aside; else copy; fi
}

main "$@" </dev/null
