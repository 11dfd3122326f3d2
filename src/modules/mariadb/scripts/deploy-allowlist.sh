#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh mariadb.sh accounts.sh server.sh
#
# Purpose: let a running cluster admit only the addresses in ALLOWLIST. A running node ignores the setting wsrep_allowlist,
#          which only fills the table mysql.wsrep_allowlist when the cluster is bootstrapped.
# Changes: that table, which Galera replicates.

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
  local list rows
  if ! is_our_mariadb || ! is_synced; then return 0; fi
  printf -v list "'%s'," "${ALLOWLIST[@]}"
  printf -v rows "('%s')," "${ALLOWLIST[@]}"
  as_root "set session wsrep_sync_wait = 1; select count(*), coalesce(sum(ip in (${list%,})), 0) from mysql.wsrep_allowlist"
  if [[ $ROWS == "${#ALLOWLIST[@]}"$'\t'"${#ALLOWLIST[@]}" ]]; then return 0; fi
  require_no_other_node
  change setting galera:allowlist "${ALLOWLIST[*]}, without a restart"
  if ! applying; then return 0; fi
  # One transaction, since an empty table admits everybody.
  as_root "begin; delete from mysql.wsrep_allowlist; insert into mysql.wsrep_allowlist (ip) values ${rows%,}; commit"
}

main "$@" </dev/null
