#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh json.sh http.sh rabbitmq.sh
#
# Purpose: uninstall RabbitMQ from this host; the data is kept under another name.
# Changes: RabbitMQ is stopped and disabled, our configuration and the cookie are removed, the data directory is moved
#          aside. The package stays.
# Exit codes: 0 done, also when nothing was there; 64 usage error, 69 not ours: nothing was changed; 1 failed.
# Safe to repeat: yes.

FILES=("$RABBITMQ_FILE" "$ENVIRONMENT_FILE" /etc/rabbitmq/enabled_plugins "$RABBITMQ_COOKIE" "$RABBITMQ_HOME/joining")

main() {
  local state file
  state=$(state_of "$RABBITMQ_FILE" rabbitmq-server '^# Written by keybuzz')
  if [[ $state == foreign || ($state != ours && -n $(listener_of "$AMQP_PORT")) ]]; then
    refuse "KeyBuzz did not deploy RabbitMQ on this host." "Uninstall it by hand."
  fi
  stop_for_good "$RABBITMQ_UNIT"
  move_aside "$RABBITMQ_DATA"
  if [[ $state == ours ]]; then
    for file in "${FILES[@]}"; do remove_file "$file"; done
    remove_drop_ins "$RABBITMQ_UNIT"
    if applying; then systemctl daemon-reload; fi
  fi
}

main "$@" </dev/null
