#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh json.sh http.sh rabbitmq.sh cli.sh services.sh
#
# Purpose: drain and restart the chosen node if it is on this host, and wait until it is back in service.
# Secrets: MONITOR_PASSWORD ADOPTED_USER? ADOPTED_VHOST?
# Changes: the node closes its clients' connections and hands over its queue leaders; RabbitMQ is restarted.
# Exit codes: 0 the node is back in service, or another one was chosen; 64 usage error, 69 refused, 1 failed.
# Safe to repeat: no: it restarts the node chosen at that moment each time.

main() {
  local start
  # Apply to the node in the approved preview: choosing again now could pick another one.
  if ! applying; then
    choose_node
    if [[ $CHOSEN != "$HOST" ]]; then return 0; fi
  fi
  require_service "$AMQP_PORT"
  change node "$SERVICE" "drained and restarted, while clients use the other nodes$(classic_warning)"
  refuse_when_critical
  if ! applying; then return 0; fi
  fact node "$HOST"
  read -r start _ </proc/uptime
  # Waits while any queue would lose its majority without this node.
  run_cli rabbitmq-upgrade --timeout 60 await_online_quorum_plus_one
  run_cli rabbitmq-upgrade drain
  fact drained-after "$(seconds_since "$start")"
  service_restart
  # No revive needed: a restart also ends maintenance mode.
  if ! wait_for 100 node_healthy; then
    fail "RabbitMQ on $HOST is not in service, or does not see all other nodes, 100 s after its restart." \
      "See logs $HOST ${SERVICE%.service}."
  fi
  check switch pass "$(seconds_since "$start")s" "$HOST was drained and restarted, and is back in service"
}

main "$@" </dev/null
