#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh life-cycle.sh node.sh
#
# Purpose: if this host has the chosen node, hand its work over to the others; recover-server.sh brings it back.
# Changes: those of node_leave. In a cluster without a primary, the node is then stopped.
# Not safe to repeat: it fails over each time.

main() {
  report_rank
  if [[ -z $RANK ]]; then return 0; fi
  node_can_leave
  if [[ $FAILOVER_STOPS == true ]]; then
    require_service "$NODE_PORT"
    change node "$SERVICE" "stopped, then started again$CAVEAT"
  fi
  expect_rejoin
  node_leave
  if applying && [[ $FAILOVER_STOPS == true ]]; then take_down leave service_stop; fi
}

main "$@" </dev/null
