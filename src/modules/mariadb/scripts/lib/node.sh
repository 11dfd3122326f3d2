# shellcheck shell=bash
# shellcheck disable=SC2034 # for life-cycle.sh
# needs: rejoin.sh
#
# Purpose: the life cycle of a Galera node, as life-cycle.sh describes it. The logic is in life_cycle.py.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: files in /run, and a temporary container for the client if MariaDB runs in a container.

NODE_PORT=$MARIADB_PORT
FAILOVER_STOPS=true
# The other nodes drop a node once it has been silent for evs.suspect_timeout.
TAKEOVER_SECONDS=60

# Any node may be taken out, so the choice always holds.
node_confirm_choice() { :; }

node_serves() { run_python life_cycle.serves; }

node_can_leave() {
  CAVEAT=$(run_python life_cycle.print_caveat)
  # A preview leaves the other nodes to the preflight checks, which name the cause of a fault.
  if applying; then run_python life_cycle.require_all "${SERVERS[@]}"; fi
}

# Every node accepts writes, so there is nothing to hand over.
node_leave() { run_python life_cycle.require_no_long_transaction; }

node_replaced() { run_python life_cycle.others_took_over; }
