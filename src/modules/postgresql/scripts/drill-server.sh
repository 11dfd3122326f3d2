#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh http.sh postgresql.sh services.sh
#
# Purpose: kill Patroni and PostgreSQL on this host if it is the primary, and wait for another primary.
# Changes: a drop-in in /run that keeps systemd from starting Patroni again (recover-server.sh removes it); both are killed.
# Exit codes: 0 another node is primary, or this one was not; 64 usage error, 69 refused, 1 no node took over, or the
#             kill failed.
# Safe to repeat: no: it kills the current primary each time.

# The primary's lock lasts for ttl after it was last renewed.
TAKEOVER_SECONDS=60

is_replaced() { has_primary && [[ $PRIMARY != "$ADDRESS" ]]; }

main() {
  local start
  find_primary
  if [[ -z $PRIMARY ]]; then refuse "There is no primary to kill." "See status postgresql."; fi
  if [[ $PRIMARY != "$ADDRESS" ]]; then return 0; fi
  require_service "$PATRONI_PORT"
  change primary "$SERVICE" "killed (SIGKILL) with PostgreSQL, stays down until another node is primary"
  if ! applying; then return 0; fi
  keep_stopped
  fact old-leader "$ADDRESS"
  read -r start _ </proc/uptime
  service_kill "$POSTGRES_PORT"
  if ! wait_for "$TAKEOVER_SECONDS" is_replaced; then
    fail "No replica became primary within $TAKEOVER_SECONDS s." \
      "See status postgresql, and Patroni's log on the replicas."
  fi
  fact new-leader "$PRIMARY"
  check takeover pass "$(seconds_since "$start")s" "$PRIMARY took over from $ADDRESS"
}

main "$@" </dev/null
