#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh start-error.sh mariadb/mariadb.sh proxysql.sh
#
# Purpose: report how this ProxySQL sees the nodes, and which one serves applications.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ADMIN_PASSWORD?

# ProxySQL's own default for clients.
DEFAULT_PORT=6033

admin_rows() { ask_admin <<<"$1"; }

# group_rows <rows> <name of each column>...: `name=value,...` groups, separated by spaces.
group_rows() {
  awk -F '\t' -v names="${*:2}" '
    BEGIN { count = split(names, name, " ") }
    NF == count {
      for (at = 1; at <= count; at++) printf "%s%s=%s", (at > 1 ? "," : NR > 1 ? " " : ""), name[at], $at
    }' <<<"$1"
}

report_admin() {
  local status=0 rows
  if ! listens "$ADMIN_PORT"; then
    fact admin stopped
    report_start_error entry
    return 0
  fi
  rows=$(admin_rows "select writer_hostgroup, backup_writer_hostgroup, max_writers, active from runtime_mysql_galera_hostgroups") || status=$?
  fact admin "$(mariadb_state "$status")"
  if accepts_default_login; then fact admin.factory yes; else fact admin.factory no; fi
  if ((status != 0)); then return 0; fi
  fact admin.galera "$(group_rows "$rows" writers backups max active)"
  rows=$(admin_rows "select hostgroup_id, hostname, status from runtime_mysql_servers order by 1, 2") &&
    fact admin.servers "$(group_rows "$rows" group host status)"
  rows=$(admin_rows "select distinct username, default_hostgroup from runtime_mysql_users where username = '$APP' and active = 1") &&
    fact admin.users "$(group_rows "$rows" user group)"
  rows=$(admin_rows "select distinct destination_hostgroup, apply from runtime_mysql_query_rules
    where active = 1 and destination_hostgroup is not null") &&
    fact admin.rules "$(group_rows "$rows" group apply)"
  rows=$(admin_rows "select name, checksum from runtime_checksums_values
    where name in ('mysql_servers', 'mysql_users', 'mysql_query_rules') order by 1") &&
    fact admin.checksums "$(group_rows "$rows" name checksum)"
  report_unsaved
  report_errors
}

# report_errors: failed health checks of the last minute. The error is each log's last column, under different names.
report_errors() {
  local log sql='' rows
  for log in galera connect ping; do
    sql+="select * from monitor.mysql_server_${log}_log where time_start_us > (strftime('%s', 'now') - 60) * 1000000;"
  done
  rows=$(admin_rows "$sql") || return 0
  fact admin.errors "$(awk -F '\t' 'NF && $NF != "NULL" { count++ } END { print count + 0 }' <<<"$rows")"
}

# report_unsaved: number of rows that are only in memory or only on disk.
report_unsaved() {
  local table columns rows count unsaved=0
  while read -r table columns; do
    rows=$(admin_rows "select (select count(*) from (select $columns from main.$table except select $columns from disk.$table))
      + (select count(*) from (select $columns from disk.$table except select $columns from main.$table))") || return 0
    count=$(number "$rows") || return 0
    unsaved=$((unsaved + count))
  done <<'END'
mysql_servers hostgroup_id, hostname, port, weight
mysql_users username, default_hostgroup, active
mysql_query_rules rule_id, active, match_digest, destination_hostgroup
mysql_galera_hostgroups writer_hostgroup, max_writers, active
END
  fact admin.unsaved "$unsaved"
}

# report_entry <fact> <address> <port>: the node that serves applications at this address.
report_entry() {
  local reply status=0
  reply=$(PRINT_ERROR=true writer_behind "$2" "$3") || status=$?
  fact "$1" "$(mariadb_state "$status")"
  if ((status == 3)); then report_error "$1" "$reply"; fi
  if ((status == 0)); then fact_if_set "$1.node" "$reply"; fi
}

main() {
  local port=$MARIADB_PORT proxy
  find_service "$ADMIN_PORT" "$PROXYSQL_UNIT"
  report_service_volumes "$PROXYSQL_DATA"
  if ! listens "$port" && ! grep -qs '^# Written by keybuzz' "$PROXYSQL_FILE"; then port=$DEFAULT_PORT; fi
  report_admin
  if listens "$port"; then report_entry entry "$ADDRESS" "$port"; else fact entry stopped; fi
  if [[ $(port_state "$BALANCER_ADDRESS" "$MARIADB_PORT") == open ]]; then
    report_entry balancer "$BALANCER_ADDRESS" "$MARIADB_PORT"
  else
    fact balancer absent
  fi
  for proxy in "${PROXY_ADDRESSES[@]}"; do
    if [[ $proxy != "$ADDRESS" ]]; then fact peer-admin "$(port_state "$proxy" "$ADMIN_PORT")"; fi
  done
}

main "$@" </dev/null
