#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh http.sh postgresql.sh services.sh
#
# Purpose: restart what a drill stopped on this host, and wait until it follows the primary.
# Changes: removes the drill's drop-in in /run; starts Patroni where it is enabled but stopped.
# Exit codes: 0 done, also when there was nothing to do; 64 usage error, 1 it does not start or does not follow.
# Safe to repeat: yes.

main() {
  if ! applying; then
    find_service "$PATRONI_PORT" "$PATRONI_UNIT"
    change service "$SERVICE" "started again if it is stopped"
    return 0
  fi
  start_again "$PATRONI_PORT" "$PATRONI_UNIT"
  # pg_rewind may first have to undo the old primary's last writes.
  if ((STARTED > 0)) && ! wait_for 150 member_healthy; then
    fail "Patroni is running again, but PostgreSQL on this host does not follow the primary after 150 s." \
      "See logs $HOST $SERVICE."
  fi
}

main "$@" </dev/null
