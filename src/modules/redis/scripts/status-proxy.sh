#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh redis.sh http.sh haproxy.sh haproxy-master.sh process.sh entry.sh
#
# Purpose: report which Redis answers behind port 6379 of this HAProxy, whether it would follow a failover, and the state of its timer.
# Secrets: REDIS_PASSWORD

main() {
  local info status=0 statistics ours=no
  info=$(ask_redis "$ADDRESS" INFO) || status=$?
  case $status in
    0) fact proxy answers ;;
    3) fact proxy stopped ;;
    5) fact proxy wrong-password ;;
    *) fact proxy silent ;;
  esac
  if ((status == 0)); then
    info_field "$info" run_id
    fact proxy.run_id "$FOUND"
    info_field "$info" role
    fact proxy.role "$FOUND"
  fi
  status=0
  statistics=$(haproxy_statistics) || status=$?
  if ((status == 0)); then
    fact proxy.up "$(haproxy_up "$statistics" be_redis_master)"
  fi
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
