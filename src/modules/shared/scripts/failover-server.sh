#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh life-cycle.sh node.sh
#
# Purpose: hand the work of this host's node over to the other nodes. The worker has chosen the node, and recover-server.sh
#          brings it back.
# Changes: those of node_leave. In a cluster without a primary, the node is then stopped.
# Not safe to repeat: it fails over each time.

main() {
  node_confirm_choice
  node_can_leave
  if [[ $FAILOVER_STOPS == true ]]; then
    require_service "$NODE_PORT"
    node_can_return
    change node "$SERVICE" "stopped, then started again$CAVEAT"
  fi
  expect_rejoin
  node_leave
  if applying && [[ $FAILOVER_STOPS == true ]]; then take_down leave service_stop; fi
}

main "$@" </dev/null
