#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh redis.sh services.sh
#
# Purpose: restart what a drill stopped on this host, and make it follow the primary.
# Arguments: <own address> <master name> <address of each member>...
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD
# Changes: removes the drill's drop-in in /run; starts Redis and Sentinel where they are enabled but stopped.
# Exit codes: 0 done, also when there was nothing to do; 64 usage error, 69 refused, 1 a service does not start.
# Safe to repeat: yes.

# A returning old primary considers itself primary until its Sentinel corrects it some 10 s later, so tell it at once.
follow_master() {
  local reply
  find_master "$SELF" "$NAME" "${MEMBERS[@]}"
  if [[ $MASTER == "$SELF" || $MASTER_FROM != sentinels ]]; then return 0; fi
  reply=$(ask_redis 127.0.0.1 ROLE) || return 1
  if [[ $reply != master* ]]; then return 0; fi
  # Otherwise there would be no primary at all.
  if [[ $(ask_redis "$MASTER" ROLE) != master* ]]; then return 1; fi
  ask_redis 127.0.0.1 REPLICAOF "$MASTER" "$REDIS_PORT" >/dev/null
}

main() {
  need_args 4 "$@"
  use_secrets REDIS_PASSWORD SENTINEL_PASSWORD
  SELF=$1 NAME=$2 MEMBERS=("${@:3}")
  if ! applying; then
    change service redis-server.service "started again if it is stopped"
    return 0
  fi
  start_again "$SENTINEL_PORT" redis-sentinel.service "$REDIS_PORT" redis-server.service
  if ((STARTED > 0)) && ! wait_for 30 follow_master; then
    fail "Redis is running again but does not follow the primary after 30 s." \
      "See journalctl -u redis-server on the host, and status redis."
  fi
}

main "$@" </dev/null
