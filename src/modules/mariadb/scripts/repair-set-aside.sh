#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh repair.sh
#
# Purpose: empty the data directory of a node that can't start, so that it takes a full copy (SST).
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: MariaDB stopped; its data moved to <directory>.damaged-<date>. It can't stay inside, not even on a volume that is
#          mounted there: a full copy deletes what it finds.

# The new copy is about as large as the old data, which leaves a volume of its own.
require_room() {
  local size
  size=$(number "$(du -sm -- "$DIRECTORY" | cut -f 1)") || refuse "Can't measure $DIRECTORY." "Check its disk."
  require_space "${DIRECTORY%/*}" "$((size + size / 10))"
}

set_aside() {
  local kept
  kept=$DIRECTORY.damaged-$(date -u +%Y%m%dT%H%M%SZ)
  mkdir -m 0700 -- "$kept"
  if [[ -f $DIRECTORY/grastate.dat ]]; then cp -a -- "$DIRECTORY/grastate.dat" "$kept"; fi
  # First, so that the node never starts on half of its files.
  write_grastate "$NO_UUID:-1" 0
  move_entries "$DIRECTORY" "$kept" ! -name lost+found ! -name grastate.dat ! -name '*.pem'
  sync -f -- "$kept"
  report_kept "$DIRECTORY.damaged-"
}

main() {
  local entry
  if ! find_node || ! is_repairable "$DIRECTORY"; then refuse "Can't find the data of MariaDB on $HOST." "See status mariadb."; fi
  DIRECTORY=$(realpath -- "$DIRECTORY")
  require_stoppable
  require_mount "$DIRECTORY"
  for entry in "$DIRECTORY"/*/; do
    if has_mount "${entry%/}"; then refuse "$entry has a volume of its own." "Move the data aside on the host, then restart MariaDB."; fi
  done
  if has_quorum; then refuse "MariaDB on $HOST is in the cluster again." "See status mariadb."; fi
  require_room
  change directory "$DIRECTORY" "kept as ${DIRECTORY##*/}.damaged-<date>, and replaced by a full copy"
  if ! applying; then return 0; fi
  halt_node
  set_aside
}

main "$@" </dev/null
