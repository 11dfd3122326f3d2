# shellcheck shell=bash
# shellcheck disable=SC2034 # for life-cycle.sh
# needs: s3.sh minio.sh heal.sh health.py
#
# Purpose: the life cycle of a MinIO node.
# Secrets: ROOT_PASSWORD ROOT_USER? ADOPTED_USER?
# Changes: starts MinIO.

NODE_PORT=$API_PORT
FAILOVER_STOPS=true
TAKEOVER_SECONDS=60

# Any node may be taken out, so the choice always holds.
node_confirm_choice() { :; }

node_serves() {
  require_s3_user
  sees_all_drives "$ADDRESS"
}

node_can_leave() {
  local code
  code=$(minio_health "$ADDRESS" 'cluster?maintenance=true')
  if [[ -z $code ]]; then refuse "MinIO on $HOST is not responding." "See status minio."; fi
  if [[ $code != 200 ]]; then
    refuse "MinIO can't spare $HOST: writes would stop (HTTP $code)." \
      "Bring the other nodes and drives back first. See the check drives of minio."
  fi
}

# Every node accepts every request, so there is nothing to hand over.
node_leave() { :; }

node_can_return() { :; }

node_before_stop() { :; }

# Every other node accepts reads and writes.
node_replaced() {
  local address others=()
  for address in "${SERVER_ADDRESSES[@]}"; do
    if [[ $address != "$ADDRESS" ]]; then others+=("$address"); fi
  done
  run_python health.all_serve "$API_PORT" "${others[@]}"
}

node_rejoin() {
  local start
  require_s3_user
  read -r start _ </proc/uptime
  start_again "$API_PORT" "$MINIO_UNIT"
  if ! wait_for_drives 150; then
    fail "MinIO is running again, but some drives are still offline after 150 s." "See the check drives of minio."
  fi
  check rejoin pass "$(seconds_since "$start")s" "$HOST is back, and all drives are online"
}
