#!/usr/bin/env bash
# needs: lib.sh source.sh settings.py
#
# Purpose: stop this host's Sentinel and Redis, put the fetched data in place, and make SEED their primary.
# Secrets: REDIS_PASSWORD
# Changes: moves Redis' files into before-restore-<date> in its data directory, and edits both configuration files.

# find_monitored: prints the master name that Sentinel's file has for these nodes.
find_monitored() {
  awk -v nodes=" ${SERVER_ADDRESSES[*]} " -v port="$REDIS_PORT" \
    '$1 == "sentinel" && $2 == "monitor" && index(nodes, " " $4 " ") && $5 == port { print $3; exit }' "${CONFIG:-/dev/null}"
}

require_monitored() {
  if [[ -n $(find_monitored) ]]; then return 0; fi
  refuse "Sentinel on $HOST has no file on the host that names a node's address." "Start it with such a file, then try again."
}

require_password() {
  local status=0
  ask_redis "$ADDRESS" PING >/dev/null || status=$?
  if [[ $status == 5 || -z $REDIS_PASSWORD ]]; then
    refuse "Wrong password for Redis on $HOST." "Correct REDIS_PASSWORD in redis.env on the worker's machine, then try again."
  fi
}

# move_files <from> <to>
move_files() {
  local file
  for file in "${FILES[@]}"; do
    if [[ -e $1/$file ]]; then mv -T -- "$1/$file" "$2/$file"; fi
  done
}

# The fetched directory is renamed once the old files are gone, so that a second try can tell them from the new ones.
swap_data() {
  local kept
  kept=$(<"$KEPT_FILE")
  cd -- "$DIRECTORY" || refuse_directory
  if [[ -L .restore || -L .restoring || -L $kept || (! -f .restore/dump.rdb && ! -d $kept) ]]; then
    fail "The restored data is no longer on $HOST." "Abandon the run, and restore again."
  fi
  if [[ -d .restore ]]; then
    mkdir -p -- "$kept"
    move_files . "$kept"
    mv -T .restore .restoring
  fi
  move_files .restoring .
  rm -df .restoring
  sync -f .
  fact kept-data "$kept"
}

# plan_stop <program>
plan_stop() {
  if applying; then recall_layout "$1"; else find_layout "$1"; fi
  change service "$SERVICE" stopped
  if [[ -n $CONFIG ]]; then change file "$CONFIG" "with $SEED as the primary"; fi
}

main() {
  require_password
  plan_stop sentinel
  require_monitored
  if applying; then hold_service sentinel; fi
  plan_stop redis
  change directory "$DIRECTORY" "its files are kept in before-restore-<date> there"
  if ! applying; then return 0; fi
  hold_service redis
  if [[ -n $CONFIG ]]; then run_python settings.save_role "$CONFIG" "$ADDRESS" "${SERVER_ADDRESSES[0]}"; fi
  swap_data
  recall_layout sentinel
  run_python settings.save_primary "$CONFIG" "${SERVER_ADDRESSES[0]}" "${SERVER_ADDRESSES[@]}"
}

main "$@" </dev/null
