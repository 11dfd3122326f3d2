# shellcheck shell=bash
# shellcheck disable=SC2034 # for life-cycle.sh
# needs: redis.sh life_cycle.py
#
# Purpose: the life cycle of a Redis node, as life-cycle.sh describes it. The logic is in life_cycle.py.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?
# Changes: a primary that leaves pauses writes for less than Sentinel's down-after, becomes a replica, and saves that role.

NODE_PORT=$REDIS_PORT
FAILOVER_STOPS=false
TAKEOVER_SECONDS=60

node_confirm_choice() { run_python life_cycle.require_lead "$ADDRESS" "${SERVER_ADDRESSES[@]}"; }

node_serves() { ask_redis "$ADDRESS" PING >/dev/null; }

node_can_leave() { run_python life_cycle.require_successor "$ADDRESS" "${SERVER_ADDRESSES[@]}"; }

node_leave() { run_python life_cycle.leave "$HOST" "${PROXY_ADDRESSES[*]}" "$ADDRESS" "${SERVER_ADDRESSES[@]}"; }

node_can_return() { :; }

node_before_stop() { run_python life_cycle.wait_for_other_replica "$HOST" "$ADDRESS" "${SERVER_ADDRESSES[@]}"; }

node_replaced() { run_python life_cycle.report_successor "$ADDRESS" "${SERVER_ADDRESSES[@]}"; }

node_rejoin() {
  start_again "$SENTINEL_PORT" redis-sentinel.service "$REDIS_PORT" redis-server.service
  run_python life_cycle.rejoin "$ADDRESS" "${SERVER_ADDRESSES[@]}"
}
