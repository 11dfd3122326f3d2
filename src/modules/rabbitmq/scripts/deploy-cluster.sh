#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh rabbitmq.sh cli.sh definitions.py
#
# Purpose: import what the cluster shares: users, the applications' virtual host with quorum queues by default, and its
#          policy.
# Inputs: PART (`bootstrap` imports what must exist before other nodes join: users, virtual host, permissions; `complete`
#         adds what is replicated to every node, so it needs them all: exchange, queue, policy).
# Secrets: APP_PASSWORD MONITOR_PASSWORD
# Changes: definitions are imported where they differ; the default user `guest` is deleted.

# present_definitions: as exported by the node; `{}` when it is not running.
present_definitions() {
  if command -v rabbitmqctl >/dev/null && listens "$AMQP_PORT"; then
    # In the C locale, it prints names that are not ASCII as invalid JSON.
    HOME=/root LC_ALL=C.UTF-8 timeout 60 rabbitmqctl --quiet export_definitions - --format json </dev/null
  else
    printf '{}'
  fi
}

# wanted_definitions <present definitions>. After 20 deliveries without an acknowledgement, a message is dead-lettered,
# so that it neither blocks its queue nor gets lost.
wanted_definitions() {
  local sha='"hashing_algorithm": "rabbit_password_hashing_sha256"' all='"configure": ".*", "write": ".*", "read": ".*"'
  # The monitoring user only sees queues of virtual hosts it has permissions for, so it gets empty ones.
  local none='"configure": "^$", "write": "^$", "read": "^$"'
  local app_hash monitor_hash
  app_hash=$(run_python definitions.print_password_hash "$APP" APP_PASSWORD <<<"$1")
  monitor_hash=$(run_python definitions.print_password_hash "$MONITOR" MONITOR_PASSWORD <<<"$1")
  cat <<END
{"users": [
  {"name": "$APP", "password_hash": "$app_hash", $sha, "tags": []},
  {"name": "$MONITOR", "password_hash": "$monitor_hash", $sha, "tags": ["monitoring"]}],
 "vhosts": [{"name": "$VHOST", "default_queue_type": "quorum", "metadata": {"description": "applications", "tags": [], "default_queue_type": "quorum"}}],
 "permissions": [{"user": "$APP", "vhost": "$VHOST", $all}, {"user": "$MONITOR", "vhost": "$VHOST", $none}]
END
  if [[ $PART == bootstrap ]]; then
    printf '}\n'
    return 0
  fi
  cat <<END
, "policies": [{"vhost": "$VHOST", "name": "keybuzz", "pattern": "^(?!keybuzz[.]dead-letters$)", "apply-to": "queues", "priority": 0,
   "definition": {"delivery-limit": 20, "dead-letter-exchange": "$DEAD_LETTERS"}}],
 "exchanges": [{"name": "$DEAD_LETTERS", "vhost": "$VHOST", "type": "fanout", "durable": true, "auto_delete": false, "arguments": {}}],
 "queues": [{"name": "$DEAD_LETTERS", "vhost": "$VHOST", "durable": true, "auto_delete": false, "arguments": {"x-queue-type": "quorum"}}],
 "bindings": [{"source": "$DEAD_LETTERS", "vhost": "$VHOST", "destination": "$DEAD_LETTERS", "destination_type": "queue", "routing_key": "", "arguments": {}}]}
END
}

# differences <present definitions>: prints `kind target` for each wanted one that is missing or differs.
differences() { printf '%s\x1e%s' "$WANTED" "$1" | run_python definitions.print_differences; }

# rabbitmqctl returns before the import is complete.
is_imported() {
  local present found
  present=$(present_definitions) && found=$(differences "$present") && [[ -z $found ]]
}

main() {
  local present found kind target file
  present=$(present_definitions) ||
    refuse "RabbitMQ could not export its definitions." "See journalctl -u $RABBITMQ_UNIT on the host."
  WANTED=$(wanted_definitions "$present")
  found=$(differences "$present")
  if [[ -z $found ]]; then return 0; fi
  while read -r kind target; do
    case $kind in
      guest) change user guest removed ;;
      vhost) change vhost "$target" "quorum queues by default" ;;
      user) change user "$target" "with the password from rabbitmq.env" ;;
      *) change "$kind" "$target" ;;
    esac
  done <<<"$found"
  if ! applying; then return 0; fi
  scratch_directory
  chown rabbitmq "$SCRATCH_DIRECTORY"
  file=$SCRATCH_DIRECTORY/definitions.json
  install -m 0600 -o rabbitmq /dev/null "$file"
  printf '%s\n' "$WANTED" >"$file"
  run_cli rabbitmqctl import_definitions "$file"
  if grep -qx 'guest guest' <<<"$found"; then run_cli rabbitmqctl delete_user guest; fi
  if ! wait_for 60 is_imported; then
    fail "Some definitions are still missing 60 s after the import." "See /var/log/rabbitmq on the host."
  fi
}

main "$@" </dev/null
