#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh json.sh http.sh kubectl.sh k3s.sh services.sh failover.sh
#
# Purpose: after a failover or drill, start K3s again if it is stopped, and uncordon the node if it is still drained.
# Changes: removes the drill's drop-in in /run; starts K3s if it is enabled but stopped; uncordons a node that we drained.
# Exit codes: 0 done, or nothing to do; 64 usage error, 1 K3s did not start, or the node did not become Ready and a voter.
# Safe to repeat: yes.

main() {
  local start
  if ! applying; then
    change service "$K3S_UNIT" "started again if it is stopped, uncordoned if it is drained"
    return 0
  fi
  read -r start _ </proc/uptime
  start_again "$API_PORT" "$K3S_UNIT"
  if ((STARTED == 0)) && [[ ! -e $DRAINED_FILE ]]; then return 0; fi
  if ! wait_for 150 master_recovered; then
    fail "K3s is running on $HOST again, but the node is not healthy after 150 s." "See journalctl -u $K3S_UNIT on the host."
  fi
  if [[ -e $DRAINED_FILE ]]; then
    change node "$HOST" uncordoned
    kube uncordon "$HOST"
    rm -f -- "$DRAINED_FILE"
  fi
  check rejoin pass "$(seconds_since "$start")s" "$HOST is ready and an etcd voter again"
}

main "$@" </dev/null
