#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh json.sh http.sh rabbitmq.sh services.sh
#
# Purpose: kill the chosen node without warning if it is on this host, and wait until other nodes lead its queues.
# Secrets: MONITOR_PASSWORD ADOPTED_USER? ADOPTED_VHOST?
# Changes: a drop-in in /run that keeps systemd from starting RabbitMQ again (recover-server.sh removes it); RabbitMQ is killed.
# Exit codes: 0 others lead its queues, or another node was chosen; 64 usage error, 69 refused, 1 nobody took over, or
#             the kill failed.
# Safe to repeat: no: it kills the node chosen at that moment each time.

# Requests of the other nodes to the killed one have to time out first.
TAKEOVER_SECONDS=90

# others_lead: another node responds, sees this node down, and no queue is led from here.
others_lead() {
  local address
  for address in "${SERVER_ADDRESSES[@]}"; do
    if [[ $address == "$ADDRESS" ]]; then continue; fi
    ask_api "$address" "$QUEUES_PATH"
    if [[ $WORD != answers ]]; then continue; fi
    # shellcheck disable=SC2016 # perl's own variables
    if ! read_json "$QUORUM_QUEUES"' exit scalar grep { host($_->{leader}) eq $ARGV[0] || ($_->{leader} // "") eq "" } @queues' "$HOST" <<<"$BODY"; then return 1; fi
    if running_nodes "$address" | grep -qxF -- "$HOST"; then return 1; fi
    return 0
  done
  return 1
}

main() {
  local start
  # Apply to the node in the approved preview: choosing again now could pick another one.
  if ! applying; then
    choose_node
    if [[ $CHOSEN != "$HOST" ]]; then return 0; fi
  fi
  require_service "$AMQP_PORT"
  change node "$SERVICE" "killed (SIGKILL), kept stopped until other nodes lead its queues$(classic_warning)"
  refuse_when_critical
  if ! applying; then return 0; fi
  keep_stopped
  fact node "$HOST"
  read -r start _ </proc/uptime
  service_kill "$AMQP_PORT"
  if ! wait_for "$TAKEOVER_SECONDS" others_lead; then
    fail "The other nodes have not taken over the queues of $HOST after $TAKEOVER_SECONDS s." \
      "See status rabbitmq."
  fi
  check takeover pass "$(seconds_since "$start")s" "other nodes took over the queues of $HOST"
}

main "$@" </dev/null
