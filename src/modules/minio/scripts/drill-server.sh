#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh perl.sh json.sh http.sh s3.sh minio.sh
#
# Purpose: if this host is the chosen node, kill MinIO without warning and check that the others serve.
# Secrets: ROOT_PASSWORD ROOT_USER? ADOPTED_USER?
# Changes: MinIO is killed; a drop-in in /run keeps systemd from restarting it until recover-server.sh removes it.
# Exit codes: 0 the others serve, or another host was chosen; 64 usage error, 69 refused, 1 failed.
# Safe to repeat: no; each run kills the node.

main() {
  require_s3_user
  local start
  if ! is_chosen; then return 0; fi
  require_service "$API_PORT"
  change node "$SERVICE" "killed (SIGKILL), restarted once the other nodes work without it"
  if ! applying; then return 0; fi
  fact node "$HOST"
  keep_stopped
  read -r start _ </proc/uptime
  service_kill "$API_PORT"
  if ! wait_for 60 other_nodes_serve; then
    fail "Reads or writes through the other nodes still fail after 60 s." "Run status minio to find the cause."
  fi
  check takeover pass "$(seconds_since "$start")s" "the other nodes work without $HOST"
}

main "$@" </dev/null
