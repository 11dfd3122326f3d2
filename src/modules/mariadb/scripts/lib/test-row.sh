# shellcheck shell=bash
# Purpose: the test of validate, for MariaDB and ProxySQL. The script sets TEST_FIX, the advice when it fails.
# Changes: a table keybuzz_probe_<host> in the applications' database, dropped at the end, also after a failure.

TABLE=keybuzz_probe_${HOST//-/_}

fail_test() {
  ask_mariadb "$ADDRESS" "$MARIADB_PORT" "$APP_SCHEMA" <<<"drop table if exists $TABLE" &>/dev/null || true
  fail "$1" "$TEST_FIX"
}

# run_sql <address> <statement>: sets ROWS to the result, or fails.
run_sql() {
  local status=0
  ROWS=$(ask_mariadb "$1" "$MARIADB_PORT" "$APP_SCHEMA" <<<"$2") || status=$?
  if ((status != 0)); then fail_test "A statement failed at $1 ($(mariadb_problem "$status")): $2"; fi
}

# expect_row <address> <statement> <value>
expect_row() {
  run_sql "$1" "$2"
  if [[ $ROWS != "$3" ]]; then fail_test "A row written through $HOST can't be read at $1, which returns ${ROWS:-nothing}."; fi
}

# test_row: writes a row through this host, reads it here and on every node, and deletes it. Sets WRITER to the node that took it.
test_row() {
  local address value query="select value from $TABLE where id = 1"
  value=$(cat /proc/sys/kernel/random/uuid)

  progress 1/3 "writing a row"
  run_sql "$ADDRESS" "drop table if exists $TABLE; create table $TABLE (id int primary key, value char(36)) engine=InnoDB;
    insert into $TABLE values (1, '$value'); select @@wsrep_node_address"
  # shellcheck disable=SC2034 # for the script
  WRITER=$ROWS

  progress 2/3 "reading it on all nodes"
  expect_row "$ADDRESS" "$query" "$value"
  for address in "${SERVER_ADDRESSES[@]}"; do expect_row "$address" "set session wsrep_sync_wait = 1; $query" "$value"; done

  progress 3/3 "deleting it"
  run_sql "$ADDRESS" "drop table $TABLE"
}
