# shellcheck shell=bash
# Purpose: the command-line tools and the data of RabbitMQ, on the host or in the container that was found last.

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

# is_stopped_with_data <directory>: a node without data would start as a cluster of its own.
is_stopped_with_data() { service_is_down && compgen -G "$1/*@*" >/dev/null; }
