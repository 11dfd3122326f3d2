#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh redis.sh http.sh haproxy.sh updater.sh process.sh entry.sh start-error.sh
#
# Purpose: report which Redis answers behind port 6379 of this HAProxy, whether it would follow a failover, and the state of its timer.
# Secrets: REDIS_PASSWORD

# report_backend: HAProxy also closes connections when it has no single primary. Its statistics tell that from one that hangs.
report_backend() {
  local statistics
  if statistics=$(haproxy_statistics); then fact proxy.up "$(haproxy_up "$statistics" be_redis_master)"; fi
}

main() {
  local info status=0 ours=no
  info=$(ask_redis "$ADDRESS" INFO) || status=$?
  case $status in
    0)
      fact proxy answers
      info_field "$info" run_id
      fact proxy.run_id "$FOUND"
      ;;
    3)
      fact proxy stopped
      find_service "$REDIS_PORT" haproxy.service
      report_start_error proxy 'ALERT.*(parsing \[|cannot bind)'
      ;;
    5) fact proxy wrong-password ;;
    *)
      fact proxy silent
      report_backend
      ;;
  esac
  if [[ -f $HAPROXY_FRAGMENTS/40-redis.cfg ]]; then ours=yes; fi
  fact proxy.ours "$ours"
  if find_entry "${SERVERS[@]}"; then
    # For our own HAProxy, deploy keeps track of a pending reload.
    if [[ $ENTRY == follows && $ours == no ]] && entry_is_stale; then ENTRY=stale; fi
    fact proxy.entry "$ENTRY"
  fi
  report_updater
}

main "$@" </dev/null
