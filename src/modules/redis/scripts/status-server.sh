#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh redis.sh survey.py data.sh
#
# Purpose: report the state of this host's Redis and Sentinel; the worker compares the hosts.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?

# report_saved <Sentinel's file> <master name> <epoch of the last failover>: Sentinel writes the epoch when it starts and after
# each failover, so the file shows whether it can save, without making it try.
report_saved() {
  local saved
  find_listener "$SENTINEL_PORT" || return 0
  saved=$(read_config "$1" | awk -v name="$2" -v epoch="$3" '$2 == "config-epoch" && $3 == name && $4 >= epoch { found = 1 }
    END { print found ? "yes" : "no" }') || return 0
  fact sentinel.saved "$saved"
}

# report_saved_role <Redis' file>: arguments override the file.
report_saved_role() {
  local saved start=''
  find_listener "$REDIS_PORT" || return 0
  saved=$(saved_primary "$1") || return 0
  if [[ $RUNTIME == systemd ]]; then start=$(systemctl show -p ExecStart "$SERVICE"); fi
  if [[ -n $CONTAINER ]]; then start=$(inspect_container "$CONTAINER" '{{.Args}}') || return 0; fi
  if [[ $start =~ --(replicaof|slaveof)\ +([[:alnum:]._-]+) ]]; then saved=${BASH_REMATCH[2]}; fi
  fact redis.saved-primary "$saved"
}

report_programs() {
  local name
  survey for_status "$ADDRESS" "${SERVER_ADDRESSES[@]}"
  for name in "${!STATE[@]}"; do
    if [[ $name != saved.* ]]; then fact "$name" "${STATE[$name]}"; fi
  done
  if [[ ${STATE['redis.has-file']:-} == yes ]]; then report_saved_role "${STATE['saved.redis.config_file']}"; fi
  if [[ ${STATE['sentinel']:-} == answers ]]; then
    report_saved "${STATE['saved.sentinel.config_file']}" "${STATE['saved.sentinel.name']}" "${STATE['saved.sentinel.epoch']}"
  fi
}

report_data() {
  find_service "$REDIS_PORT" redis-server.service
  report_service_volumes "$DATA"
  if [[ -f /etc/redis/keybuzz.conf && -z $(adopted_service "$REDIS_PORT") ]] && ! has_data; then fact redis.empty "$DATA"; fi
}

main() {
  report_programs
  report_data
}

main "$@" </dev/null
