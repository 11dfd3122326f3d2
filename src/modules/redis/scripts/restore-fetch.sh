#!/usr/bin/env bash
# needs: lib.sh source.sh service.py backup/transfer.sh
#
# Purpose: make sure that this host can take the restored data, and fetch it. Redis keeps running.
# Secrets: TRANSFER_PASSWORD
# Changes: the directory .restore in the data directory, which may be a mount point.

require_usual_files() {
  local setting
  for setting in "${!FILES[@]}"; do
    if [[ $(read_setting "$setting" "${FILES[$setting]}") != "${FILES[$setting]}" ]]; then
      refuse "Redis on $HOST has its own $setting." "Set it to ${FILES[$setting]}, then try again."
    fi
  done
}

preflight() {
  local pid
  require_usual_files
  if pid=$(run_python service.print_process "$REDIS_PORT") && [[ ! /proc/$pid/cwd -ef $DIRECTORY ]] && ! is_deployed; then
    refuse_directory
  fi
  require_mount "$DIRECTORY"
  require_space "$DIRECTORY" 64
  if is_deployed; then
    ensure_dir "$DIRECTORY" 0750 redis:redis
  elif [[ ! -d $DIRECTORY ]]; then
    refuse_directory
  fi
}

# A replica also needs room for its copy from the primary, and for the append-only file that it makes of that.
require_fit() {
  local megabytes size needed own databases
  scratch_directory
  fetch_copy dump/needs "$SCRATCH_DIRECTORY"
  read -r needed megabytes databases <"$SCRATCH_DIRECTORY/needs"
  size=$(number_input "$megabytes")
  if own=$(read_version) && ! printf '%s\n' "$needed" "$own" | sort -CV; then
    refuse "The backup is of Redis $needed, and $HOST has $own." "Install that version or a later one, then try again."
  fi
  if ! printf '%s\n' "$databases" "$(read_setting databases 16)" | sort -Cn; then
    refuse "Redis on $HOST has too few databases for this backup." "Set databases to $databases, then try again."
  fi
  require_space "$DIRECTORY" "$((3 * size))"
}

find_owner() { { stat -c %u:%g -- "$DIRECTORY"/{appendonlydir,dump.rdb,.} 2>/dev/null || true; } | sed -n 1p; }

# With appendonly, Redis ignores dump.rdb. So that file also becomes the base of the append-only files.
fetch_data() {
  mkdir -m 0700 -- "$DIRECTORY/.restore"
  SCRATCH+=("$DIRECTORY/.restore")
  # Redis could swap it for a link.
  cd -P -- "$DIRECTORY/.restore" || refuse_directory
  if [[ ! -O . || ! .. -ef $DIRECTORY ]]; then refuse_directory; fi
  fetch_copy dump/dump.rdb . --perms --chmod=F600
  mkdir appendonlydir
  ln dump.rdb appendonlydir/appendonly.aof.1.base.rdb
  echo 'file appendonly.aof.1.base.rdb seq 1 type b' >appendonlydir/appendonly.aof.manifest
  chown -Rh -- "$(find_owner)" dump.rdb appendonlydir
  printf '%s\n' "$DIRECTORY/before-restore-$(date -u +%Y%m%dT%H%M%SZ)" >"$KEPT_FILE"
  sync -f -- . "$KEPT_FILE"
  SCRATCH=("$SCRATCH_DIRECTORY")
}

main() {
  local program
  for program in sentinel redis; do
    find_layout "$program"
    require_stoppable
    if applying; then save_layout "$program"; fi
  done
  preflight
  ensure_packages rsync
  change directory "$DIRECTORY/.restore" "filled from the backup host"
  if ! applying; then return 0; fi
  rm -rf -- "$DIRECTORY"/.{restore,restoring}
  require_fit
  fetch_data
}

main "$@" </dev/null
