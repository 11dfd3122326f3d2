#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh redis.sh services.sh
#
# Purpose: restart what a drill stopped on this host, and make it follow the primary.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?
# Changes: removes the drill's drop-in in /run; starts Redis and Sentinel where they are enabled but stopped.
# Exit codes: 0 done, also when there was nothing to do; 64 usage error, 69 refused, 1 a service does not start.
# Safe to repeat: yes.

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
follow_master() {
  local reply
  find_name "${SERVER_ADDRESSES[@]}"
  find_master "$ADDRESS" "$NAME" "${SERVER_ADDRESSES[@]}"
  if [[ $MASTER_FROM != sentinels ]]; then return 0; fi
  reply=$(ask_redis "$ADDRESS" ROLE) || return 1
  if [[ $MASTER == "$ADDRESS" ]]; then
    [[ $reply == master* ]] || lead_again
  elif [[ $reply != slave$'\n'"$MASTER"$'\n'* ]]; then
    # Only a node that confirms its role, or there would be no primary at all.
    [[ $(ask_redis "$MASTER" ROLE) == master* ]] && set_role "$MASTER" "$REDIS_PORT"
  fi
}

main() {
  if ! applying; then
    find_service "$REDIS_PORT" redis-server.service
    change service "$SERVICE" "started again if it is stopped"
    return 0
  fi
  start_again "$SENTINEL_PORT" redis-sentinel.service "$REDIS_PORT" redis-server.service
  if ((STARTED > 0)) && ! wait_for 30 follow_master; then
    fail_service "follow the primary within 30 s"
  fi
}

main "$@" </dev/null
