#!/usr/bin/env bash
# needs: lib.sh system.sh redis.sh restore.py backup/transfer.sh
#
# Purpose: give the backup host the software to run a copy of this Redis. Nothing restarts.
# Secrets: TRANSFER_PASSWORD
# Changes: the packages restic and rsync.

main() {
  local program version
  if ! find_service "$REDIS_PORT"; then
    refuse "Redis is not running on $HOST." "Start it, or add redis to backup.exclude in platform.yaml."
  fi
  version=$(run_python restore.read_version "$SERVICE_IDENTITY")
  if ! program=$(in_service sh -c 'command -v redis-server') || [[ $version == @(|[0-6].*) ]]; then
    refuse "$HOST has no redis-server of version 7 or later." "Upgrade it, or add redis to backup.exclude in platform.yaml."
  fi
  ensure_software "redis-$version" "$program"
}

main "$@" </dev/null
