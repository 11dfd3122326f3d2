# shellcheck shell=bash
# needs: lib.sh accounts.sh
#
# Purpose: keep this node's table mysql.wsrep_allowlist equal to ALLOWLIST. A running node reads only that table. The setting
#          wsrep_allowlist only fills the table of a node that bootstraps the cluster, and Galera does not replicate these rows.
#          So the tables may differ. A replicated change could then fail on one node, and Galera would exclude that node.
#          Therefore each node writes its own table.
# Inputs: ALLOWLIST, the addresses that may join.

has_allowlist() {
  local list
  printf -v list "'%s'," "${ALLOWLIST[@]}"
  as_root "set session wsrep_sync_wait = 1; select count(*), coalesce(sum(ip in (${list%,})), 0) from mysql.wsrep_allowlist"
  [[ $ROWS == "${#ALLOWLIST[@]}"$'\t'"${#ALLOWLIST[@]}" ]]
}

write_allowlist() {
  local rows
  change setting galera:allowlist "${ALLOWLIST[*]}, without a restart"
  if ! applying; then return 0; fi
  printf -v rows "('%s')," "${ALLOWLIST[@]}"
  # One transaction, since an empty table admits everybody.
  as_root "set session wsrep_on = 0, sql_log_bin = 0;
    begin; delete from mysql.wsrep_allowlist; insert into mysql.wsrep_allowlist (ip) values ${rows%,}; commit"
}
