# shellcheck shell=bash
# shellcheck disable=SC2034 # for life-cycle.sh
# needs: redis.sh switchover.py
#
# Purpose: the life cycle of a Redis node.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?
# Changes: a primary that leaves pauses writes for less than Sentinel's down-after, becomes a replica, and saves that.

NODE_PORT=$REDIS_PORT
FAILOVER_STOPS=false
TAKEOVER_SECONDS=60

ask_for_primary() {
  find_master_name "${SERVER_ADDRESSES[@]}"
  find_primary "$ADDRESS" "$MASTER_NAME" "${SERVER_ADDRESSES[@]}"
}

require_primary() {
  ask_for_primary
  if [[ $PRIMARY_FROM != sentinels ]]; then
    refuse "No Sentinel knows the primary, so there can be no failover." "Start the Sentinels, then try again."
  fi
}

node_rank() {
  require_primary
  if [[ $PRIMARY == "$ADDRESS" ]]; then RANK=0; fi
}

node_serves() { ask_redis "$ADDRESS" PING >/dev/null; }

# refuse_outside_candidates <own address> <master name> <member>...: Sentinel chooses the new primary among all replicas,
# but HAProxy only routes to ours.
refuse_outside_candidates() {
  local outsider
  outsider=$(run_python switchover.print_outside_candidate "$@") || refuse "Sentinel on this host is not responding." "See status redis."
  if [[ -n $outsider ]]; then
    refuse "Sentinel may promote $outsider, which HAProxy does not route to." "Set replica-priority 0 there, then try again."
  fi
}

node_can_leave() {
  require_primary
  if [[ $PRIMARY == "$ADDRESS" ]]; then refuse_outside_candidates "$ADDRESS" "$MASTER_NAME" "${SERVER_ADDRESSES[@]}"; fi
}

proxies_follow() {
  local address
  for address in "${PROXY_ADDRESSES[@]}"; do [[ $(ask_redis "$address" ROLE) == master* ]] || return 1; done
}

node_leave() {
  local start
  if [[ $PRIMARY != "$ADDRESS" ]]; then return 0; fi
  change primary redis "fails over to a replica, with writes paused meanwhile"
  if ! applying; then return 0; fi
  read -r start _ </proc/uptime
  run_python switchover.run "$ADDRESS" "$MASTER_NAME" "${SERVER_ADDRESSES[@]}"
  # The checks afterwards name a proxy that doesn't.
  wait_for 10 proxies_follow || true
  check switch pass "$(seconds_since "$start")s" "$HOST failed over with all replicas in sync"
}

has_other_replica() { ask_redis "$PRIMARY" INFO replication | grep ',state=online,' | grep -vF ":ip=$ADDRESS," >/dev/null; }

# Right after a failover this node may be the only replica, and without one the primary rejects writes.
node_before_stop() {
  require_primary
  if [[ $PRIMARY != "$ADDRESS" ]] && ! wait_for 60 has_other_replica; then
    fail "The primary has no other replica, so $HOST was not stopped." "See replica-links in status redis."
  fi
}

node_replaced() { run_python switchover.report_successor "$ADDRESS" "$MASTER_NAME" "${SERVER_ADDRESSES[@]}"; }

# set_role <arguments of REPLICAOF>: does what Sentinel does, which also saves the role and makes clients look for the primary.
# Saving fails without a file that Redis can write, which the check keeps-state shows.
set_role() {
  ask_redis "$ADDRESS" REPLICAOF "$@" >/dev/null || return 1
  ask_redis "$ADDRESS" CONFIG REWRITE ';' CLIENT KILL TYPE normal ';' CLIENT KILL TYPE pubsub >/dev/null || true
}

# Without a failover this node is still the primary, but its arguments may have made it a replica of its own replica.
lead_again() {
  local member
  for member in "${SERVER_ADDRESSES[@]}"; do
    if [[ $(ask_redis "$member" ROLE) != slave* ]]; then return 1; fi
  done
  set_role NO ONE
}

# An old primary returns as primary, or in a container with the role in its arguments. Sentinel takes 10 s to correct a second
# primary, and a minute for a replica of the wrong node, so tell it at once.
follow_primary() {
  local reply
  ask_for_primary
  if [[ $PRIMARY_FROM != sentinels ]]; then return 0; fi
  reply=$(ask_redis "$ADDRESS" ROLE) || return 1
  if [[ $PRIMARY == "$ADDRESS" ]]; then
    [[ $reply == master* ]] || lead_again
  elif [[ $reply != slave$'\n'"$PRIMARY"$'\n'* ]]; then
    # Only a node that confirms its role, or there would be no primary at all.
    [[ $(ask_redis "$PRIMARY" ROLE) == master* ]] && set_role "$PRIMARY" "$REDIS_PORT"
  fi
}

# A replica's copy only survives a restart once the append-only file is written.
has_copy() {
  local info
  info=$(ask_redis "$ADDRESS" INFO) || return 1
  [[ $info == *master_link_status:up* && $info == *aof_rewrite_in_progress:0* && $info == *aof_rewrite_scheduled:0* ]]
}

node_rejoin() {
  start_again "$SENTINEL_PORT" redis-sentinel.service "$REDIS_PORT" redis-server.service
  if ! wait_for 30 follow_primary; then fail_service "follow the primary within 30 s"; fi
}
