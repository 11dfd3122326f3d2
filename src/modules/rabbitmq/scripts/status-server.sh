#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh rabbitmq.sh cli.sh broker.py start-error.sh
#
# Purpose: report this host's node, and how it sees the cluster and its queues; the worker compares the hosts.
# Secrets: MONITOR_PASSWORD APP_PASSWORD ADOPTED_USER? ADOPTED_VHOST?

# The lines that name a cause: a failed boot ends with a stack trace.
START_ERRORS='^ *(ERROR|Error during startup): |You.ve tried to set|Syntax error in|must be accessible by owner|Error when reading'

# diagnose <data directory>
diagnose() {
  fact amqp.clients "$(ss -Htn state established "sport = :$AMQP_PORT" | wc -l)"
  if listens "$CLUSTER_PORT"; then fact_if_set broker.unreachable "$(unreachable_nodes)"; fi
  if listens "$API_PORT"; then return 0; fi
  if is_stopped_with_data "$1"; then fact broker.startable yes; fi
  if [[ -n $(adopted_service "$AMQP_PORT") ]] && service_is_down && ! compgen -G "$1/*" >/dev/null; then fact broker.empty "$1"; fi
  # Debian's unit sends the output to these files. The second has the details, after a time and a process ID.
  report_start_error broker "$START_ERRORS" /var/log/rabbitmq/rabbitmq-server{.error,}.log | sed -E 's/ [0-9-]+ [0-9:.+-]+ \[error\] <[0-9.]+>//'
}

main() {
  local directory status=0
  find_service "$AMQP_PORT" "$RABBITMQ_UNIT"
  directory=$(data_directory)
  report_data_disks "$directory"
  report_service_volumes "$directory"
  report_later_restart "$RABBITMQ_UNIT"
  if listens "$AMQP_PORT"; then fact amqp listens; else fact amqp stopped; fi
  run_python broker.report "$ADDRESS" "$API_PORT" "$MONITOR" "$APP" "$APP_VHOST" "$QUEUES_PATH" "${#SERVERS[@]}" || status=$?
  case $status in
    3) diagnose "$directory" ;;
    4)
      diagnose "$directory"
      if have_replicas_stopped; then fact queues.stopped yes; fi
      ;;
    *) return "$status" ;;
  esac
}

main "$@" </dev/null
