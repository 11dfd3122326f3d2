#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh rabbitmq.sh cli.sh
#
# Purpose: start this host's stopped node. All hosts run it at once, as a node waits for those that stopped after it.
# Changes: RabbitMQ started.

# How long a node waits for the others (mnesia_table_loading_retry_limit times its timeout).
BOOT_SECONDS=300

main() {
  find_service "$AMQP_PORT" "$RABBITMQ_UNIT"
  if ! is_stopped_with_data "$(data_directory)"; then return 0; fi
  require_startable
  change service "$SERVICE" start
  if ! applying; then return 0; fi
  # A failure would pause the run, whose locks would keep the next command waiting.
  if ! (control_service start) >/dev/null || ! wait_for "$BOOT_SECONDS" listens "$AMQP_PORT"; then
    check started fail no "RabbitMQ on $HOST did not start"
  fi
}

main "$@" </dev/null
