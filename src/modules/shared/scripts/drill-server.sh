#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh life-cycle.sh node.sh
#
# Purpose: kill this host's node without warning, and wait until the other nodes serve. The worker has chosen the node.
# Changes: a drop-in in /run keeps systemd from restarting it, until recover-server.sh brings it back.
# Not safe to repeat: it kills a node each time.

main() {
  node_confirm_choice
  node_can_leave
  require_service "$NODE_PORT"
  node_can_return
  change node "$SERVICE" "killed (SIGKILL), started again once the others have taken over$CAVEAT"
  expect_rejoin
  if applying; then take_down takeover service_kill "$NODE_PORT"; fi
}

main "$@" </dev/null
