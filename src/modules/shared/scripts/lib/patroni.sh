# shellcheck shell=bash
# needs: http.sh
#
# Purpose: stop a Patroni that will be started again right away. Why it must wait: docs/decisions/0073.

# Three times Patroni's default loop_wait.
HEARTBEAT_SECONDS=30

# find_raft_peer <RAFT's port>: prints the address of another node that this one is connected to, if any.
find_raft_peer() {
  ss -Htn state established "( sport = :$1 or dport = :$1 )" |
    awk '{ sub(/:[0-9]+$/, "", $3); sub(/:[0-9]+$/, "", $4) } $3 != $4 && !found++ { print $4 }'
}

# read_heartbeat <address> <Patroni's port>: prints when that node last began its loop, in which it writes to RAFT.
read_heartbeat() {
  [[ $(http_ask "$1" "$2" GET /patroni </dev/null) =~ \"dcs_last_seen\":\ *([0-9]+) ]] && printf '%s' "${BASH_REMATCH[1]}"
}

# has_new_heartbeat <address> <Patroni's port> <the old one>
has_new_heartbeat() {
  local heartbeat
  heartbeat=$(read_heartbeat "$1" "$2") && [[ $heartbeat != "$3" ]]
}

# stop_patroni <its port> <RAFT's port>: with RAFT, also waits until this node has missed a write, so that it can't win an election.
stop_patroni() {
  local peer heartbeat
  peer=$(find_raft_peer "$2")
  service_stop
  if [[ -n $peer ]] && heartbeat=$(read_heartbeat "$peer" "$1"); then
    # A cluster that has stalled needs this node back all the more.
    wait_for "$HEARTBEAT_SECONDS" has_new_heartbeat "$peer" "$1" "$heartbeat" || true
  fi
}

# stop_raft_node <the service's ports, as ,port...>: stop_patroni, if the service is a Patroni with RAFT.
stop_raft_node() { if [[ $1, == *,8008,* && $1, == *,7000,* ]]; then stop_patroni 8008 7000; fi; }
