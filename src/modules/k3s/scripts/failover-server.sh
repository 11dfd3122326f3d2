#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh json.sh http.sh kubectl.sh k3s.sh services.sh failover.sh drain.sh
#
# Purpose: if this host is the chosen master, take it out for maintenance and back: cordon, drain, restart, uncordon.
# Changes: its pods move to other nodes, within their PodDisruptionBudgets; K3s is restarted.
# Exit codes: 0 the master is back, or another host was chosen; 64 usage error, 69 refused, 1 failed.
# Safe to repeat: no; each run restarts a master.

main() {
  local start
  # Use the host that the approved preview named: choosing again now could pick another one.
  if ! applying; then
    choose_master
    if [[ $CHOSEN != "$HOST" ]]; then return 0; fi
  fi
  require_service "$API_PORT"
  change master "$SERVICE" "cordoned, drained and restarted; its pods move"
  require_all_masters
  plan_drain "$HOST"
  if ! applying; then return 0; fi
  fact master "$HOST"
  read -r start _ </proc/uptime
  mkdir -p "$K3S_HOME"
  touch "$DRAINED_FILE"
  drain_node "$HOST"
  fact drained-after "$(seconds_since "$start")"
  if ! systemctl restart "$SERVICE"; then fail_unit "$SERVICE" restart; fi
  if ! wait_for 120 master_recovered; then
    fail "$HOST is not healthy 120 s after its restart." "See journalctl -u $SERVICE on the host."
  fi
  kube uncordon "$HOST"
  rm -f -- "$DRAINED_FILE"
  check switch pass "$(seconds_since "$start")s" "$HOST was drained, restarted and uncordoned"
}

main "$@" </dev/null
