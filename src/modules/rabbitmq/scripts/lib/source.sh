# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# needs: system.sh preflight.sh services.sh rabbitmq.sh restore.py
#
# Purpose: what backups and restores need on a node.
# Changes: the user keybuzz_backup.

# Has the fetched definitions.json, and in `kept` the name of the file for the old definitions.
RESTORE_DIRECTORY=/var/lib/keybuzz/rabbitmq.restore

# require_running <fix>
require_running() {
  if ! listens "$API_PORT" || ! find_service "$AMQP_PORT"; then refuse "RabbitMQ or its API is not running on $HOST." "$1"; fi
}

ask_cli() { HOME=/root showing_errors service_run 120 "" rabbitmqctl --quiet "$@"; }

has_backup_user() { run_python restore.check_user "$ADDRESS"; }

# import_hash: Debian's rabbitmqctl hangs if it has to read stdin, and runs as rabbitmq. The hash of a long key is no secret.
import_hash() {
  # shellcheck disable=SC2016 # for that shell
  HOME=/root showing_errors service_run 120 "" sh -ec 'directory=$(mktemp -d)
    trap "rm -r $directory" EXIT
    cat >"$directory/user.json"
    chmod -R a+rX "$directory"
    rabbitmqctl --quiet import_definitions "$directory/user.json"'
}

# Only an administrator may export the definitions.
ensure_backup_user() {
  if has_backup_user; then return 0; fi
  change user keybuzz_backup "an administrator"
  if ! applying; then return 0; fi
  if ! run_python restore.print_user | import_hash >/dev/null || ! wait_for 60 has_backup_user; then
    fail "Could not create the user keybuzz_backup." "See logs $HOST $SERVICE."
  fi
}
