#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh perl.sh json.sh http.sh s3.sh minio.sh heal.sh
#
# Purpose: after a failover or drill, start MinIO again and wait until every node writes to all drives.
# Secrets: ROOT_PASSWORD ROOT_USER? ADOPTED_USER?
# Changes: removes the drop-in in /run; starts MinIO if it is enabled but stopped.
# Exit codes: 0 done, or nothing to do; 64 usage error, 1 MinIO did not start, or drives are still offline.
# Safe to repeat: yes.

main() {
  require_s3_user
  local start
  if ! applying; then
    change service "$MINIO_UNIT" "started again if it is stopped"
    return 0
  fi
  read -r start _ </proc/uptime
  start_again "$API_PORT" "$MINIO_UNIT"
  if ((STARTED == 0)); then return 0; fi
  if ! wait_for_drives 150; then
    fail "MinIO is running again, but some drives are still offline after 150 s." "See the check drives of minio."
  fi
  check rejoin pass "$(seconds_since "$start")s" "$HOST is back, and all drives are online"
}

main "$@" </dev/null
