#!/usr/bin/env bash
# needs: lib.sh perl.sh json.sh http.sh s3.sh minio.sh
#
# Purpose: put an object through this node, compare it through every node and the entry, and delete it.
# Arguments: <own name> <the entry's name> <name=address of each node>...
# Secrets: those of s3.sh.
# Changes: a bucket keybuzz-probe-<own name> with one object; both are deleted at the end.
# Exit codes: 0 passed, 64 usage error, 1 failed.
# Safe to repeat: yes.

main() {
  need_args 4 "$@"
  use_minio_secrets
  local start entry
  know_members "$1" "${@:3}"
  # An adopted MinIO may have no such name; the check dns-records reports that.
  if getent ahostsv4 "$2" >/dev/null; then entry=$2; else entry=$SELF; fi
  scratch_directory
  read -r start _ </proc/uptime
  test_object "$SELF:$API_PORT" "$entry:$API_PORT" "${ADDRESSES[@]/%/:$API_PORT}" "$entry:$API_PORT"
  check probe pass "$(seconds_since "$start")s" "written here, read through all ${#MEMBERS[@]} nodes and $entry, then deleted"
}

main "$@" </dev/null
