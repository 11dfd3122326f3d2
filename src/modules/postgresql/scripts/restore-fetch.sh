#!/usr/bin/env bash
# needs: lib.sh source.sh backup/transfer.sh
#
# Purpose: make sure that this host can take the restored data, and on SEED fetch it. PostgreSQL keeps running.
# Secrets: TRANSFER_PASSWORD
# Changes: the directory <data directory>.restore.

SOFTWARE="select 'extension ' || name from pg_available_extensions
  union select 'library ' || coalesce(substring(version(), 'musl'), 'glibc')"

preflight() {
  local entry
  tell_service require_restartable
  run_python volumes.require_writable "$DATA"
  for entry in "$DATA" ${RAFT_PATH:+"$RAFT_PATH"}; do
    # The server could name any directory.
    if [[ $OWNER == 0:* || (-e $entry && $(stat -c %u -- "$entry") != "${OWNER%:*}") ]]; then
      refuse "$entry does not belong to the user of PostgreSQL." "Correct its owner, then try again."
    fi
  done
  if [[ -L $DATA/pg_wal ]] || has_mount "$DATA/pg_wal"; then
    refuse "$DATA/pg_wal is stored outside the data directory." "Use --copy, then pg_dump."
  fi
  if [[ $HOST == "$SEED" && -n ${RUNNING_STORE:-} && -n $(patroni_setting tags.nofailover) ]]; then
    refuse "$HOST gets the restored data, but has the tag nofailover." "Remove it from Patroni's file, then try again."
  fi
  require_room 64
}

# require_room <MiB>: for the restored data, which is fetched into a directory beside the old data.
require_room() { run_python volumes.require_room "$DATA" "$(($1 * 1048576))" "$(($1 * 1048576))"; }

require_fit() {
  local size version
  scratch_directory
  fetch_copy megabytes "$SCRATCH_DIRECTORY"
  fetch_copy data/PG_VERSION "$SCRATCH_DIRECTORY"
  size=$(number_input "$(<"$SCRATCH_DIRECTORY/megabytes")")
  version=$(number_input "$(<"$SCRATCH_DIRECTORY/PG_VERSION")")
  if [[ $version != "$MAJOR" ]]; then
    refuse "The backup is of PostgreSQL $version, and $HOST has $MAJOR." "Install that version, or use --copy, then pg_dump."
  fi
  require_room "$((size + size / 10))"
}

# The copy was checked on the old software, and a rebuilt server may have other software. musl and glibc sort text differently, which
# would corrupt indexes. A server that is down can't be asked.
require_software() {
  local present kind name
  present=$(ask_admin 2>/dev/null <<<"$SOFTWARE") || return 0
  fetch_copy needs "$SCRATCH_DIRECTORY"
  while read -r kind name; do
    if grep -qxF -- "$kind $name" <<<"$present"; then continue; fi
    if [[ $kind == locale && $name =~ ^[[:alnum:]_.@-]+$ ]] && ask_admin &>/dev/null <<<"set lc_time = '$name'"; then continue; fi
    refuse "The backup needs the $kind $name, which PostgreSQL on $HOST lacks." "Start a server that has it, or use --copy, then pg_dump."
  done <"$SCRATCH_DIRECTORY/needs"
}

# WAL has no settings, so those of the backup may be a week old. A cluster that was created anew has worse ones. The control file
# begins with the system identifier. A backup of Debian's package has no settings.
keep_settings() {
  if cmp -s -n 8 -- {"$DATA","$1"}/global/pg_control || [[ -f $DATA/postgresql.conf && ! -f $1/postgresql.conf ]]; then
    find "$DATA" -maxdepth 1 -regextype egrep -regex '.*\.(conf|crt|key|pem|dynamic\.json)' -exec cp -a -t "$1" -- {} +
  fi
  # A paused Patroni would not start PostgreSQL.
  if [[ -f $1/patroni.dynamic.json && ! -L $1/patroni.dynamic.json ]]; then
    sed -i 's/"pause": true/"pause": false/' "$1/patroni.dynamic.json"
  fi
}

main() {
  find_layout
  preflight
  ensure_packages rsync
  if [[ $HOST == "$SEED" ]]; then change directory "$DATA.restore" "filled from the backup host"; fi
  if ! applying; then return 0; fi
  printf '%s\n' "$(print_layout)" >"$LAYOUT_FILE"
  sync -- "$LAYOUT_FILE"
  rm -rf -- "$DATA.restore"
  require_fit
  require_software
  if [[ $HOST != "$SEED" ]]; then return 0; fi
  install -d -m 0700 -- "$DATA.restore"
  SCRATCH+=("$DATA.restore")
  fetch_copy data/ "$DATA.restore" --perms --chmod=D700,F600
  fetch_copy verifiers.json "$DATA.restore"
  keep_settings "$DATA.restore"
  chown -Rh -- "$OWNER" "$DATA.restore"
  sync -f -- "$DATA.restore"
  SCRATCH=("$SCRATCH_DIRECTORY")
}

main "$@" </dev/null
