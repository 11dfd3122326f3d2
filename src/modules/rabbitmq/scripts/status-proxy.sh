#!/usr/bin/env bash
# needs: lib.sh preflight.sh rabbitmq.sh haproxy.sh entry.py status.py
#
# Purpose: report whether the applications' user can log in through port 5672 of this HAProxy, and to which cluster.
# Secrets: APP_PASSWORD ADOPTED_USER? ADOPTED_VHOST?
# Changes: nothing; no queue is created.

# list_busier <statistics>: the servers that `balance leastconn` passes over now, separated by commas.
list_busier() {
  awk -F, -v backend="$BACKEND" '
    $1 == backend && $2 != "BACKEND" && $18 ~ /^UP/ { sessions[$2] = $5; if (!up++ || $5 < fewest) fewest = $5 }
    END { for (name in sessions) if (sessions[name] > fewest) printf "%s%s", (listed++ ? "," : ""), name }' <<<"$1"
}

main() {
  local servers
  run_python entry.report "$ADDRESS" "$AMQP_PORT" "$APP" "$APP_VHOST"
  if servers=$(haproxy_statistics); then
    fact entry.up "$(haproxy_up "$servers" "$BACKEND")"
    # The statistics don't say how an adopted HAProxy balances.
    if is_ours "$HAPROXY_FRAGMENTS/$FRAGMENT"; then
      fact_if_set entry.busier "$(list_busier "$servers")"
    fi
  else
    run_python status.report_stopped_proxy
  fi
}

main "$@" </dev/null
