#!/usr/bin/env bash
# needs: lib.sh s3.sh minio.sh
#
# Purpose: put an object through this node, compare it through every node and the S3 endpoint, and delete it.
# Secrets: ROOT_PASSWORD ROOT_USER? ADOPTED_USER?
# Changes: a bucket keybuzz-probe-<own name> with one object; both are deleted at the end.

main() {
  require_s3_user
  local start entry
  # An adopted MinIO may have no such name; the check dns-records reports that.
  if getent ahostsv4 "$S3_HOST" >/dev/null; then entry=$S3_HOST; else entry=$ADDRESS; fi
  scratch_directory
  read -r start _ </proc/uptime
  test_object "$ADDRESS:$API_PORT" "$entry:$API_PORT" "${SERVER_ADDRESSES[@]/%/:$API_PORT}" "$entry:$API_PORT"
  check probe pass "$(seconds_since "$start")s" "written here, read through all ${#SERVERS[@]} nodes and $entry, then deleted"
}

main "$@" </dev/null
