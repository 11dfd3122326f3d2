#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh redis.sh proxy_repair.py entry.sh
#
# Purpose: make an adopted HAProxy follow a failover of Redis.
# Secrets: REDIS_PASSWORD
# Changes: the backend in HAProxy's file, of which a copy is kept; stops the watcher; restarts or reloads HAProxy.

# validate <text>: with the service's own HAProxy. Its user may not open Docker's stdin by name, hence the pipe.
validate() {
  local file output options=()
  for file in "${ENTRY_FILES[@]}"; do
    if [[ $file == "$ENTRY_FILE" ]]; then file=/dev/stdin; fi
    options+=(-f "$file")
  done
  if output=$(printf '%s\n' "$1" | service_run 30 "" sh -c 'cat | haproxy -c "$@"' sh "${options[@]}" 2>&1); then return 0; fi
  show_reply "$(redact "$output" | mask_secrets)"
  refuse "HAProxy rejects $FILE with the new backend." "Check the file with haproxy -c, then try again."
}

# open_file: sets OPENED to a path that stays with the file, even if HAProxy puts a link to another file in its place.
open_file() {
  local descriptor path
  exec {descriptor}<"$FILE"
  OPENED=/dev/fd/$descriptor
  path=$(readlink -- "$OPENED")
  # During a preview, the watcher still runs.
  if ! applying; then path=${path% (deleted)}; fi
  if [[ $path != "$FILE" ]]; then refuse "$FILE has just been replaced." "Find out what changes it, then try again."; fi
}

# write_in_place <text>: a container keeps seeing a mounted file that was replaced. The file gets the password, so only its
# owner and HAProxy's group may read it: in the image, HAProxy doesn't start as root.
write_in_place() {
  local group redacted
  group=$(awk '$1 == "Gid:" { print $2 }' "/proc/$PROCESS_MAIN/status")
  redacted=$(redact "$1")
  change file "$BACKUP" "copy of the current file"
  change file "$FILE" "sha256:$(printf '%s\n' "$redacted" | mask_secrets | sha256sum | cut -d ' ' -f 1)"
  show_diff "$FILE" "$redacted"
  change mode "$FILE" "0640, group $group (HAProxy's)"
  if ! applying; then return 0; fi
  install --no-target-directory --backup=numbered -m 0600 -- "$OPENED" "$BACKUP"
  sync -- "$BACKUP"
  chgrp -- "+$group" "$OPENED"
  chmod 0640 -- "$OPENED"
  printf '%s\n' "$1" >"$OPENED"
  sync -- "$OPENED"
}

# find_entry: sets the variables below to what describe_entry in proxy_repair.py returns. Fails if the configuration is not understood.
find_entry() {
  { read -r ENTRY PROCESS_MAIN && read -r ENTRY_FILE && mapfile -t ENTRY_FILES; } < <(run_python proxy_repair.describe_entry "${SERVERS[@]}")
}

main() {
  local text before by_hand="Give the port one frontend and one backend in one file, then try again."
  require_service "$REDIS_PORT"
  find_entry || refuse "Can't find the one backend of port $REDIS_PORT in the configuration of $SERVICE." "$by_hand"
  if [[ $ENTRY == follows ]]; then return 0; fi
  run_python proxy_repair.require_writable_primary "${SERVER_ADDRESSES[@]}"
  FILE=$(service_file "$ENTRY_FILE") || refuse "$ENTRY_FILE exists only in the container of $SERVICE." "Mount it, then try again."
  BACKUP=$FILE.before-keybuzz
  require_space "${FILE%/*}" 1
  text=$(with_our_backend "$FILE" "${SERVERS[@]}") || refuse "$FILE lacks the frontend or backend of port $REDIS_PORT." "$by_hand"
  validate "$text"
  run_python proxy_repair.stop_watchers "$FILE"
  open_file
  before=$(<"$OPENED")
  if [[ $before != "$text" ]]; then write_in_place "$text"; fi
  change service "$SERVICE" "$(ask_service reload_action)"
  if ! applying || { ask_service try_reload && wait_for 20 run_python proxy_repair.serves_writes "$ADDRESS"; }; then return 0; fi
  show_reply "$(redact "$(ask_service read_full_log 20)")"
  printf '%s\n' "$before" >"$OPENED"
  ask_service try_reload || fail "$SERVICE did not load its old file again." "See logs $HOST $SERVICE."
  fail "$SERVICE did not route to the primary with the new backend, so its old file is back." "See the log for the cause."
}

main "$@" </dev/null
