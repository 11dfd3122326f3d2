#!/usr/bin/env bash
# needs: lib.sh postgresql.sh proxy.py
#
# Purpose: test this host's endpoints: write through 5432 and PgBouncer's 6432, read back through 5433. An adopted
#          proxy may have only 5432.
# Inputs: WAIT_SECONDS (how long to wait until the endpoints route to the primary; 0: no wait).
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?
# Changes: a table keybuzz_probe_<host> in the applications' database, dropped at the end.

# sql_through <port> <statement>: sets ROWS to the result, or fails the script.
sql_through() {
  local status=0
  ROWS=$(ask_sql "$ADDRESS" "$1" <<<"$2") || status=$?
  if ((status != 0)); then
    fail "This statement failed in PostgreSQL through port $1: $2 (status $status)." "See status postgresql."
  fi
}

all_take_writes() {
  local port
  for port in "${PORTS[@]}"; do takes_writes "$ADDRESS" "$port" || return 1; done
}

reads_back() { [[ $(ask_sql "$ADDRESS" "$READ_PORT" <<<"select count(*) from $TABLE where value = '$VALUE'") == "${#PORTS[@]}" ]]; }

main() {
  log_in_as "$CLIENT_USER" APP_PASSWORD
  TABLE=keybuzz_probe_${HOST//-/_} VALUE=$(cat /proc/sys/kernel/random/uuid)
  PORTS=("$POSTGRES_PORT") READ_PORT=$REPLICA_PORT
  if ! run_python proxy.is_absent pooler; then PORTS+=("$POOLER_PORT"); fi
  if run_python proxy.is_absent read; then READ_PORT=$POSTGRES_PORT; fi
  local port primary seconds
  seconds=$(number_input "$WAIT_SECONDS")

  progress 1/4 "writing test data"
  # If this times out, the statements below fail with the reason.
  if ((seconds > 0)); then wait_for "$seconds" all_take_writes || true; fi
  sql_through "$POSTGRES_PORT" "drop table if exists $TABLE; create table $TABLE (port int, value text)"
  for port in "${PORTS[@]}"; do
    sql_through "$port" "insert into $TABLE values ($port, '$VALUE') returning host(inet_server_addr())"
    fact "wrote-on-$port" "$ROWS"
  done
  primary=$ROWS

  progress 2/4 "checking the primary"
  ROWS=$(ask_primary "select host(inet_server_addr()), count(*) from $TABLE where value = '$VALUE'") || ROWS=
  if [[ $ROWS != "$primary|${#PORTS[@]}" ]]; then
    fail "The test writes are not on the primary, which returns ${ROWS:-nothing}." "See status postgresql."
  fi

  progress 3/4 "reading test data"
  if ! wait_for 10 reads_back; then fail "Port $READ_PORT does not return the test data after 10 s." "See replication-lag in status postgresql."; fi

  progress 4/4 "deleting test data"
  sql_through "$POSTGRES_PORT" "drop table $TABLE"
  check probe pass "$primary" "written to $primary through $POSTGRES_PORT${PORTS[1]:+ and $POOLER_PORT}, read through $READ_PORT"
}

main "$@" </dev/null
