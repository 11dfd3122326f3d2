#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh rabbitmq.sh broker.py
#
# Purpose: report this host's node, and how it sees the cluster and its queues; the worker compares the hosts.
# Secrets: MONITOR_PASSWORD ADOPTED_USER? ADOPTED_VHOST?

# data_directory: prints its path on the host. The API has it too, but not after a full disk has stopped the node.
data_directory() {
  local default=/var/lib/rabbitmq/mnesia path=$RABBITMQ_DATA
  if [[ -n $CONTAINER ]]; then
    path=$(service_file "$default") || path=/var/lib/docker
  elif [[ -f $ENVIRONMENT_FILE ]]; then
    path=$(sed -nE "s,^(export )?(RABBITMQ_)?MNESIA_(BASE|DIR)=[\"']?(/[^\"' ]*).*,\4,p" "$ENVIRONMENT_FILE" | tail -n 1)
  fi
  printf '%s' "${path:-$default}"
}

main() {
  local directory
  find_service "$AMQP_PORT" "$RABBITMQ_UNIT"
  directory=$(data_directory)
  report_data_disks "$directory"
  report_service_volumes "$directory"
  if listens "$AMQP_PORT"; then fact amqp listens; else fact amqp stopped; fi
  run_python broker.report "$ADDRESS" "$API_PORT" "$MONITOR" "$APP_VHOST" "$QUEUES_PATH" "${#SERVERS[@]}"
}

main "$@" </dev/null
