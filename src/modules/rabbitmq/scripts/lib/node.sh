# shellcheck shell=bash
# shellcheck disable=SC2034 # for life-cycle.sh
# needs: rabbitmq.sh cli.sh life_cycle.py
#
# Purpose: the life cycle of a RabbitMQ node, as life-cycle.sh describes it.
# Secrets: MONITOR_PASSWORD ADOPTED_USER? ADOPTED_VHOST?
# Changes: a node that leaves closes its clients' connections and hands over its queue leaders.

NODE_PORT=$AMQP_PORT
FAILOVER_STOPS=true
# Requests of the other nodes to a killed one have to time out first.
TAKEOVER_SECONDS=90

# Any node may be taken out, so the choice always holds.
node_confirm_choice() { :; }

node_serves() { run_python life_cycle.serves; }

node_can_leave() {
  run_python life_cycle.require_spare
  CAVEAT=$(run_python life_cycle.describe_caveat)
}

node_leave() {
  change queues "$SERVICE" "drained, while clients use the other nodes$CAVEAT"
  if ! applying; then return 0; fi
  # Waits while any queue would lose its majority without this node.
  run_cli rabbitmq-upgrade --timeout 60 await_online_quorum_plus_one
  run_cli rabbitmq-upgrade drain
}

node_can_return() { :; }

node_before_stop() { :; }

node_replaced() { run_python life_cycle.is_replaced; }

has_booted() { HOME=/root service_run 30 "" rabbitmqctl await_startup &>/dev/null; }

node_rejoin() {
  start_again "$AMQP_PORT" "$RABBITMQ_UNIT"
  # A start ends maintenance mode. Without its listeners the node is still drained, or booting: a container runs before that.
  if ((STARTED == 0)) && ! listens "$AMQP_PORT" && wait_for 30 has_booted && ! listens "$AMQP_PORT"; then
    change service "$SERVICE" revived
    run_cli rabbitmq-upgrade revive
  fi
  if ! wait_for 120 run_python life_cycle.is_healthy; then
    fail "RabbitMQ is running again, but is not in service or does not see all other nodes after 120 s." \
      "See logs $HOST ${SERVICE%.service}."
  fi
}
