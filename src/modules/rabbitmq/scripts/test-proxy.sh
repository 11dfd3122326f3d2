#!/usr/bin/env bash
# needs: lib.sh rabbitmq.sh entry.py
#
# Purpose: test that a message published through this HAProxy is confirmed, and can be consumed through it.
# Secrets: APP_PASSWORD ADOPTED_USER? ADOPTED_VHOST?
# Changes: one quorum queue `keybuzz-probe-<host>-<random>`, deleted at the end; it expires after 60 s without use.

main() {
  run_python entry.test "keybuzz-probe-$HOST-$(cat /proc/sys/kernel/random/uuid)" "$ADDRESS" "$AMQP_PORT" "$APP" "$APP_VHOST"
}

main "$@" </dev/null
