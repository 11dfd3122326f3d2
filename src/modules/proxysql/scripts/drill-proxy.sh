#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh mariadb/mariadb.sh services.sh proxysql.sh
#
# Purpose: if this host is the last proxy, kill ProxySQL without warning and check that the other one serves.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?
# Changes: ProxySQL is killed; a drop-in in /run keeps systemd from restarting it until recover-proxy.sh removes it.

main() {
  local start other=${PROXY_ADDRESSES[0]}
  if [[ $ADDRESS != "${PROXY_ADDRESSES[-1]}" ]]; then return 0; fi
  require_service "$MARIADB_PORT"
  change proxy "$SERVICE" "killed (SIGKILL), started again after the test"
  if ! applying; then return 0; fi
  tell_service forbid_restart
  read -r start _ </proc/uptime
  service_kill "$MARIADB_PORT"
  if ! wait_for 10 run_python proxy.routes_to_node "$other"; then
    fail "The other proxy ($other) can't reach MariaDB." "See entry in status proxysql."
  fi
  check other-serves pass "$(seconds_since "$start")s" "The other proxy ($other) took over"
}

main "$@" </dev/null
