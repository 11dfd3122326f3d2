# shellcheck shell=bash
# Purpose: find the proxies' current writer, and wait until they have another.
# Arguments: none; prepended to each script with
#            `# needs: lib.sh system.sh preflight.sh mariadb/mariadb.sh services.sh mariadb/failover.sh proxysql.sh failover.sh`.
# Secrets: those of mariadb.sh.
# Changes: nothing.
# Exit codes: those of lib.sh.
# Safe to repeat: yes.

# ProxySQL checks every second. After a kill, Galera needs 3 s before the other nodes take writes.
WRITER_SECONDS=30

# take_failover_args <own name> <addresses of the proxies, comma-separated> <name=address of each node>...
take_failover_args() {
  IFS=, read -ra PROXIES <<<"$2"
  know_members "$1" "${@:3}"
  find_mariadb
}

# is_writer: every proxy routes to this host. Refuses if they route to different nodes.
is_writer() {
  local proxy writer writers=''
  for proxy in "${PROXIES[@]}"; do
    writer=$(writer_behind "$proxy" "$MARIADB_PORT") || refuse "The proxy $proxy can't reach MariaDB." "See status proxysql."
    writers+=" $writer"
  done
  if [[ $writers != " $SELF"* ]]; then return 1; fi
  for writer in $writers; do
    if [[ $writer != "$SELF" ]]; then refuse "The proxies route to different nodes:$writers." "See one-writer in status proxysql."; fi
  done
}

# writer_changed: every proxy routes to another node.
writer_changed() {
  local proxy writer
  for proxy in "${PROXIES[@]}"; do
    writer=$(writer_behind "$proxy" "$MARIADB_PORT") || return 1
    if [[ -z $writer || $writer == "$SELF" ]]; then return 1; fi
  done
}

# await_writer <uptime when the failover began> <check>
await_writer() {
  if ! wait_for "$WRITER_SECONDS" writer_changed; then
    fail "The proxies did not switch to another writer within $WRITER_SECONDS s." "See one-writer in status proxysql."
  fi
  check "$2" pass "$(seconds_since "$1")s" "Both proxies switched from $OWN to another node"
}
