#!/usr/bin/env bash
# needs: lib.sh rabbitmq.sh node.py
#
# Purpose: start this host's stopped node. All hosts run it at once, as a node waits for those that stopped after it.
# Changes: RabbitMQ started.

main() {
  run_python node.start_if_stopped
}

main "$@" </dev/null
