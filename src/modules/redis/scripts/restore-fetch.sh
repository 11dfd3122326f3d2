#!/usr/bin/env bash
# needs: lib.sh system.sh redis.sh restore.py backup/transfer.sh
#
# Purpose: make sure that this host can take the restored data, and fetch it. Redis keeps running.
# Secrets: TRANSFER_PASSWORD
# Changes: the directory .restore in the data directory, which may be a mount point.

find_owner() { { stat -c %u:%g -- "$DIRECTORY"/{appendonlydir,dump.rdb,.} 2>/dev/null || true; } | sed -n 1p; }

# With appendonly, Redis ignores dump.rdb. So that file also becomes the base of the append-only files.
fetch_data() {
  mkdir -m 0700 -- "$DIRECTORY/.restore"
  SCRATCH+=("$DIRECTORY/.restore")
  # Redis could swap it for a link.
  if ! cd -P -- "$DIRECTORY/.restore" || [[ ! -O . || ! .. -ef $DIRECTORY ]]; then
    fail "$DIRECTORY/.restore has been replaced." "Find out who did that. Redis may be compromised."
  fi
  fetch_copy dump/dump.rdb . --perms --chmod=F600
  mkdir appendonlydir
  ln dump.rdb appendonlydir/appendonly.aof.1.base.rdb
  echo 'file appendonly.aof.1.base.rdb seq 1 type b' >appendonlydir/appendonly.aof.manifest
  chown -Rh -- "$(find_owner)" dump.rdb appendonlydir
  sync -f .
  SCRATCH=("$SCRATCH_DIRECTORY")
}

main() {
  local version megabytes databases
  run_python restore.prepare
  DIRECTORY=$(run_python restore.get_directory)
  if run_python settings.is_deployed; then ensure_dir "$DIRECTORY" 0750 redis:redis; fi
  ensure_packages rsync
  change directory "$DIRECTORY/.restore" "filled from the backup host"
  if ! applying; then return 0; fi
  rm -rf -- "${DIRECTORY:?}"/.{restore,restoring}
  scratch_directory
  fetch_copy dump/needs "$SCRATCH_DIRECTORY"
  read -r version megabytes databases <"$SCRATCH_DIRECTORY/needs"
  run_python restore.require_fit "$version" "$megabytes" "$databases"
  fetch_data
}

main "$@" </dev/null
