#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh mariadb.sh accounts.sh server.sh allowlist.sh
#
# Purpose: let this node admit only the addresses in ALLOWLIST, if it is running.
# Changes: its table mysql.wsrep_allowlist.

# require_no_other_node: the list only stops new connections, so a node that is missing from it would drop out much later.
require_no_other_node() {
  local others address addresses
  as_root "show global status like 'wsrep%'"
  others=$(number "$(wsrep_status "$ROWS" wsrep_cluster_size)") || fail "Galera does not report its size." "See status mariadb."
  addresses=$(wsrep_status "$ROWS" wsrep_incoming_addresses)
  for address in "${SERVER_ADDRESSES[@]}"; do
    if lists_node "$addresses" "$address"; then others=$((others - 1)); fi
  done
  # Galera lists an arbitrator without its address, so we can only count the other nodes.
  if ((others <= ${#ALLOWLIST[@]} - ${#SERVER_ADDRESSES[@]})); then return 0; fi
  refuse "Galera has a node that is neither in the inventory nor in mariadb.otherNodes." \
    "Stop that node, or add its address to mariadb.otherNodes in platform.yaml. If it is not yours, see docs/ports.md."
}

main() {
  if ! is_our_mariadb || ! is_synced || has_allowlist; then return 0; fi
  require_no_other_node
  write_allowlist
}

main "$@" </dev/null
