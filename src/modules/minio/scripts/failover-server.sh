#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh perl.sh json.sh http.sh s3.sh minio.sh
#
# Purpose: if this host is the chosen node and MinIO can spare it, stop it in order and check that the others serve;
#          recover-server.sh starts it again.
# Secrets: ROOT_PASSWORD ROOT_USER? ADOPTED_USER?
# Changes: MinIO is stopped; a drop-in in /run keeps systemd from restarting it.
# Exit codes: 0 the others serve, or another host was chosen; 64 usage error, 69 refused, 1 failed.
# Safe to repeat: no; each run stops the node.

main() {
  require_s3_user
  local start code
  if ! is_chosen; then return 0; fi
  require_service "$API_PORT"
  change node "$SERVICE" "stopped for maintenance, then started again"
  code=$(minio_health "$ADDRESS" 'cluster?maintenance=true')
  if [[ $code != 200 ]]; then
    refuse "MinIO can't spare $HOST: writes would stop (HTTP ${code:-none})." \
      "Bring the other nodes and drives back first. See the check drives of minio."
  fi
  if ! applying; then return 0; fi
  fact node "$HOST"
  keep_stopped
  read -r start _ </proc/uptime
  service_stop
  if ! wait_for 60 other_nodes_serve; then
    fail "Reads or writes through the other nodes still fail after 60 s." "Run status minio to find the cause."
  fi
  check leave pass "$(seconds_since "$start")s" "the other nodes work without $HOST"
}

main "$@" </dev/null
