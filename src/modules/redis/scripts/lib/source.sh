# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# needs: system.sh preflight.sh services.sh redis.sh
#
# Purpose: for backups and restores, find this host's Redis and Sentinel, and keep them stopped. A <program> is redis or sentinel.
# Changes: files in /var/lib/keybuzz, and a drop-in or restart policy until the program is released.

# Followed by `.<program>`. Nothing else leads back to a stopped container that was not adopted.
LAYOUT_FILE=/var/lib/keybuzz/redis.layout
# Names the directory for the old data.
KEPT_FILE=/var/lib/keybuzz/redis.kept
HOLD_DROP_IN=keybuzz-restore.conf
# The data files, keyed by the setting that names each.
declare -A FILES=([dbfilename]=dump.rdb [appendfilename]=appendonly.aof [appenddirname]=appendonlydir)

# is_deployed: this host's Redis is ours, not an adopted one.
is_deployed() { [[ -f /etc/redis/keybuzz.conf && -z $(adopted_service "$REDIS_PORT") ]]; }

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

# read_version: prints the version, such as 7.4, even for a stopped container.
read_version() {
  local command=(redis-server)
  if [[ -n $CONTAINER ]]; then
    command=(docker run --rm --network none --volumes-from "$CONTAINER:ro" --entrypoint redis-server)
    command+=("$(inspect_container "$CONTAINER" '{{.Image}}')")
  fi
  [[ $(showing_errors timeout 60 "${command[@]}" --version) =~ \ v=([0-9]+\.[0-9]+) ]] && printf '%s' "${BASH_REMATCH[1]}"
}

# find_config: sets CONFIG to the file on the host with which the service is started; empty if it has none.
find_config() {
  CONFIG=''
  if [[ $(start_command) =~ (/[^ ]+\.conf) ]]; then CONFIG=$(service_file "${BASH_REMATCH[1]}") || true; fi
  if [[ $CONFIG != *.conf || ! -f $CONFIG ]]; then CONFIG=''; fi
}

# print_config <file>: with the files that it includes, in their place.
print_config() {
  local name value
  while read -r name value || [[ -n $name ]]; do
    printf '%s %s\n' "${name,,}" "$value"
    if [[ $name == include ]] && value=$(service_file "${value//\"/}") && [[ -f $value ]]; then print_config "$value"; fi
  done <"$1"
}

# read_setting <name> <default>: prints the value that Redis will start with. It may be stopped, or hide CONFIG GET.
read_setting() {
  {
    print_config "${CONFIG:-/dev/null}"
    start_command | sed 's/ --/\n/g'
  } | tr -d "\"'" | awk -v name="$1" -v value="$2" '$1 == name { value = $2 } END { print value }'
}

# save_layout and recall_layout <program>
save_layout() { printf '%s\n' "$RUNTIME|$SERVICE|$CONTAINER|$CONFIG|$DIRECTORY" >"$LAYOUT_FILE.$1"; }
recall_layout() { IFS='|' read -r RUNTIME SERVICE CONTAINER CONFIG DIRECTORY <"$LAYOUT_FILE.$1"; }

# find_layout <program>: makes it the service, running or not. Sets CONFIG, and for Redis DIRECTORY, which has its data.
find_layout() {
  local port=$REDIS_PORT unit=redis-server.service
  if [[ $1 == sentinel ]]; then port=$SENTINEL_PORT unit=redis-sentinel.service; fi
  if [[ -e $HOLD_FILE.$1 ]]; then
    recall_layout "$1"
    return 0
  fi
  find_service "$port" "$unit"
  if [[ -z $(start_command) ]]; then
    refuse "Can't find ${1^} on $HOST." "Deploy it or start its container, even without data, then try again."
  fi
  find_config
  DIRECTORY=''
  if [[ $1 == redis ]] && ! DIRECTORY=$(data_directory); then refuse_directory; fi
}

refuse_directory() {
  refuse "Can't find the data directory of $SERVICE on $HOST." "Name it with dir in its file or arguments, on a volume, then try again."
}

# hold_service <program>: stops the service and keeps it stopped across reboots. The file keeps a container's restart policy.
hold_service() {
  : >>"$HOLD_FILE.$1"
  if [[ $RUNTIME == systemd ]]; then
    mkdir -p -- "/etc/systemd/system/$SERVICE.d"
    printf '# Written by keybuzz.\n[Unit]\nConditionPathExists=!%s\n' "$HOLD_FILE.$1" >"/etc/systemd/system/$SERVICE.d/$HOLD_DROP_IN"
    systemctl daemon-reload
  elif [[ $(inspect_container "$SERVICE" '{{.HostConfig.RestartPolicy.Name}}') == always ]]; then
    echo always >"$HOLD_FILE.$1"
    docker update --restart unless-stopped "$SERVICE" >/dev/null
  fi
  service_stop
  sync -f -- /etc "$HOLD_FILE.$1"
}

# release_service <program>: undoes hold_service, and starts the service.
release_service() {
  require_startable
  if [[ $RUNTIME == systemd ]]; then
    rm -f -- "/etc/systemd/system/$SERVICE.d/$HOLD_DROP_IN"
    systemctl daemon-reload
  elif [[ -s $HOLD_FILE.$1 ]]; then
    docker update --restart always "$SERVICE" >/dev/null
  fi
  control_service start
  rm -f -- "$HOLD_FILE.$1"
  sync -f -- /etc "${HOLD_FILE%/*}"
}
