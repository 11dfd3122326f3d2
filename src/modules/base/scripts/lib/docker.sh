# shellcheck shell=bash
# Purpose: Docker Engine for the apps, with limited logs; no module runs in it.
# Changes: /etc/docker/daemon.json (merged with its present content), docker.service and a drop-in of it.

DAEMON=/etc/docker/daemon.json
LOG_OPTIONS='{"log-driver": "json-file", "log-opts": {"max-size": "20m", "max-file": "3"}}'

# daemon_file: prints the present content with our options merged in. jq is one of base's packages.
daemon_file() {
  if [[ ! -s $DAEMON ]]; then
    printf '{\n  "log-driver": "json-file",\n  "log-opts": {\n    "max-size": "20m",\n    "max-file": "3"\n  }\n}'
  else
    jq --argjson ours "$LOG_OPTIONS" '. * $ours' "$DAEMON"
  fi
}

# daemon_file_has_options: succeeds when the file has our options, however it is formatted.
daemon_file_has_options() { [[ -s $DAEMON ]] && jq -e --argjson ours "$LOG_OPTIONS" '. * $ours == .' "$DAEMON" >/dev/null 2>&1; }

# docker_data: prints Docker's data directory. A new host has no jq yet.
docker_data() {
  local text='' setting='"data-root"[[:space:]]*:[[:space:]]*"(/[^"]*)"'
  if [[ -f $DAEMON ]]; then text=$(<"$DAEMON"); fi
  if [[ $text =~ $setting ]]; then printf '%s' "${BASH_REMATCH[1]}"; else printf /var/lib/docker; fi
}

require_daemon_file() {
  if [[ -s $DAEMON ]] && command -v jq >/dev/null && ! jq -e 'type == "object"' "$DAEMON" >/dev/null 2>&1; then
    refuse "$DAEMON is not a JSON object, so Docker would not start." "Correct it or move it away, then try again."
  fi
}

# Stopped ones count, as a restart of Docker may start them. If Docker doesn't respond, it may have some.
has_no_containers() {
  local ids
  ids=$(timeout 10 docker ps --all --quiet 2>/dev/null) && [[ -z $ids ]]
}

# daemon_file_is_loaded: succeeds when Docker was started after the file was last written.
daemon_file_is_loaded() {
  local started read_at changed
  if [[ ! -e $DAEMON ]]; then return 0; fi
  started=$(systemctl show -p ExecMainStartTimestamp --value docker.service)
  [[ -n $started ]] && read_at=$(number "$(date -d "$started" +%s)") && changed=$(number "$(stat -c %Y "$DAEMON")") &&
    ((read_at >= changed))
}

# Docker reads its log options only when it starts, and uses them for new containers. A restart would stop the running ones.
ensure_docker() {
  local action=''
  if ! daemon_file_has_options; then
    ensure_dir "${DAEMON%/*}" 0755 root:root
    if [[ -s $DAEMON ]] && ! command -v jq >/dev/null; then
      change file "$DAEMON" 'merged with our log options, predicted'
    else
      ensure_file "$DAEMON" 0644 root:root daemon_file
    fi
  fi
  if unit_is docker.service active && { ! daemon_file_has_options || ! daemon_file_is_loaded; }; then
    if has_no_containers; then
      action=restart
    else
      fact docker-restart "postponed: the host has containers; $DAEMON applies after the next restart"
    fi
  fi
  ensure_mount_dependency docker.service "$(docker_data)"
  ensure_service docker.service "$action"
}

report_docker() {
  local driver
  if [[ ${STATES[docker.service]} != active ]]; then
    fact docker stopped
    return 0
  fi
  if ! driver=$(timeout 10 docker info --format '{{.LoggingDriver}}' 2>/dev/null); then
    fact docker silent
    return 0
  fi
  fact docker answers
  fact docker.driver "$driver"
  if daemon_file_has_options && daemon_file_is_loaded; then fact docker.options read; else fact docker.options old; fi
}
