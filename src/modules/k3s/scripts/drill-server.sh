#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh json.sh http.sh kubectl.sh k3s.sh services.sh failover.sh
#
# Purpose: if this host is the chosen master, kill K3s without warning and check that the other masters take over.
# Changes: K3s is killed; a drop-in in /run keeps systemd from restarting it until recover-server.sh removes it.
# Exit codes: 0 the others took over, or another host was chosen; 64 usage error, 69 refused, 1 failed.
# Safe to repeat: no; each run kills a master.

# etcd elects a leader within seconds. A node counts as not Ready 50 s after its last heartbeat (node-monitor-grace-period).
TAKEOVER_SECONDS=30
NOTICE_SECONDS=90

main() {
  local start
  # Use the host that the approved preview named: choosing again now could pick another one.
  if ! applying; then
    choose_master
    if [[ $CHOSEN != "$HOST" ]]; then return 0; fi
  fi
  require_service "$API_PORT"
  change master "$SERVICE" "killed (SIGKILL), kept stopped until the other masters report it as not ready"
  require_all_masters
  if ! applying; then return 0; fi
  keep_stopped
  fact master "$HOST"
  read -r start _ </proc/uptime
  service_kill "$API_PORT"
  if ! wait_for "$TAKEOVER_SECONDS" others_ready; then
    fail "The API of the other masters is not ready $TAKEOVER_SECONDS s after $HOST was killed." "Run status k3s to find the cause."
  fi
  check takeover pass "$(seconds_since "$start")s" "the API of all other masters is ready without $HOST"
  if ! wait_for "$NOTICE_SECONDS" seen_not_ready; then
    fail "The other masters still report $HOST as ready $NOTICE_SECONDS s after it was killed." "Run status k3s to find the cause."
  fi
  check noticed pass "$(seconds_since "$start")s" "the other masters report $HOST as not ready"
}

main "$@" </dev/null
