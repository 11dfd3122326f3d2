# shellcheck shell=bash
# Purpose: run RabbitMQ's command-line tools on the host, or in the container that was found last.

CLI_SECONDS=120

# run_cli <program> <argument>...: on an error, prints its output and fails the script.
run_cli() {
  local output status=0
  output=$(HOME=/root service_run "$CLI_SECONDS" "$@" 2>&1 </dev/null) || status=$?
  if ((status == 0)); then return 0; fi
  show_reply "$(redact "$output")"
  fail "$* failed (status $status)." "See the log for the cause."
}

# have_replicas_stopped: a full disk ends all queue replicas of a node for good, but its API still lists them as online.
have_replicas_stopped() {
  listens "$AMQP_PORT" && [[ $(HOME=/root service_run 10 rabbitmqctl eval 'whereis(ra_log_wal).' 2>/dev/null </dev/null) == undefined ]]
}
