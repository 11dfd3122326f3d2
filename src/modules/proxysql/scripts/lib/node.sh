# shellcheck shell=bash
# shellcheck disable=SC2034 # for life-cycle.sh
# needs: mariadb/rejoin.sh writer.py
#
# Purpose: the life cycle of the Galera node that is the proxies' writer, as life-cycle.sh describes it. The logic is in writer.py.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: a writer that leaves gets wsrep_desync = ON. ProxySQL ends its sessions with such a node, and routes no client there.

NODE_PORT=$MARIADB_PORT
FAILOVER_STOPS=false
TAKEOVER_SECONDS=60

# node_can_leave checks that this node is still the writer.
node_confirm_choice() { :; }

node_serves() { run_python writer.serves "${PROXY_ADDRESSES[@]}"; }

node_can_leave() { run_python writer.require_lead "${PROXY_ADDRESSES[@]}"; }

node_leave() { run_python writer.leave "${PROXY_ADDRESSES[@]}"; }

# The proxies switch at once, but no node takes writes until the other nodes have dropped this node from the cluster. If this node
# started before that, they would have to form the cluster again, and writes would stall for some seconds more.
node_replaced() { run_python life_cycle.others_took_over && run_python writer.was_replaced "${PROXY_ADDRESSES[@]}"; }
