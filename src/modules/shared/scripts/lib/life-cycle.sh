# shellcheck shell=bash
# shellcheck disable=SC2034 # for the scripts of the life cycle
# Purpose: take a cluster's node out and bring it back, for failover, drill, restart and reboot.
# Inputs: MODULE (its name), NODE (the name of this host, or of a worker that it acts for).
# Changes: a file that tells recover-server.sh which node has left. It survives a reboot.
#
# A module's node.sh sets
#   NODE_PORT         a port of the node's service
#   FAILOVER_STOPS    true if the cluster has no primary to move, so that a failover stops a node
#   TAKEOVER_SECONDS  how long the others may take to replace it
# and defines these functions.
#   node_confirm_choice   refuses if the reason why the worker has chosen this node for a failover or drill no longer holds
#   node_can_return       refuses if the node would not rejoin its cluster after a stop
#   node_serves           succeeds if the node responds and works in the cluster
#   node_can_leave        refuses if the cluster can't spare the node now. It may set CAVEAT, which the approver must know
#   node_leave            switches over or drains, and prints that as a change. It does nothing on a replica. If the change has
#                         the kind `primary` or `writer`, the preflight checks of a failover must pass
#   node_before_stop      does whatever else has to happen before the node stops
#   node_replaced         succeeds once the other nodes serve without this one
#   node_rejoin           starts, revives or uncordons the node, and waits until it is in sync

LEFT_FILE=/var/lib/keybuzz/$MODULE.$NODE.left
CAVEAT=''

# expect_rejoin: call it before the node's first change. For a node that `leaves`, the plan names what only this node has.
expect_rejoin() {
  fact leaves "$NODE"
  if ! applying; then return 0; fi
  : >"$LEFT_FILE"
  fact node "$HOST"
}

# take_down <check> <command...>: stops the node with that command, keeps it stopped, and waits until the others serve.
take_down() {
  local start
  tell_service forbid_restart
  node_before_stop
  read -r start _ </proc/uptime
  "${@:2}"
  if ! wait_for "$TAKEOVER_SECONDS" node_replaced; then
    fail "The other nodes did not take over from $HOST within $TAKEOVER_SECONDS s." "See status $MODULE."
  fi
  check "$1" pass "$(seconds_since "$start")s" "The other nodes took over from $HOST"
}
