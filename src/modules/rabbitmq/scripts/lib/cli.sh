# shellcheck shell=bash
# needs: services.sh
#
# Purpose: run the command-line tools of RabbitMQ, where the service that was found last is installed.

CLI_SECONDS=120

# run_cli <program> <argument>...: on an error, prints its output and fails the script.
run_cli() {
  local output status=0
  if [[ -z $SERVICE ]]; then find_service "$AMQP_PORT" "$RABBITMQ_UNIT"; fi
  output=$(HOME=/root service_run "$CLI_SECONDS" "" "$@" 2>&1 </dev/null) || status=$?
  if ((status == 0)); then return 0; fi
  show_reply "$(redact "$output")"
  fail "$* failed (status $status)." "See the log for the cause."
}
