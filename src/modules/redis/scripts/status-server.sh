#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh perl.sh redis.sh data.sh
#
# Purpose: report the state of this host's Redis and Sentinel; the worker compares the hosts.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?

INFO_FIELDS=(
  redis_version run_id role connected_slaves master_host master_link_status master_last_io_seconds_ago
  master_repl_offset slave_repl_offset min_slaves_good_slaves loading aof_enabled aof_last_write_status
  rdb_last_bgsave_status used_memory maxmemory total_system_memory maxmemory_policy
)

# describe_status <status of redis_ask>
describe_status() {
  case $1 in
    0) printf answers ;;
    3) printf stopped ;;
    4) printf silent ;;
    5) printf wrong-password ;;
    *) printf refuses ;;
  esac
}

# report_password <redis|sentinel> <port>
report_password() {
  case $(redis_ask "$ADDRESS" "$2" NO_PASSWORD PING) in
    -NOAUTH*) fact "$1.password" yes ;;
    PONG) fact "$1.password" no ;;
    *) ;;
  esac
}

# report_saved <Sentinel's file> <epoch of the last failover>: Sentinel writes the epoch when it starts and after each failover,
# so the file shows whether it can save, without making it try.
report_saved() {
  local saved
  find_listener "$SENTINEL_PORT" || return 0
  saved=$(read_config "$1" | awk -v name="$NAME" -v epoch="$2" '$2 == "config-epoch" && $3 == name && $4 >= epoch { found = 1 }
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

report_redis() {
  local info status=0 name config
  info=$(ask_redis "$ADDRESS" INFO) || status=$?
  fact redis "$(describe_status "$status")"
  if ((status != 0)); then return 0; fi
  for name in "${INFO_FIELDS[@]}"; do
    info_field "$info" "$name"
    fact_if_set "redis.$name" "$FOUND"
  done
  info_field "$info" config_file
  if [[ -z $FOUND ]]; then
    fact redis.has-file no
  else
    fact redis.has-file yes
    report_saved_role "$FOUND"
  fi
  report_password redis "$REDIS_PORT"
  # slave0:ip=10.0.0.124,port=6379,state=online,offset=1234,lag=0
  fact_if_set redis.replicas "$(printf '%s\n' "$info" | sed -nE 's/^slave[0-9]+:(.*)$/\1/p' | tr '\n' ' ')"
  status=0
  config=$(ask_redis "$ADDRESS" CONFIG GET min-replicas-to-write min-replicas-max-lag) || status=$?
  if ((status != 0)); then return 0; fi
  parse_pairs "$config"
  for name in min-replicas-to-write min-replicas-max-lag; do fact_if_set "redis.$name" "${PAIRS[$name]:-}"; done
}

report_sentinel() {
  local info master reply status=0 name
  info=$(ask_sentinel "$ADDRESS" INFO) || status=$?
  if [[ $info == -DENIED* ]]; then fact sentinel.password protected; fi
  if ((status == 0)) && ! name_in "$info" "${SERVER_ADDRESSES[@]}"; then status=2; fi
  if ((status == 0)); then master=$(ask_sentinel "$ADDRESS" SENTINEL MASTER "$NAME") || status=$?; fi
  fact sentinel "$(describe_status "$status")"
  if ((status != 0)); then return 0; fi
  parse_pairs "$master"
  for name in ip flags quorum role-reported-time; do
    fact_if_set "sentinel.$name" "${PAIRS[$name]:-}"
  done
  info_field "$info" sentinel_tilt
  fact_if_set sentinel.tilt "$FOUND"
  info_field "$info" config_file
  report_saved "$FOUND" "${PAIRS['config-epoch']:-0}"
  report_password sentinel "$SENTINEL_PORT"
  master=$(ask_sentinel "$ADDRESS" SENTINEL CKQUORUM "$NAME") || status=$?
  if ((status == 0)); then fact sentinel.ckquorum ok; else fact_if_set sentinel.ckquorum "$master"; fi
  reply=$(ask_sentinel "$ADDRESS" SENTINEL SENTINELS "$NAME" ';' SENTINEL REPLICAS "$NAME") || return 0
  format_peers "$reply"
  fact sentinel.peers "${PEERS[*]}"
}

report_data() {
  find_service "$REDIS_PORT" redis-server.service
  report_service_volumes "$DATA"
  if [[ -f /etc/redis/keybuzz.conf && -z $(adopted_service "$REDIS_PORT") ]] && ! has_data; then fact redis.empty "$DATA"; fi
}

main() {
  NAME=''
  report_redis
  report_sentinel
  report_data
}

main "$@" </dev/null
