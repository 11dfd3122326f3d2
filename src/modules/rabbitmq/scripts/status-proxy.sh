#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh start-error.sh rabbitmq.sh haproxy.sh entry.py
#
# Purpose: report whether the applications' user can log in through port 5672 of this HAProxy, and to which cluster.
# Secrets: APP_PASSWORD ADOPTED_USER? ADOPTED_VHOST?
# Changes: nothing; no queue is created.

main() {
  local servers
  run_python entry.report "$ADDRESS" "$AMQP_PORT" "$APP" "$APP_VHOST"
  if servers=$(haproxy_statistics); then
    fact entry.up "$(haproxy_up "$servers" "$BACKEND")"
  elif ! listens "$AMQP_PORT"; then
    find_service "$AMQP_PORT" haproxy.service
    report_start_error entry 'ALERT.*(parsing \[|cannot bind)'
  fi
}

main "$@" </dev/null
