# shellcheck shell=bash
# needs: services.sh
#
# Purpose: list the services of a host, and find one by its name.

# Between two crashes a service looks fine: after this many restarts it has to stay up for so long.
LOOP_RESTARTS=3 LOOP_SECONDS=60

# PORTS: by unit, container ID or adopted name. IMAGES and CONTAINERS: by the unit that runs the container.
declare -A PORTS=() IMAGES=() CONTAINERS=()

read_ports() {
  local address rest port name
  while read -r _ _ _ address rest; do
    if [[ ! $rest =~ $SOCKET_PROCESS ]]; then continue; fi
    find_cgroup "${BASH_REMATCH[2]}"
    if [[ $CGROUP =~ /docker[-/]([0-9a-f]{64}) || $CGROUP =~ $UNIT_CGROUP ]]; then
      PORTS[${BASH_REMATCH[1]}]+=",${address##*:}"
    fi
  done <<<"$1"
  # These are the published ports of its containers.
  PORTS[docker.service]=''
  if [[ ! -f $ADOPTED_SERVICES ]]; then return 0; fi
  while read -r port _ name; do PORTS[$name]+=",$port"; done <"$ADOPTED_SERVICES"
}

inspect_all() {
  local ids
  ids=$(ask_docker ps --all --quiet) || return 1
  if [[ -z $ids ]]; then return 0; fi
  # Exit code 1: one of them was removed meanwhile.
  # shellcheck disable=SC2086 # a list of IDs
  ask_docker container inspect --format '{{.Id}} {{slice .Name 1}} {{.State.Status}} {{.RestartCount}} {{.Config.Image}}
    {{- ""}} {{.HostConfig.RestartPolicy.Name}}:{{.State.ExitCode}} {{.State.StartedAt}} {{.State.FinishedAt}} {{.HostConfig.AutoRemove}}
    {{- ""}} {{range .HostConfig.PortBindings}}{{range .}},{{.HostPort}}{{end}}{{end}}' $ids || (($? == 1))
}

# seconds_since_date <date>: in seconds. Fails for what is no date.
seconds_since_date() {
  local second
  second=$(number "$(date -d "$1" +%s)") || return 1
  printf '%s' "$((EPOCHSECONDS - second))"
}

# is_looping <number of restarts> <date of the last start>: a container that reports nonsense doesn't count as running.
is_looping() {
  local count seconds
  count=$(number "$1") || return 0
  if ((count < LOOP_RESTARTS)); then return 1; fi
  seconds=$(number "$(seconds_since_date "$2")") || return 0
  ((seconds < LOOP_SECONDS))
}

has_containers() { compgen -G '/var/lib/docker/containers/*' >/dev/null; }

print_containers() {
  local all clients id name state restarts image policy started finished is_temporary ports age
  if ! all=$(inspect_all); then
    if has_containers; then printf 'docker.service systemd failed 0 0 - -\n'; fi
    return 0
  fi
  clients=$(pgrep --uid 0 -af '^[^ ]*docker (run|start) ' || true)
  while read -r id name state restarts image policy started finished is_temporary ports; do
    if [[ -z $id ]]; then continue; fi
    ports+=${PORTS[$id]:-}${PORTS[$name]:-} age=0
    if [[ $clients == *"$name"* ]] && use_container "$name" && [[ $RUNTIME == systemd ]]; then
      PORTS[$SERVICE]+=$ports IMAGES[$SERVICE]=$image CONTAINERS[$SERVICE]=$name
      continue
    fi
    case $state/$policy in
      running/*) if is_looping "$restarts" "$started"; then state=restarting; fi ;;
      restarting/* | paused/*) ;;
      */no:* | */:* | */on-failure:0) state=exited ;;
      created/*) state=stopped ;;
      *) state=stopped age=$(seconds_since_date "$finished" || printf 0) ;;
    esac
    printf '%s\n' "$name docker $state $restarts $age $image ${ports:--} $is_temporary"
  done <<<"$all"
}

# unit_states: prints `<unit> <state> <restarts> <seconds in that state> <is temporary>` of each, but Docker's and those of our own runs.
unit_states() {
  local uptime
  read -r uptime _ </proc/uptime
  systemctl show --all '*.service' -p Id,ActiveState,SubState,NRestarts,Restart,UnitFileState,TriggeredBy \
    -p WantedBy,ConditionResult,ConditionTimestampMonotonic,ExecMainStartTimestampMonotonic,StateChangeTimestampMonotonic |
    awk -v RS= -F '\n' -v now="$uptime" -v restarts="$LOOP_RESTARTS" -v seconds="$LOOP_SECONDS" '{
      split("", p)
      for (i = 1; i <= NF; i++) { split($i, pair, "="); p[pair[1]] = pair[2] }
      if (p["Id"] == "docker.service" || (p["Id"] ~ /^keybuzz-/ && p["UnitFileState"] == "transient")) next
      age = now - p["StateChangeTimestampMonotonic"] / 1e6
      is_daemon = p["UnitFileState"] == "enabled" && p["Restart"] != "no" && p["TriggeredBy"] == ""
      # It never starts if a dependency fails at boot.
      is_due = p["WantedBy"] ~ /multi-user/ && !(p["ConditionTimestampMonotonic"] > 0 && p["ConditionResult"] == "no")
      if (p["ActiveState"] == "failed") state = "failed"
      else if (p["ActiveState"] == "inactive") state = is_daemon && (is_due || p["ExecMainStartTimestampMonotonic"] > 0) ? "stopped" : "exited"
      else if (p["SubState"] ~ /^auto-restart/ || (p["NRestarts"] >= restarts && age < seconds)) state = "restarting"
      else state = "running"
      is_temporary = p["UnitFileState"] == "transient" || p["TriggeredBy"] != "" ? "true" : "false"
      printf "%s %s %d %d %s\n", p["Id"], state, p["NRestarts"], age, is_temporary
    }'
}

# list_services: prints `<name> <runtime> <state> <restarts> <seconds since it stopped> <image|-> <,port...|-> <is temporary>
# [<container of a unit>]` of each container, and of each unit that listens, runs a container, or should run and doesn't.
# Call it in a subshell.
list_services() {
  local sockets units name state restarts age is_temporary
  sockets=$(ss -Hltnp)
  read_ports "$sockets"
  print_containers
  units=$(unit_states)
  while read -r name state restarts age is_temporary; do
    if [[ $state =~ ^(running|exited)$ && -z ${PORTS[$name]:-}${IMAGES[$name]:-} ]]; then continue; fi
    printf '%s\n' "$name systemd $state $restarts $age ${IMAGES[$name]:--} ${PORTS[$name]:--} $is_temporary ${CONTAINERS[$name]:-}"
  done <<<"$units"
}

# use_named <name in lower case>: makes that container or unit the service, or refuses with those that exist.
use_named() {
  local all
  if find_named "$1"; then return 0; fi
  if has_containers && ! docker_runs; then
    refuse "Docker is not running, so KeyBuzz can't find $1." "Start Docker, or reboot the host."
  fi
  all=$(list_services | cut -d ' ' -f 1 | sort)
  refuse "There is no service $1." "Choose from ${all//$'\n'/, }."
}
