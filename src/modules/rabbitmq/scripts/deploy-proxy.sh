#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh rabbitmq.sh haproxy.sh
#
# Purpose: route port 5672 of this HAProxy to the RabbitMQ nodes that are in service.
# Secrets: MONITOR_PASSWORD
# Changes: those of haproxy.sh, and the fragment 50-rabbitmq.cfg.

# A blank node doesn't know our user, and one that is drained, paused or booting has no AMQP port. RabbitMQ's own check
# port-listener won't do: it hangs on all nodes for a minute when one is cut off. A connection to a
# node that is just going down is retried on another one at once. Without a filter, HAProxy 3.0 never closes a
# session that is still connecting when the node is marked down (decision 0062).
rabbitmq_fragment() {
  cat <<END
# Written by keybuzz.
frontend fe_rabbitmq from keybuzz-tcp
    bind $ADDRESS:$AMQP_PORT
    bind 127.0.0.1:$AMQP_PORT
    default_backend $BACKEND

backend $BACKEND from keybuzz-tcp
    balance leastconn
    retries 3
    option redispatch 1
    filter trace quiet
    option httpchk
    http-check connect port $API_PORT
    http-check send meth GET uri /api/whoami ver HTTP/1.0 hdr Authorization "Basic $(authorization)"
    http-check expect status 200
    http-check connect port $AMQP_PORT
    default-server check inter 2s fastinter 250ms fall 2 rise 1 on-marked-down shutdown-sessions
END
  printf "    server %s:$AMQP_PORT\n" "${SERVERS[@]/=/ }"
}

authorization() { printf '%s:%s' "$MONITOR" "$MONITOR_PASSWORD" | base64 -w 0; }

main() {
  # The fragment contains the password in base64: hide that in diffs, too.
  # shellcheck disable=SC2034 # read by redact
  MONITOR_AUTHORIZATION=$(authorization)
  SECRET_NAMES+=(MONITOR_AUTHORIZATION)
  haproxy_preflight "$ADDRESS" "$FRAGMENT" "$AMQP_PORT"
  haproxy_deploy "$ADDRESS" "$FRAGMENT" rabbitmq_fragment
  if applying && ! wait_for 20 haproxy_settled "$BACKEND" "${#SERVERS[@]}" "${#SERVERS[@]}"; then
    fail "HAProxy has not loaded all nodes of $BACKEND 20 s after its reload." "See journalctl -u haproxy on the host."
  fi
}

main "$@" </dev/null
