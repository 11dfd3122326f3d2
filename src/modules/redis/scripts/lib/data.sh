# shellcheck shell=bash
# Purpose: keep a node that has lost its data from starting by itself: as primary, or once promoted, it would wipe the others.
# Changes: a file in /run, which the next start of Redis removes.

DATA=/opt/keybuzz/redis/data
# Lists the append-only files. Without it Redis starts empty, even if there is a snapshot.
MANIFEST=$DATA/appendonlydir/appendonly.aof.manifest
EMPTY_START=/run/keybuzz-redis-may-start-empty
# Followed by `.redis` or `.sentinel`. Exists while a restore keeps that program stopped.
HOLD_FILE=/var/lib/keybuzz/redis.hold

is_restoring() { [[ -e $HOLD_FILE.sentinel ]]; }

has_data() { [[ -e $MANIFEST ]]; }

# data_condition: a line for the unit. Unlike ConditionPathExists, it also holds when systemd restarts Redis after a crash.
data_condition() {
  local message="$DATA has no data, so Redis does not start. Run deploy redis."
  printf "ExecCondition=+/bin/sh -c 'ls %s >/dev/null 2>&1 || rm %s 2>/dev/null || ! echo %s'" "$MANIFEST" "$EMPTY_START" "$message"
}

# allow_empty_start: once, and only while this script runs.
allow_empty_start() {
  SCRATCH+=("$EMPTY_START")
  : >"$EMPTY_START"
}

# is_deployed: this host's Redis is ours, not an adopted one.
is_deployed() { [[ -f /etc/redis/keybuzz.conf && -z $(adopted_service "$REDIS_PORT") ]]; }

# start_as_replica <address of the primary>: for the next start of our stopped Redis. The last such line counts.
start_as_replica() { printf 'replicaof %s %s\n' "$1" "$REDIS_PORT" >>/etc/redis/redis.conf; }

# start_command: prints how the service is started, which may include a password; nothing if there is no such service.
start_command() {
  if [[ -n $CONTAINER ]]; then
    inspect_container "$CONTAINER" '{{.Path}} {{join .Args " "}}'
  else
    systemctl show -p ExecStart --value "$SERVICE"
  fi
}

# data_directory: prints its path on the host. A stopped Redis can't be asked, so this reads how it is started.
data_directory() {
  local start path='' file configured
  if is_deployed; then
    printf '%s' "$DATA"
    return 0
  fi
  start=$(start_command) || return 1
  if [[ -n $CONTAINER ]]; then path=$(inspect_container "$CONTAINER" '{{.Config.WorkingDir}}') || return 1; fi
  if [[ $start =~ --dir\ +(/[^ ]+) ]]; then
    path=${BASH_REMATCH[1]}
  elif [[ $start =~ (/[^ ]+\.conf) ]] && file=$(service_file "${BASH_REMATCH[1]}") && [[ -f $file ]]; then
    configured=$(sed -nE 's,^dir "?(/[^"]*)"?$,\1,p' -- "$file" | tail -n 1)
    path=${configured:-$path}
  fi
  service_file "$path"
}

# last_write: prints when Redis last wrote a file, in Unix seconds: 0 without any, and nothing if its directory is unknown.
last_write() {
  local directory
  directory=$(data_directory) || return 0
  { stat -c %Y -- "$directory"/{*.rdb,*.aof,appendonlydir/*} 2>/dev/null || echo 0; } | sort -n | tail -n 1
}

# last_append: the same for its append-only files; prints nothing without any. Redis 8 rewrites their manifest at every stop.
last_append() {
  local directory
  directory=$(data_directory) || return 0
  { stat -c %Y -- "$directory"/{*.aof,appendonlydir/*.{aof,rdb}} 2>/dev/null || true; } | sort -n | tail -n 1
}
