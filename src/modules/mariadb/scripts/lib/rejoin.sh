# shellcheck shell=bash
# needs: mariadb/mariadb.sh mariadb/life_cycle.py
#
# Purpose: the part of a Galera node's life cycle that MariaDB and ProxySQL share.

node_can_return() { run_python life_cycle.require_rejoin; }

node_before_stop() { run_python life_cycle.prepare_stop; }

node_rejoin() {
  local start
  read -r start _ </proc/uptime
  if ! listens "$MARIADB_PORT"; then node_can_return; fi
  start_again "$MARIADB_PORT" "$MARIADB_UNIT"
  run_python life_cycle.rejoin "$start" "$STARTED"
}
