# shellcheck shell=bash
# shellcheck disable=SC2034 # for life-cycle.sh
# needs: mariadb/mariadb.sh mariadb/failover.sh proxysql.sh
#
# Purpose: the life cycle of the Galera node that is the proxies' writer.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: a writer that leaves gets wsrep_desync = ON: ProxySQL ends its sessions with such a node and routes nobody there.

NODE_PORT=$MARIADB_PORT
FAILOVER_STOPS=false
TAKEOVER_SECONDS=60
# ProxySQL checks every second.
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

node_rank() {
  find_mariadb
  if is_writer; then RANK=0; fi
}

# Only a proxy that routes here has clients to move. KeyBuzz doesn't move the writer of an adopted cluster.
node_serves() {
  local proxy
  if ! grep -qs '^# Written by keybuzz' "$MARIADB_FILE"; then return 1; fi
  for proxy in "${PROXY_ADDRESSES[@]}"; do
    if [[ $(writer_behind "$proxy" "$MARIADB_PORT") == "$ADDRESS" ]]; then return 0; fi
  done
  return 1
}

node_can_leave() {
  if ! is_writer; then refuse "The proxies route to different nodes." "See one-writer in status proxysql."; fi
}

node_leave() {
  local start
  change writer "$HOST" "the proxies switch to another node; its sessions end"
  if ! applying; then return 0; fi
  read -r start _ </proc/uptime
  if ! desync ON; then
    fail "Can't set wsrep_desync as root on this host." "Check that root can log in with mariadb, and see journalctl -u mariadb."
  fi
  if ! wait_for "$WRITER_SECONDS" writer_changed; then
    fail "The proxies did not switch to another writer within $WRITER_SECONDS s." "See one-writer in status proxysql."
  fi
  check switch pass "$(seconds_since "$start")s" "Both proxies switched from $HOST to another node"
}

node_before_stop() { prepare_stop; }

# The proxies switch at once, but no node takes writes until the others have dropped this one from the cluster. If it started
# before that, they would have to form the cluster again, and writes would stall for some seconds more.
node_replaced() { others_took_over && writer_changed; }

node_rejoin() { bring_back; }
