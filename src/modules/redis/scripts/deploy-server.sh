#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh redis.sh survey.py roles.py program.sh start_guard.py
#
# Purpose: make this host a node of the Redis cluster, with one Redis and one Sentinel.
# Inputs: PRIMARY (the address of the primary that the worker has chosen, or empty if no node may start).
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD
# Changes: see the module's README.md. Starts what is stopped, never restarts what runs.

REDIS_UNIT=redis-server.service
SENTINEL_UNIT=redis-sentinel.service
REDIS_OWN=/etc/redis/keybuzz.conf
REDIS_SEEDED=/etc/redis/redis.conf
SENTINEL_SEEDED=/etc/redis/sentinel.conf
INCLUDE="include $REDIS_OWN"
# Enough for the first copy of a large data set, and less than the timeout of the step.
SYNC_SECONDS=600

# Redis settings as `name value`; all but `dir` can be changed at runtime.
redis_settings() {
  printf '%s\n' "bind $ADDRESS 127.0.0.1" "port $REDIS_PORT" "dir $DATA" 'appendonly yes' 'appendfsync everysec' \
    'maxmemory-policy noeviction' 'min-replicas-to-write 1' 'min-replicas-max-lag 5' "replica-announce-ip $ADDRESS" \
    "masterauth $REDIS_PASSWORD" "requirepass $REDIS_PASSWORD"
}

redis_own() {
  printf '# Written by keybuzz; the running Redis is given the same with CONFIG SET.\n'
  redis_settings
}

redis_seed() {
  printf "# Seeded once by keybuzz, then Redis' own: Sentinel's failovers and CONFIG REWRITE change it.\n%s\n" "$INCLUDE"
  if [[ $PRIMARY != "$ADDRESS" ]]; then printf 'replicaof %s %s\n' "$PRIMARY" "$REDIS_PORT"; fi
}

# For a Redis that we didn't configure but that has our password: the settings in its own file override ours.
redis_with_include() {
  printf '%s\n' "$INCLUDE"
  cat "$REDIS_SEEDED"
}

sentinel_settings() {
  printf '%s\n' 'down-after-milliseconds 2000' 'failover-timeout 60000' 'parallel-syncs 1' "quorum $QUORUM"
}

sentinel_seed() {
  local name value
  printf "# Seeded once by keybuzz, then Sentinel's own: it writes the cluster's state into it.\n"
  printf '%s\n' "bind $ADDRESS 127.0.0.1" "port $SENTINEL_PORT" 'dir /var/lib/redis' "sentinel announce-ip $ADDRESS"
  printf 'requirepass %s\nsentinel sentinel-pass %s\n' "$SENTINEL_PASSWORD" "$SENTINEL_PASSWORD"
  printf 'sentinel monitor %s %s %s %s\n' "$CLUSTER" "$PRIMARY" "$REDIS_PORT" "$QUORUM"
  printf 'sentinel auth-pass %s %s\n' "$CLUSTER" "$REDIS_PASSWORD"
  while read -r name value; do
    if [[ $name != quorum ]]; then printf 'sentinel %s %s %s\n' "$name" "$CLUSTER" "$value"; fi
  done < <(sentinel_settings)
}

declare -A STATE=()

# survey_node: fills STATE with what Redis and Sentinel on this host report.
survey_node() {
  local text name value
  local -a settings
  mapfile -t settings < <(redis_settings && sentinel_settings)
  text=$(run_python survey.for_deploy "$CLUSTER" "$REDIS_SEEDED" "${settings[@]%% *}") ||
    fail "Could not ask Redis and Sentinel on this host." "See the log for the cause."
  STATE=()
  while IFS=' ' read -r name value; do STATE[$name]=$value; done <<<"$text"
  CHANGES_AT_SURVEY=$CHANGES
}

holds_now() { survey_node && "$1"; }

# wait_until <seconds> <condition on STATE>: the last survey will do unless we have changed something since.
wait_until() { { ((CHANGES == CHANGES_AT_SURVEY)) && "$2"; } || wait_for "$1" holds_now "$2"; }

# find_running <Redis|Sentinel>: sets RUNNING to yes or no.
find_running() {
  local program=${1,,}
  RUNNING=yes
  case ${STATE[$program]:-} in
    answers)
      if [[ ${STATE[$program.password]:-} == yes ]]; then return 0; fi
      refuse_run "$1 on this host has no password, so KeyBuzz did not deploy it." \
        "Adopt redis. If you don't need its data, stop it (systemctl disable --now) and remove its files instead."
      ;;
    stopped) RUNNING=no ;;
    wrong-password)
      refuse "Wrong password for $1 on this host." \
        "Correct ${1^^}_PASSWORD in redis.env on the worker's machine (mode 0600), then try again."
      ;;
    *) refuse "$1 on this host is not responding properly." "See journalctl -u redis-server -u redis-sentinel." ;;
  esac
}

preflight_redis() {
  local dir
  find_running Redis
  REDIS_RUNNING=$RUNNING
  REDIS_STATE=$(read_file_state "$REDIS_SEEDED" redis-server "$INCLUDE\$")
  if [[ $REDIS_RUNNING == yes ]]; then
    dir=${STATE['redis.setting.dir']:-}
    if [[ $dir != "$DATA" ]]; then
      refuse "Redis on this host keeps its data in $dir, not in $DATA." \
        "Move the data by hand while this node is a replica and stopped, then try again."
    fi
  elif [[ $REDIS_STATE == foreign ]]; then
    refuse "$REDIS_SEEDED is not from KeyBuzz, and Redis is not running." \
      "Start Redis with the password in redis.env, so that KeyBuzz can take it over, or move the file away."
  fi
}

# refuse_other_cluster <the master names that Sentinel has, each after a space>
refuse_other_cluster() {
  refuse "Sentinel on this host monitors${1:- nothing}, not $CLUSTER, and a cluster can't be renamed." \
    "Correct redis.cluster in platform.yaml. If this host belongs to another cluster, correct the inventory."
}

preflight_sentinel() {
  local names
  find_running Sentinel
  SENTINEL_RUNNING=$RUNNING
  SENTINEL_STATE=$(read_file_state "$SENTINEL_SEEDED" redis-sentinel "sentinel monitor \"?$CLUSTER\"? ")
  if [[ $SENTINEL_RUNNING == yes ]]; then
    names=${STATE['sentinel.names']:+ ${STATE['sentinel.names']}}
    if [[ "$names " != *" $CLUSTER "* ]]; then
      refuse_other_cluster "$names"
    fi
  elif [[ $SENTINEL_STATE == foreign ]]; then
    names=$(awk '$1 == "sentinel" && $2 == "monitor" { gsub(/"/, ""); printf " %s", $3 }' "$SENTINEL_SEEDED")
    if [[ -n $names ]]; then refuse_other_cluster "$names"; fi
    refuse "$SENTINEL_SEEDED is not from KeyBuzz and does not contain $CLUSTER." "Move the file away, then try again."
  fi
}

# preflight_start: to set up or start Redis or Sentinel, the worker must have chosen a primary, and that choice must still hold.
preflight_start() {
  if [[ $REDIS_RUNNING == yes && $REDIS_STATE == ours && $SENTINEL_RUNNING == yes && $SENTINEL_STATE == ours ]]; then return 0; fi
  # The run only pauses, because the cause may be a host that is unreachable for a moment.
  if [[ -z $PRIMARY ]]; then
    refuse "Redis has no confirmed primary, so a node with old data could overwrite newer data." \
      "Type repair redis. If no node has any data, restore a backup, or remove redis and deploy it again."
  fi
  # During the preview of a new cluster, the primary doesn't run yet.
  if ! applying; then return 0; fi
  # The first node of a new cluster is the only primary that may be stopped. Its Sentinel is set up after Redis has started.
  if [[ $PRIMARY == "$ADDRESS" && $REDIS_RUNNING == no && $SENTINEL_STATE != ours ]]; then
    run_python roles.require_new_cluster "${SERVER_ADDRESSES[@]}"
  else
    run_python roles.require_primary "$PRIMARY" "${SERVER_ADDRESSES[@]}"
  fi
}

preflight() {
  require_host "$ADDRESS"
  if [[ -e $HOLD_FILE.sentinel ]]; then refuse "A restore is unfinished on $HOST." "See status redis."; fi
  require_plain REDIS_PASSWORD SENTINEL_PASSWORD
  require_unit "$REDIS_UNIT"
  require_unit "$SENTINEL_UNIT"
  require_ports "$REDIS_UNIT" "$REDIS_PORT"
  require_ports "$SENTINEL_UNIT" "$SENTINEL_PORT"
  require_space "$DATA" 512
  require_mount "$DATA"
  survey_node
  preflight_redis
  preflight_sentinel
  preflight_start
}

# ensure_settings <program> <function that prints the wanted ones> <command word>...
ensure_settings() {
  local program=$1 wanted=$2 name value reply
  shift 2
  while read -r name value; do
    if [[ ${STATE[$program.setting.$name]:-} == "$value" ]]; then continue; fi
    change setting "$program:$name" "$(redact "$value")"
    if ! applying; then continue; fi
    reply=$("$@" "$name" "$value") ||
      fail "$program rejected the setting $name: $reply" "Check whether its version supports it."
  done < <("$wanted")
}

ensure_redis_settings() {
  local before=$CHANGES
  ensure_settings redis redis_settings ask_redis 127.0.0.1 CONFIG SET
  if ((CHANGES > before)) && applying; then ask_redis 127.0.0.1 CONFIG REWRITE >/dev/null; fi
}

# A role that was changed by hand is only in memory.
ensure_saved_role() {
  if [[ ${STATE['redis.saved-primary']:-} == "${STATE['redis.primary']:-}" ]]; then return 0; fi
  change setting redis:replicaof "the current role, saved for the next start"
  if applying; then ask_redis 127.0.0.1 CONFIG REWRITE >/dev/null; fi
}

redis_answers() { [[ ${STATE['redis.ping']:-} == PONG ]]; }

# When a replica follows the wrong node, Sentinel corrects it one failover-timeout (60 s) after noticing.
replica_in_sync() {
  local expected=${STATE['sentinel.primary']:-}
  if [[ $expected == "$ADDRESS" ]]; then
    [[ ${STATE['redis.role']:-} == master ]]
  else
    [[ -n $expected && ${STATE['redis.master_link_status']:-} == up && ${STATE['redis.primary']:-} == "$expected" ]]
  fi
}

# follow_from_start: the file of a stopped node has its old role. It is not shown as a diff: Redis keeps a hash of its
# password there.
follow_from_start() {
  if [[ ${STATE['redis.saved-primary']:-} == "$PRIMARY" ]]; then return 0; fi
  change setting redis:replicaof "$PRIMARY $REDIS_PORT, to copy its data"
  if applying; then run_python settings.save_role "$REDIS_SEEDED" "$ADDRESS" "$PRIMARY"; fi
}

deploy_redis() {
  # From Redis' administration guide: otherwise the fork for a snapshot or a replica's copy fails once half the memory
  # is used.
  ensure_sysctl redis vm.overcommit_memory=1
  ensure_package redis-server "$REDIS_UNIT"
  ensure_dir "$DATA" 0750 redis:redis
  ensure_program redis-start-guard start_guard.py "address $ADDRESS"
  # The unit's ProtectSystem=strict would keep Redis from writing to its data directory. The `+` runs the guard as root.
  # systemd's default timeout of 90 s would kill a Redis that is still loading its data.
  ensure_drop_in "$REDIS_UNIT" "ReadWritePaths=$DATA" "ExecCondition=+$(program_command redis-start-guard)" TimeoutStartSec=infinity
  ensure_mount_dependency "$REDIS_UNIT" "$DATA"
  ensure_file "$REDIS_OWN" 0640 redis:redis redis_own
  case $REDIS_STATE in
    ours) ensure_mode "$REDIS_SEEDED" 0640 redis:redis ;;
    foreign) ensure_file "$REDIS_SEEDED" 0640 redis:redis redis_with_include ;;
    *) ensure_file "$REDIS_SEEDED" 0640 redis:redis redis_seed ;;
  esac
  if [[ $REDIS_RUNNING == no && $REDIS_STATE == ours && $PRIMARY != "$ADDRESS" ]]; then follow_from_start; fi
  if [[ $REDIS_RUNNING == no ]] && applying; then permit_start; fi
  ensure_service "$REDIS_UNIT"
  if applying && ! wait_until 60 redis_answers; then
    fail "Redis is not responding 60 s after its start." "See journalctl -u $REDIS_UNIT on the host."
  fi
  if applying || [[ $REDIS_RUNNING == yes ]]; then ensure_redis_settings; fi
  if [[ $REDIS_RUNNING == yes ]]; then ensure_saved_role; fi
}

sentinel_answers() { [[ -n ${STATE['sentinel.primary']:-} ]]; }

deploy_sentinel() {
  ensure_package redis-sentinel "$SENTINEL_UNIT"
  ensure_drop_in "$SENTINEL_UNIT"
  if [[ $SENTINEL_STATE == ours ]]; then
    ensure_mode "$SENTINEL_SEEDED" 0640 redis:redis
  else
    ensure_file "$SENTINEL_SEEDED" 0640 redis:redis sentinel_seed
  fi
  ensure_service "$SENTINEL_UNIT"
  if applying && ! wait_until 30 sentinel_answers; then
    fail "Sentinel is not responding 30 s after its start." "See journalctl -u $SENTINEL_UNIT on the host."
  fi
  if applying || [[ $SENTINEL_RUNNING == yes ]]; then
    ensure_settings sentinel sentinel_settings ask_sentinel 127.0.0.1 SENTINEL SET "$CLUSTER"
  fi
}

main() {
  QUORUM=$((${#SERVER_ADDRESSES[@]} / 2 + 1))
  preflight
  progress 1/3 "setting up Redis"
  deploy_redis
  progress 2/3 "setting up Sentinel"
  deploy_sentinel
  if applying && ! wait_until "$SYNC_SECONDS" replica_in_sync; then
    fail "This node is not in sync with the primary after $SYNC_SECONDS s." "See journalctl -u $REDIS_UNIT on the host."
  fi
  progress 3/3 "done"
}

main "$@" </dev/null
