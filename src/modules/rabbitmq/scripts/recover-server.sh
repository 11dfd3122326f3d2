#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh json.sh http.sh rabbitmq.sh cli.sh services.sh
#
# Purpose: restart what a failover or drill stopped on this host, and revive a node that is still drained.
# Secrets: MONITOR_PASSWORD ADOPTED_USER? ADOPTED_VHOST?
# Changes: removes the drill's drop-in in /run; starts RabbitMQ where it is enabled but stopped; revives a drained node.
# Exit codes: 0 done, also when there was nothing to do; 64 usage error, 1 it does not start, or is not in service.
# Safe to repeat: yes.

serves() { listens "$AMQP_PORT"; }

has_booted() { HOME=/root service_run 30 rabbitmqctl await_startup &>/dev/null; }

main() {
  if ! applying; then
    find_service "$AMQP_PORT" "$RABBITMQ_UNIT"
    change service "$SERVICE" "started again if it is stopped, revived if it is drained"
    return 0
  fi
  start_again "$AMQP_PORT" "$RABBITMQ_UNIT"
  if ((STARTED == 0)) && serves; then return 0; fi
  # Without its listeners the node is drained, or still booting: a container counts as running before that.
  if ((STARTED == 0)) && wait_for 30 has_booted && ! serves; then
    change service "$SERVICE" revived
    run_cli rabbitmq-upgrade revive
  fi
  if ! wait_for 120 node_healthy; then
    fail "RabbitMQ is running again, but is not in service or does not see all other nodes after 120 s." \
      "See logs $HOST ${SERVICE%.service}."
  fi
}

main "$@" </dev/null
