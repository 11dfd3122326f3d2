#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh redis.sh survey.py data.sh start-error.sh
#
# Purpose: report the state of this host's Redis and Sentinel; the worker compares the hosts.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?

# errors.ts explains these.
DAMAGE='reading the append only file|AOF loading aborted|Invalid AOF manifest|empty AOF manifest'
DAMAGE+='|Internal error in RDB reading|Short read or OOM loading DB|Wrong signature trying to load'
START_ERRORS='Bad directive|wrong number of arguments|Unrecognized sentinel|bind: |Permission denied|No space left|Read-only file'

# log_file <redis|sentinel>: prints where one that was installed by hand has its log.
log_file() { sed -nE 's,^logfile "?(/var/log/redis/[a-z-]+\.log)"?$,\1,p' "/etc/redis/$1.conf" 2>/dev/null || true; }

# find_damage: prints why Redis could not load its data, unless it has got past that since.
find_damage() {
  { own_log 40 && tail -n 40 -- "$(log_file redis)"; } 2>/dev/null |
    awk -v damage="$DAMAGE" '$0 ~ damage { line = $0 } /Ready to accept connections/ { line = "" } END { print line }' || true
}

# A Redis with damaged files is restarted again and again, and listens while it loads them. So its log decides, not the moment.
diagnose_redis() {
  local damage name
  find_service "$REDIS_PORT" redis-server.service
  damage=$(find_damage)
  if [[ -n $damage ]]; then
    for name in "${!STATE[@]}"; do
      if [[ $name == redis.* ]]; then STATE["$name"]=''; fi
    done
    STATE['redis']=stopped
    report_error redis "$damage"
  elif [[ ${STATE['redis']} == stopped ]]; then
    report_start_error redis "$START_ERRORS" "$(log_file redis)"
  fi
}

diagnose() {
  if [[ ${STATE['sentinel.peers']:-} == *role=sentinel,state=down* ]]; then report_cut_off "$SENTINEL_PORT" "${SERVER_ADDRESSES[@]}"; fi
  if [[ ${STATE['redis']} == @(stopped|silent) || ${STATE['redis.loading']:-} == 1 ]]; then diagnose_redis; fi
  if [[ ${STATE['sentinel']} == stopped ]]; then
    find_service "$SENTINEL_PORT" redis-sentinel.service
    report_start_error sentinel "$START_ERRORS" "$(log_file sentinel)"
  fi
}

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
  diagnose
  for name in "${!STATE[@]}"; do
    case $name in
      saved.*) ;;
      *.error) report_error "${name%.error}" "${STATE[$name]}" ;;
      redis.*) fact_if_set "$name" "${STATE[$name]}" ;;
      *) fact "$name" "${STATE[$name]}" ;;
    esac
  done
  if [[ ${STATE['redis.has-file']:-} == yes ]]; then report_saved_role "${STATE['saved.redis.config_file']}"; fi
  if [[ ${STATE['sentinel']:-} == answers ]]; then
    report_saved "${STATE['saved.sentinel.config_file']}" "${STATE['saved.sentinel.name']}" "${STATE['saved.sentinel.epoch']}"
  fi
}

is_in_trouble() {
  [[ ${STATE['redis.aof_last_write_status']:-} != ok || ${STATE['redis.rdb_last_bgsave_status']:-} != ok ||
    ${STATE['redis.master_link_status']:-up} != up ]]
}

report_data() {
  local directory
  find_service "$REDIS_PORT" redis-server.service
  report_service_volumes "$DATA"
  # Before it comes to that, base warns of a disk that fills up.
  if is_in_trouble && directory=$(data_directory); then report_data_disks "$directory"; fi
  if [[ ${STATE['redis']} == stopped ]]; then
    fact_if_set redis.written "$(last_write)"
    fact_if_set redis.appended "$(last_append)"
    if [[ -n $(adopted_service "$REDIS_PORT") || -n $(start_command) ]]; then fact redis.installed yes; fi
  fi
  if is_restoring; then fact redis.restoring yes; fi
  if is_deployed; then
    fact redis.ours yes
    if ! has_data; then fact redis.empty "$DATA"; fi
  fi
}

main() {
  report_programs
  report_data
}

main "$@" </dev/null
