#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh redis.sh http.sh haproxy.sh updater.sh updater.py entry.sh
#
# Purpose: route port 6379 of this HAProxy to the Redis primary, and only there.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD
# Changes: those of haproxy.sh, the fragment 40-redis.cfg, and the timer of updater.sh.

FRAGMENT=40-redis.cfg
BACKEND=be_redis_master

# HAProxy considers a server up until its first check. So it rejects clients while more than one is up: no write goes to
# the wrong node after a start, after a reload, or with two primaries.
redis_fragment() {
  cat <<END
# Written by keybuzz.
frontend fe_redis from keybuzz-tcp
    bind $ADDRESS:$REDIS_PORT
    bind 127.0.0.1:$REDIS_PORT
    tcp-request connection reject if { nbsrv($BACKEND) gt 1 }
    default_backend $BACKEND

backend $BACKEND from keybuzz-tcp
END
  redis_backend "${SERVERS[@]}"
}

main() {
  require_plain REDIS_PASSWORD SENTINEL_PASSWORD
  haproxy_preflight "$ADDRESS" "$FRAGMENT" "$REDIS_PORT"
  haproxy_deploy "$ADDRESS" "$FRAGMENT" redis_fragment
  if applying && ! wait_for 20 haproxy_settled "$BACKEND" "${#SERVERS[@]}"; then
    fail "HAProxy has not finished its health checks 20 s after its reload ($BACKEND)." \
      "See journalctl -u haproxy on the host."
  fi
  ensure_updater "$BACKEND"
  if applying && ! wait_for 10 has_result; then
    fail "$UPDATER has no result after 10 s." "See journalctl -u $UPDATER on the host."
  fi
}

main "$@" </dev/null
