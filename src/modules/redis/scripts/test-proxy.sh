#!/usr/bin/env bash
# needs: lib.sh redis.sh
#
# Purpose: test that a write through this HAProxy reaches the primary that the Sentinels report.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?
# Changes: one key `keybuzz:probe:<own name>:<random>`, deleted at the end; it expires after 60 s.

# through_proxy <word>...: sets FIRST to the first line of the reply, and RUN_ID to that of the node that answered.
through_proxy() {
  local reply status=0
  reply=$(ask_redis "$ADDRESS" "$@" ';' INFO server) || status=$?
  if ((status != 0)); then
    fail "$1 through HAProxy failed: ${reply%%$'\n'*} (status $status)." \
      "See status redis: there may be no primary, or none with a replica."
  fi
  FIRST=${reply%%$'\n'*}
  info_field "$reply" run_id
  RUN_ID=$FOUND
}

main() {
  local key value direct status=0
  key=keybuzz:probe:$HOST:$(cat /proc/sys/kernel/random/uuid)
  value=$(cat /proc/sys/kernel/random/uuid)
  find_master_name "${SERVER_ADDRESSES[@]}"
  find_primary "${SERVER_ADDRESSES[0]}" "$MASTER_NAME" "${SERVER_ADDRESSES[@]}"
  if [[ $PRIMARY_FROM == nobody ]]; then refuse "Redis has no primary." "Deploy redis first."; fi

  progress 1/4 "writing a key"
  through_proxy SET "$key" "$value" EX 60
  if [[ $FIRST != OK ]]; then fail "The write returned $FIRST, not OK." "See status redis."; fi
  fact wrote-on "$RUN_ID"

  progress 2/4 "reading it"
  through_proxy GET "$key"
  if [[ $FIRST != "$value" ]]; then
    fail "The key has another value than was written." "See status redis: HAProxy may route to several nodes."
  fi

  progress 3/4 "reading it from the primary"
  direct=$(ask_redis "$PRIMARY" GET "$key" ';' INFO server ';' ROLE) || status=$?
  if ((status != 0)); then fail "The primary $PRIMARY is not responding (status $status)." "See status redis."; fi
  info_field "$direct" run_id
  if [[ ${direct%%$'\n'*} != "$value" || $FOUND != "$RUN_ID" ]]; then
    fail "HAProxy wrote to the node with run_id $RUN_ID, not to the primary $PRIMARY." "See status redis."
  fi

  progress 4/4 "deleting it"
  through_proxy DEL "$key"
  if [[ $FIRST != 1 ]]; then
    fail "The key was gone before it was deleted." "See status redis: HAProxy may route to several nodes."
  fi
  check probe pass "$PRIMARY" "wrote, read and deleted a key through HAProxy; it was on the primary $PRIMARY"
}

main "$@" </dev/null
