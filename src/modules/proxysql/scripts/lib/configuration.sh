# shellcheck shell=bash
# Purpose: bring ProxySQL's configuration to its desired state, section by section.
# Changes: the sections given to ensure_section, only where they differ.

SECTIONS=('MYSQL SERVERS' 'MYSQL USERS' 'MYSQL QUERY RULES' 'MYSQL VARIABLES' 'ADMIN VARIABLES')
WRITERS=10
BACKUP_WRITERS=20
READERS=30
OFFLINE=9999
WRITERS_MAX=1
# writer_is_also_reader. Our one query rule sends everything to the writer anyway.
ALSO_READER=1
# Write sets that a reader may lag behind.
LAG_MAX=100
HOSTGROUP_COLUMNS='writer_hostgroup, backup_writer_hostgroup, reader_hostgroup, offline_hostgroup, active, max_writers, writer_is_also_reader, max_transactions_behind'

mysql_variables() {
  cat <<END
mysql-interfaces $ADDRESS:$MARIADB_PORT
mysql-monitor_galera_healthcheck_interval 1000
mysql-monitor_galera_healthcheck_timeout 800
mysql-monitor_password $MONITOR_PASSWORD
mysql-monitor_username $MONITOR
END
}

admin_variables() {
  printf '%s\n' "admin-admin_credentials $ADMIN:$ADMIN_PASSWORD" "admin-mysql_ifaces 127.0.0.1:$ADMIN_PORT"
}

# list_variable_names <function that prints variables>: as an SQL list.
list_variable_names() { "$1" | sed "s/^\([^ ]*\) .*/'\1'/" | paste -s -d ,; }

# section_query <section> <table prefix: `main.`, `disk.` or `runtime_`>: selects what we manage, sorted.
section_query() {
  case $1 in
    'MYSQL SERVERS')
      printf 'select %s from %smysql_galera_hostgroups order by 1;' "$HOSTGROUP_COLUMNS" "$2"
      # Without hostgroups: ProxySQL itself moves servers between them at runtime.
      printf 'select distinct hostname, port from %smysql_servers order by hostname' "$2"
      ;;
    'MYSQL USERS')
      if [[ $2 == runtime_ ]]; then
        printf 'select username, default_hostgroup, active, transaction_persistent from runtime_mysql_users where frontend = 1 order by 1'
      else
        printf 'select username, password, default_hostgroup, active, transaction_persistent from %smysql_users order by 1' "$2"
      fi
      ;;
    'MYSQL QUERY RULES')
      printf 'select rule_id, active, match_digest, destination_hostgroup, apply from %smysql_query_rules order by 1' "$2"
      ;;
    'MYSQL VARIABLES') variables_query mysql_variables "$2" ;;
    'ADMIN VARIABLES') variables_query admin_variables "$2" ;;
    *) ;;
  esac
}

variables_query() {
  printf 'select variable_name, variable_value from %sglobal_variables where variable_name in (%s) order by 1' \
    "$2" "$(list_variable_names "$1")"
}

# section_wanted <section> <table prefix>: the rows that section_query should return.
section_wanted() {
  local address
  case $1 in
    'MYSQL SERVERS')
      section_row "$WRITERS" "$BACKUP_WRITERS" "$READERS" "$OFFLINE" 1 "$WRITERS_MAX" "$ALSO_READER" "$LAG_MAX"
      printf '%s\n' "${SERVER_ADDRESSES[@]}" | sort | while read -r address; do section_row "$address" "$MARIADB_PORT"; done
      ;;
    'MYSQL USERS')
      if [[ $2 == runtime_ ]]; then section_row "$APP" "$WRITERS" 1 1; else section_row "$APP" "$APP_PASSWORD" "$WRITERS" 1 1; fi
      ;;
    # Reads on another node could be stale, so everything goes to the writer.
    'MYSQL QUERY RULES') section_row 1 1 . "$WRITERS" 1 ;;
    'MYSQL VARIABLES') mysql_variables | tr ' ' '\t' ;;
    'ADMIN VARIABLES') admin_variables | tr ' ' '\t' ;;
    *) ;;
  esac
}

section_row() { (IFS=$'\t' && printf '%s\n' "$*"); }

# section_statements <section>: SQL that replaces the configuration in memory.
section_statements() {
  local address name value
  case $1 in
    'MYSQL SERVERS')
      printf 'delete from mysql_galera_hostgroups; delete from mysql_servers;\n'
      printf 'insert into mysql_galera_hostgroups (%s) values (%s);\n' "$HOSTGROUP_COLUMNS" \
        "$WRITERS, $BACKUP_WRITERS, $READERS, $OFFLINE, 1, $WRITERS_MAX, $ALSO_READER, $LAG_MAX"
      for address in "${SERVER_ADDRESSES[@]}"; do
        printf "insert into mysql_servers (hostgroup_id, hostname, port) values (%s, '%s', %s);\n" "$WRITERS" "$address" "$MARIADB_PORT"
      done
      ;;
    'MYSQL USERS')
      printf 'delete from mysql_users;\n'
      printf "insert into mysql_users (username, password, default_hostgroup, active, transaction_persistent) values ('%s', '%s', %s, 1, 1);\n" \
        "$APP" "$APP_PASSWORD" "$WRITERS"
      ;;
    'MYSQL QUERY RULES')
      printf 'delete from mysql_query_rules;\n'
      printf "insert into mysql_query_rules (rule_id, active, match_digest, destination_hostgroup, apply) values (1, 1, '.', %s, 1);\n" "$WRITERS"
      ;;
    *)
      while read -r name value; do
        printf "update global_variables set variable_value = '%s' where variable_name = '%s';\n" "$value" "$name"
      done < <(if [[ $1 == 'MYSQL VARIABLES' ]]; then mysql_variables; else admin_variables; fi)
      ;;
  esac
}

# run_admin <statement> <section>: sets ROWS to the result, or fails without showing the statement: it may contain a secret.
run_admin() {
  if ! ROWS=$(ask_admin <<<"$1"); then
    fail "Can't read or change ${2,,} in ProxySQL ($ROWS)." \
      "Check ADMIN_PASSWORD, and see journalctl -u $PROXYSQL_UNIT on the host."
  fi
}

# section_matches <section> <table prefix>
section_matches() {
  run_admin "$(section_query "$1" "$2")" "$1"
  [[ $ROWS == "$(section_wanted "$1" "$2")" ]]
}

# ensure_section <section>: in memory, at runtime and on disk.
ensure_section() {
  local target=proxysql:${1// /-}
  if ! section_matches "$1" main.; then
    change setting "${target,,}"
    if ! applying; then return 0; fi
    run_admin "$(section_statements "$1")" "$1"
    run_admin "LOAD $1 TO RUNTIME" "$1"
    run_admin "SAVE $1 TO DISK" "$1"
    return 0
  fi
  if ! section_matches "$1" runtime_; then
    change setting "${target,,}" "loaded to runtime"
    if applying; then run_admin "LOAD $1 TO RUNTIME" "$1"; fi
  fi
  if ! section_matches "$1" disk.; then
    change setting "${target,,}" "saved to disk"
    if applying; then run_admin "SAVE $1 TO DISK" "$1"; fi
  fi
}

# predict_sections: for a preview before ProxySQL is installed.
predict_sections() {
  local section
  for section in "${SECTIONS[@]}"; do
    section=proxysql:${section// /-}
    change setting "${section,,}" predicted
  done
}
