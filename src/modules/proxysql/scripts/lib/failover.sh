# shellcheck shell=bash
# Purpose: find the proxies' current writer, and wait until they have another.
# Changes: nothing.
# Exit codes: those of lib.sh.
# Safe to repeat: yes.

# ProxySQL checks every second. After a kill, Galera needs 3 s before the other nodes take writes.
WRITER_SECONDS=30

# is_writer: every proxy routes to this host. Refuses if they route to different nodes.
is_writer() {
  local proxy writer writers=''
  for proxy in "${PROXY_ADDRESSES[@]}"; do
    writer=$(writer_behind "$proxy" "$MARIADB_PORT") || refuse "The proxy $proxy can't reach MariaDB." "See status proxysql."
    writers+=" $writer"
  done
  if [[ $writers != " $ADDRESS"* ]]; then return 1; fi
  for writer in $writers; do
    if [[ $writer != "$ADDRESS" ]]; then refuse "The proxies route to different nodes:$writers." "See one-writer in status proxysql."; fi
  done
}

# writer_changed: every proxy routes to another node.
writer_changed() {
  local proxy writer
  for proxy in "${PROXY_ADDRESSES[@]}"; do
    writer=$(writer_behind "$proxy" "$MARIADB_PORT") || return 1
    if [[ -z $writer || $writer == "$ADDRESS" ]]; then return 1; fi
  done
}

# await_writer <uptime when the failover began> <check>
await_writer() {
  if ! wait_for "$WRITER_SECONDS" writer_changed; then
    fail "The proxies did not switch to another writer within $WRITER_SECONDS s." "See one-writer in status proxysql."
  fi
  check "$2" pass "$(seconds_since "$1")s" "Both proxies switched from $HOST to another node"
}
