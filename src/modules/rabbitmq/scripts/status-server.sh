#!/usr/bin/env bash
# needs: lib.sh pending.sh rabbitmq.sh status.py
#
# Purpose: report this host's node, and how it sees the cluster and its queues; the worker compares the hosts.
# Secrets: MONITOR_PASSWORD APP_PASSWORD ADOPTED_USER? ADOPTED_VHOST?

main() {
  report_later_restart "$RABBITMQ_UNIT"
  run_python status.report
}

main "$@" </dev/null
