#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh perl.sh json.sh http.sh s3.sh minio.sh
#
# Purpose: after a failover or drill, start MinIO again and wait until every node sees all drives online and healed.
# Arguments: <own name> <name=address of each node>...
# Secrets: ROOT_PASSWORD
# Changes: removes the drop-in in /run; starts MinIO if it is enabled but stopped.
# Exit codes: 0 done, or nothing to do; 64 usage error, 1 MinIO did not start, or drives are still missing or healing.
# Safe to repeat: yes.

main() {
  need_args 3 "$@"
  use_secrets ROOT_PASSWORD
  local start
  know_members "$1" "${@:2}"
  if ! applying; then
    change service "$MINIO_UNIT" "started again if it is stopped"
    return 0
  fi
  read -r start _ </proc/uptime
  start_again "$API_PORT" "$MINIO_UNIT"
  if ((STARTED == 0)); then return 0; fi
  if ! wait_for 150 all_drives_online; then
    fail "MinIO is running again, but some drives are still offline or healing after 150 s." "See the checks drives and healing of minio."
  fi
  check rejoin pass "$(seconds_since "$start")s" "$OWN is back, and all drives are online and healed"
}

main "$@" </dev/null
