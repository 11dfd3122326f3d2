#!/usr/bin/env bash
# shellcheck disable=SC2034 # used by the shared write-probe.sh
# needs: lib.sh system.sh rabbitmq.sh driver.py write-probe.sh
#
# Purpose: publish through each HAProxy while a node leaves, and report the outage and lost messages.
# Inputs: the name of the node that leaves, as NODE for a restart or reboot, and as LEAVING for a failover or drill.
# Secrets: MONITOR_PASSWORD APP_PASSWORD ADOPTED_USER? ADOPTED_VHOST?
# Changes: package python3-pika if it is missing; a transient unit and a directory in /run on this host, and quorum queues
#          keybuzz-probe-<token>-<endpoint>, which stop removes.

PROBE_CHECK=entry
PROBE_PACKAGES=(python3-pika)

main() {
  if [[ $ACTION == start ]] && applying; then
    # The node that leaves leads the queues, to measure the worst case.
    PROBE_SETTINGS=("port=$AMQP_PORT" "user=$APP" "vhost=$APP_VHOST" "leader=${NODE:-${LEAVING:-}}")
  fi
  run_write_probe rabbitmq
}

main "$@" </dev/null
