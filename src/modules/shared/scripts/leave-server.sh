#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh life-cycle.sh node.sh
#
# Purpose: before a restart or reboot stops this host's node, hand its work over; recover-server.sh brings it back.
# Inputs: RESTARTED_SERVICE (empty before a reboot).
# Changes: those of node_leave.

# is_restarted: the node's service is running, and is what the run will stop.
is_restarted() {
  # A container can't be found while Docker hangs, but a reboot stops it all the same.
  if [[ -z $RESTARTED_SERVICE ]]; then
    listens "$NODE_PORT"
  else
    find_service "$NODE_PORT" && service_has_name "$RESTARTED_SERVICE"
  fi
}

main() {
  # One that an abandoned run left behind would make this run start a node that nobody has approved.
  if applying; then rm -f -- "$LEFT_FILE"; fi
  if [[ $NODE == "$HOST" ]] && ! is_restarted; then return 0; fi
  # The node must come back after a reboot. A restart checks that in its own script.
  if [[ -z $RESTARTED_SERVICE && $NODE == "$HOST" ]] && find_service "$NODE_PORT"; then
    tell_service require_stoppable
    node_can_return
  fi
  # A node that is stopped or hangs has nothing to hand over, and must not hold up its own repair.
  if ! node_serves; then return 0; fi
  node_can_leave
  expect_rejoin
  node_leave
  if applying; then node_before_stop; fi
}

main "$@" </dev/null
