# shellcheck shell=bash
# shellcheck disable=SC2034 # for life-cycle.sh
# needs: postgresql.sh life_cycle.py inside_patroni.py
#
# Purpose: the life cycle of a PostgreSQL node, as life-cycle.sh describes it. The logic is in life_cycle.py.
# Secrets: POSTGRES_PASSWORD APP_PASSWORD APP_USER? APP_DATABASE?
# Changes: a primary that leaves ends its sessions and becomes a replica.

NODE_PORT=$PATRONI_PORT
FAILOVER_STOPS=false
# The primary's lock lasts for Patroni's `ttl` after it was last renewed.
TAKEOVER_SECONDS=60

node_confirm_choice() { run_python life_cycle.require_lead; }

node_serves() { node_healthy; }

# The checks that gate a failover show whether the replicas can take over.
node_can_leave() { :; }

node_leave() { run_python life_cycle.leave "${PROXY_ADDRESSES[@]}"; }

node_can_return() { :; }

node_before_stop() { :; }

node_replaced() { run_python life_cycle.report_successor; }

node_rejoin() {
  start_again "$PATRONI_PORT" "$PATRONI_UNIT"
  # pg_rewind may first have to undo the old primary's last writes.
  if ! wait_for 150 node_healthy; then
    fail "Patroni is running, but PostgreSQL on this host does not follow the primary after 150 s." "See logs $HOST $SERVICE."
  fi
}
