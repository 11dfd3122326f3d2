#!/usr/bin/env bash
# needs: lib.sh preflight.sh services.sh mariadb/mariadb.sh proxysql.sh
#
# Purpose: write a row through this host's ProxySQL, read it on every node, and clean up.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?
# Changes: a table keybuzz_probe_<own name> in the applications' database, dropped at the end, also after a failure.

# run_sql <address> <statement>: sets ROWS to the result, or fails.
run_sql() {
  local status=0
  ROWS=$(ask_mariadb "$1" "$MARIADB_PORT" "$APP_SCHEMA" <<<"$2") || status=$?
  if ((status != 0)); then give_up "A statement failed at $1 ($(mariadb_problem "$status")): $2"; fi
}

drop() { ask_mariadb "$ADDRESS" "$MARIADB_PORT" "$APP_SCHEMA" <<<"drop table if exists $TABLE" >/dev/null 2>&1; }

give_up() {
  drop || true
  fail "$1" "See status proxysql."
}

main() {
  TABLE=keybuzz_probe_${HOST//-/_}
  local address value writer
  value=$(cat /proc/sys/kernel/random/uuid)

  progress 1/3 "writing a row"
  run_sql "$ADDRESS" "drop table if exists $TABLE; create table $TABLE (id int primary key, value char(36)) engine=InnoDB;
    insert into $TABLE values (1, '$value'); select @@wsrep_node_address"
  writer=$ROWS

  progress 2/3 "reading it on all nodes"
  run_sql "$ADDRESS" "select value from $TABLE where id = 1"
  if [[ $ROWS != "$value" ]]; then give_up "A row written through ProxySQL can't be read through it, which returns ${ROWS:-nothing}."; fi
  for address in "${SERVER_ADDRESSES[@]}"; do
    run_sql "$address" "set session wsrep_sync_wait = 1; select value from $TABLE where id = 1"
    if [[ $ROWS != "$value" ]]; then give_up "A row written through ProxySQL can't be read at $address, which returns ${ROWS:-nothing}."; fi
  done

  progress 3/3 "deleting it"
  run_sql "$ADDRESS" "drop table $TABLE"
  check probe pass "$writer" "Wrote a row on $writer through ProxySQL, read it on all ${#SERVER_ADDRESSES[@]} nodes, deleted it"
}

main "$@" </dev/null
