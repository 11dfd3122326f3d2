#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh life-cycle.sh node.sh
#
# Purpose: bring back this host's node, if it has left its cluster.
# Changes: those of node_rejoin. The plan shows them with the step that takes the node out.

main() {
  if ! applying || [[ ! -e $LEFT_FILE ]]; then return 0; fi
  node_rejoin
  rm -- "$LEFT_FILE"
}

main "$@" </dev/null
