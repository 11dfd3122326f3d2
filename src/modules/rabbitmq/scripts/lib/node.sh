# shellcheck shell=bash
# shellcheck disable=SC2034 # for life-cycle.sh
# needs: rabbitmq.sh cli.sh
#
# Purpose: the life cycle of a RabbitMQ node.
# Secrets: MONITOR_PASSWORD ADOPTED_USER? ADOPTED_VHOST?
# Changes: a node that leaves closes its clients' connections and hands over its queue leaders.

NODE_PORT=$AMQP_PORT
FAILOVER_STOPS=true
# Requests of the other nodes to a killed one have to time out first.
TAKEOVER_SECONDS=90

# Any node may be taken out, so the choice always holds.
node_confirm_choice() { :; }

node_serves() {
  node_healthy || return 1
  # Spares the slow test, unless some replica is missing.
  ask_api "$ADDRESS" /health/checks/node-is-quorum-critical
  [[ $CODE != 503 ]] || ! have_replicas_stopped
}

node_can_leave() {
  refuse_when_critical
  CAVEAT=$(classic_warning)
}

node_leave() {
  change queues "$SERVICE" "drained, while clients use the other nodes$CAVEAT"
  if ! applying; then return 0; fi
  # Waits while any queue would lose its majority without this node.
  run_cli rabbitmq-upgrade --timeout 60 await_online_quorum_plus_one
  run_cli rabbitmq-upgrade drain
}

node_before_stop() { :; }

# Another node responds, sees this node down, and every queue has a leader elsewhere.
node_replaced() {
  local address leaders running
  for address in "${SERVER_ADDRESSES[@]}"; do
    if [[ $address == "$ADDRESS" ]]; then continue; fi
    ask_api "$address" "$QUEUES_PATH"
    if [[ $API_STATE != answers ]]; then continue; fi
    leaders=$(run_python cluster.print_leaders <<<"$BODY") || return 1
    if grep -qxF -e "$HOST" -e none <<<"$leaders"; then return 1; fi
    running=$(running_nodes "$address") || return 1
    if grep -qxF -- "$HOST" <<<"$running"; then return 1; fi
    return 0
  done
  return 1
}

has_booted() { HOME=/root service_run 30 rabbitmqctl await_startup &>/dev/null; }

node_rejoin() {
  start_again "$AMQP_PORT" "$RABBITMQ_UNIT"
  # A start ends maintenance mode. Without its listeners the node is still drained, or booting: a container runs before that.
  if ((STARTED == 0)) && ! listens "$AMQP_PORT" && wait_for 30 has_booted && ! listens "$AMQP_PORT"; then
    change service "$SERVICE" revived
    run_cli rabbitmq-upgrade revive
  fi
  if ! wait_for 120 node_healthy; then
    fail "RabbitMQ is running again, but is not in service or does not see all other nodes after 120 s." \
      "See logs $HOST ${SERVICE%.service}."
  fi
}
