# shellcheck shell=bash
# needs: preflight.sh containers.sh
#
# Purpose: find the service behind a port, a systemd unit or a Docker container, whoever started it; stop it, start it, and
#          run its clients. The service_* functions act on the one that was found last.
# Changes: a drop-in in /run (no reboot survives it), which start_again removes.

# Written by adopt, a line for each port: `6379 docker redis`.
ADOPTED_SERVICES=/var/lib/keybuzz/services
# systemd applies drop-ins in order of name, so this one overrides the others.
STAY_STOPPED=zz-keybuzz-drill.conf
RUNTIME_UNITS=/run/systemd/system
# Docker's default of 10 s would kill a database that is shutting down.
CONTAINER_STOP_SECONDS=300
# systemctl would take `-H….service` as an option and `*.service` as a pattern.
UNIT_CGROUP='/([A-Za-z0-9_][A-Za-z0-9_:.@\-]*\.service)$'

# RUNTIME is systemd, docker or kubernetes; SERVICE is the name of the unit or container. CONTAINER is where its programs
# are: a unit has one too if it runs `docker run`.
RUNTIME='' SERVICE='' CONTAINER=''

# use_container <ID or name>: makes it the service; or the unit that runs it, which would undo a `docker stop`.
use_container() {
  local pid client='start (-a|--attach) '
  CONTAINER=$(inspect_container "$1" '{{.Name}}') || return 1
  CONTAINER=${CONTAINER#/}
  RUNTIME=docker SERVICE=$CONTAINER
  # No `docker run` owns a detached container, though a failing unit may try one every few seconds.
  if [[ $(inspect_container "$1" '{{.Config.AttachStdout}}') != false ]]; then client+='|run .*--name[= ]'; fi
  for pid in $(pgrep --uid 0 -f "^[^ ]*docker ($client)$CONTAINER( |\$)"); do
    if [[ $(read_cgroup "$pid") =~ $UNIT_CGROUP ]]; then RUNTIME=systemd SERVICE=${BASH_REMATCH[1]}; fi
  done
}

# find_listener <port>: makes whatever listens there the service. Fails for a free port, or a process that is no service.
find_listener() {
  local pid='' group name ports
  RUNTIME='' SERVICE='' CONTAINER=''
  read -r _ pid < <(list_listeners "$1") || return 1
  group=$(read_cgroup "$pid")
  if [[ $group == *kubepods* ]]; then
    RUNTIME=kubernetes SERVICE='a Kubernetes pod'
  elif [[ $group =~ /docker[-/]([0-9a-f]{64}) ]]; then
    use_container "${BASH_REMATCH[1]}"
  elif [[ $group =~ $UNIT_CGROUP ]]; then
    RUNTIME=systemd SERVICE=${BASH_REMATCH[1]}
    if [[ $SERVICE != docker.service ]]; then return 0; fi
    while read -r name _ _ _ _ ports; do
      if [[ " $ports " == *" $1 "* ]]; then use_container "$name" || return 1; fi
    done < <(list_containers)
  else
    return 1
  fi
}

# find_named <name in lower case>: makes that container or unit the service; fails when there is none.
find_named() {
  local name
  name=$(ask_docker ps --all --format '{{.Names}}' | grep -ixF -- "$1" | sort | tail -n 1) || true
  if [[ -n $name ]] && use_container "$name"; then return 0; fi
  name=$(systemctl list-units --all --plain --no-legend --type service | cut -d ' ' -f 1 | grep -ixF -- "${1%.service}.service") ||
    name=${1%.service}.service
  if [[ $(systemctl show -p LoadState --value -- "$name" 2>/dev/null) == loaded ]]; then
    # The name may be an alias.
    RUNTIME=systemd SERVICE=$(systemctl show -p Id --value -- "$name")
    return 0
  fi
  return 1
}

# adopted_service <port>: prints `<runtime> <name>`; nothing when the port's service was not adopted.
adopted_service() {
  local port service
  if [[ ! -f $ADOPTED_SERVICES ]]; then return 0; fi
  while read -r port service; do
    if [[ $port == "$1" ]]; then printf '%s\n' "$service"; fi
  done <"$ADOPTED_SERVICES"
}

# find_service <port> <the module's own unit>: the service that listens there, else the adopted one, else that unit.
find_service() {
  if find_listener "$1"; then return 0; fi
  read -r RUNTIME SERVICE < <(adopted_service "$1") || RUNTIME=systemd SERVICE=$2
  if [[ $RUNTIME == docker ]]; then CONTAINER=$SERVICE; fi
}

# Refuses Docker, which runs all containers; SSH and systemd, which we need to reach the host; and what can't be started again.
require_manageable() {
  if [[ $RUNTIME == kubernetes ]]; then refuse "Kubernetes manages this service." "Use kubectl instead."; fi
  if [[ $RUNTIME == systemd && $SERVICE =~ ^(docker|containerd|sshd?|systemd-[^.@]+)([.@]|$) ]]; then
    refuse "The whole host depends on $SERVICE, so KeyBuzz never stops it." "If it has to be, do it on the host."
  fi
  require_container_kept
}

require_container_kept() {
  if [[ $RUNTIME == docker && $(inspect_container "$SERVICE" '{{.HostConfig.AutoRemove}}') == true ]]; then
    refuse "Stopping the container $SERVICE would delete it." "Recreate it without --rm, then try again."
  fi
}

# galera_settings: prints what MariaDB's next start would read, arguments last; nothing for other services. May hold secrets.
galera_settings() {
  local start='' path pid
  if [[ $RUNTIME == systemd ]]; then start=$(systemctl cat "$SERVICE" 2>/dev/null || true); fi
  if [[ -n $CONTAINER ]]; then
    start+=$'\n'$(inspect_container "$CONTAINER" '{{.Config.Image}} {{.Config.Env}} {{.Path}} {{.Args}}') || return 1
  fi
  if [[ ! ${start,,} =~ galera|wsrep|mariadb[d:_]|mysqld[^_-] ]]; then return 0; fi
  if [[ -n $CONTAINER ]]; then
    while read -r _ path; do find "$path" -maxdepth 2 -name '*.cnf' -exec cat {} + 2>/dev/null || true; done < <(container_mounts)
  else
    systemctl show-environment
    while read -r path _; do cat -- "$path" 2>/dev/null || true; done < <(systemctl show -p EnvironmentFiles --value "$SERVICE")
  fi
  service_run 8 my_print_defaults mysqld server mariadb mariadbd galera </dev/null 2>/dev/null || true
  printf '%s\n' "$start"
  # An entrypoint may add arguments. Those of a unit's process don't count: galera_new_cluster adds its own only once.
  if [[ -n $CONTAINER ]] && pid=$(inspect_container "$CONTAINER" '{{.State.Pid}}'); then
    tr '\0' ' ' 2>/dev/null <"/proc/$pid/cmdline" || true
  fi
}

# bootstrap_setting: prints what would make the service's next start bootstrap a new Galera cluster, or `none`. Fails if unknown.
bootstrap_setting() {
  local settings
  settings=$(galera_settings | sed -E "/^\s*[#;]/d; s/[\"']//g; s/\s*=[ ]*/=/g") || return 1
  settings=${settings,,}
  if grep -qE -- '--wsrep[-_]new[-_]cluster|^\s*wsrep[-_]new[-_]cluster\s*($|=(1|on|true))' <<<"$settings"; then
    printf %s --wsrep-new-cluster
  elif [[ $settings =~ (mariadb_galera_(cluster_|force_safeto)bootstrap)=(yes|true|1) ]]; then
    printf %s "${BASH_REMATCH[1]^^}"
  elif [[ $(grep -oE 'cluster[-_]address=gcomm://[[:alnum:][$]?' <<<"$settings" | tail -n 1) == *// ]]; then
    printf 'an empty gcomm://'
  else
    printf none
  fi
}

# Refuses a Galera node that would not rejoin its cluster: it would either fail to start or take writes on its own.
require_rejoin() {
  local setting
  if ! setting=$(bootstrap_setting); then refuse "Can't inspect the container $CONTAINER." "Check Docker, then try again."; fi
  if [[ $setting != none ]]; then
    refuse "$SERVICE starts with $setting, so a restart could split the Galera cluster." \
      "Remove that setting first: see \"Adopted\" in the README of mariadb."
  fi
}

is_adopted() { grep -qsxF -- "$RUNTIME $SERVICE" <(cut -d ' ' -f 2- "$ADOPTED_SERVICES" 2>/dev/null); }

# service_paths: prints where the service may keep data. Nothing tells that of an adopted unit, or of a container that Docker
# can't show, so then every volume of the host counts.
service_paths() {
  local mounts
  if [[ -n $CONTAINER ]] && mounts=$(container_mounts); then
    cut -s -d ' ' -f 2- <<<"$mounts"
  elif is_adopted; then
    boot_volumes
  else
    systemctl show -p RequiresMountsFor --value "$SERVICE" | tr ' ' '\n'
  fi | grep ^/ || true
}

# report_service_volumes [<data directory>...]: reports the volumes of the service and of these directories. So that no unused
# volume alerts, an adopted unit that is running only counts those of its working directories.
report_service_volumes() {
  local -a paths
  if [[ -z $CONTAINER ]] && is_adopted && unit_is "$SERVICE" active; then
    mapfile -t paths < <(unit_processes "$SERVICE" | sed 's|.*|/proc/&/cwd|' | xargs -r readlink | sort -u | grep '^/.')
  else
    mapfile -t paths < <(service_paths)
  fi
  report_volumes "$@" "${paths[@]}"
  report_optional_volume "$(if [[ $RUNTIME == docker ]]; then echo docker.service; else echo "$SERVICE"; fi)" "$@" "${paths[@]}"
}

# Refuses a service that would come up without its data, or outside its cluster.
require_startable() {
  local -a paths
  mapfile -t paths < <(service_paths)
  require_volumes "${paths[@]}"
  require_rejoin
}

require_stoppable() {
  require_manageable
  require_startable
}

# require_service <port>: finds the running service of a port in order to stop it, or refuses.
require_service() {
  local program=''
  if ! find_listener "$1"; then
    read -r program _ < <(list_listeners "$1" --all) || true
    refuse "No systemd unit or Docker container is running on port $1 (found: ${program:-nothing})." "Run the service as one first."
  fi
  require_stoppable
  # Once it is stopped, only this record leads back to it.
  if [[ -n $CONTAINER && $(adopted_service "$1") != "$RUNTIME $SERVICE" ]]; then
    refuse "The container $CONTAINER on port $1 is not adopted." "Adopt the module, then try again."
  fi
}

# refuse_containers <port> <program>: refuses when a container would take the port as soon as it runs. On the host's network
# nothing declares the port, so the program's name has to do.
refuse_containers() {
  local containers name state network image program ports unit
  local fix='Start it and adopt the module. If it is no longer needed, remove it.'
  if ! containers=$(list_containers --all) && compgen -G '/var/lib/docker/containers/*' >/dev/null; then
    refuse "Docker is not responding, and one of its containers may use port $1." "Start Docker, then try again."
  fi
  while read -r name state network image program ports; do
    if [[ " $ports " == *" $1 "* || ($network == host && "$name $image $program" == *"$2"* && $image != *exporter*) ]]; then
      refuse_run "The container $name ($state) may need port $1." "$fix"
    fi
  done <<<"$containers"
  # A container with --rm doesn't exist while its unit is stopped.
  for unit in /etc/systemd/system/*"$2"*.service; do
    if [[ $unit != *exporter* ]] && grep -qs 'docker run' "$unit"; then refuse_run "The container of ${unit##*/} may need port $1." "$fix"; fi
  done
}

# require_port <port> <unit>: the port is in use by that unit, or free and not meant for another service.
require_port() {
  local program pid group is_free=true
  if ! command -v ss >/dev/null; then refuse "The program ss is missing." "Run apt-get install iproute2, then try again."; fi
  if [[ -n $(adopted_service "$1") ]]; then
    refuse_run "Port $1 belongs to an adopted service ($(adopted_service "$1"))." "Adopt the module, instead of deploying it."
  fi
  while read -r program pid; do
    group=$(read_cgroup "$pid")
    # A process that has ended since ss listed it holds no port. That happens while a service crashes in a loop.
    if [[ -z $group && ! -e /proc/$pid ]]; then continue; fi
    is_free=false
    if [[ $group == */"$2" ]]; then continue; fi
    if find_listener "$1" && [[ -n $CONTAINER ]]; then
      refuse_run "Port $1 is in use by the container $CONTAINER." "Adopt the module, instead of deploying it."
    fi
    refuse_run "Port $1 is in use by $program (PID $pid), not by $2." "Adopt the module if that is its service. Otherwise free the port."
  done < <(list_listeners "$1" --all)
  if $is_free; then refuse_containers "$1" "${2%%[-.]*}"; fi
}

# service_run <seconds> [--user <name or uid:gid>] <program> [<argument>...]: runs a client where the service is installed. Secrets go on
# stdin. Returns 124 after that many seconds, and 126 or 127 when the program is missing.
service_run() {
  local seconds=$1 user=''
  shift
  if [[ $1 == --user ]]; then
    user=$2
    shift 2
  fi
  if [[ -z $CONTAINER ]]; then
    timeout "$seconds" ${user:+runuser -u "$(id -nu "${user%:*}")" --} "$@"
  else
    docker_runs && timeout "$seconds" docker exec --interactive ${user:+--user "$user"} "$CONTAINER" "$@"
  fi
}

# service_file <path as the service sees it>: prints its path on the host, without links. Fails when it exists only in the
# container, or when a link or `..` leads out of its mount: the container would then choose any file of the host.
service_file() {
  local inside outside found=$1 mount=/
  if [[ -n $CONTAINER ]]; then
    found=''
    while read -r inside outside; do
      if [[ $1/ == "$inside"/* ]]; then found=$outside${1#"$inside"} mount=$outside; fi
    done < <(container_mounts)
  fi
  if [[ -z $found ]]; then return 1; fi
  found=$(realpath -m -- "$found") mount=$(realpath -m -- "$mount")
  [[ $found/ == "${mount%/}"/* ]] && printf '%s' "$found"
}

# service_logs <number of lines>: indented, so that none is taken for a line of our protocol.
service_logs() {
  if [[ $RUNTIME == docker ]]; then
    docker_runs && timeout 10 docker logs --tail "$1" "$SERVICE" 2>&1
  else
    journalctl --no-pager --quiet --lines "$1" --unit "$SERVICE"
  fi | sed 's/^/ /'
}

# fail_service <what it did not do>: ends the script. Only `logs` can redact the log of a service that we didn't set up.
fail_service() {
  if [[ -z $CONTAINER && ! -s $ADOPTED_SERVICES ]]; then fail_unit "$SERVICE" "$1"; fi
  fail "$SERVICE did not $1." "See logs ${HOSTNAME%%.*} $SERVICE."
}

unit_processes() {
  local group
  group=$(systemctl show -p ControlGroup --value "$1")
  if [[ -n $group && -e /sys/fs/cgroup$group/cgroup.procs ]]; then cat "/sys/fs/cgroup$group/cgroup.procs"; fi
}

# is_down <unit>
is_down() { [[ $(systemctl show -p ActiveState --value "$1") =~ ^(inactive|failed)$ && -z $(unit_processes "$1") ]]; }

# service_is_down [<port that must be closed>]: it has no process, and none is about to start.
service_is_down() {
  if (($# > 0)) && listens "$1"; then return 1; fi
  if [[ $RUNTIME == docker ]]; then
    [[ $(inspect_container "$SERVICE" '{{.State.Status}}') =~ ^(created|exited|dead)$ ]]
  else
    is_down "$SERVICE"
  fi
}

# keep_stopped: keeps systemd from restarting the service. Docker never restarts what it was told to stop or kill.
keep_stopped() {
  require_stoppable
  if [[ $RUNTIME == docker ]]; then return 0; fi
  mkdir -p "$RUNTIME_UNITS/$SERVICE.d"
  printf '# Written by keybuzz for a drill.\n[Service]\nRestart=no\n' >"$RUNTIME_UNITS/$SERVICE.d/$STAY_STOPPED"
  systemctl daemon-reload
  if [[ $(systemctl show -p Restart --value "$SERVICE") != no ]]; then
    fail "systemd would restart $SERVICE at once, so there would be no failover. It was not killed." \
      "See systemctl cat $SERVICE on the host: another drop-in overrides ours."
  fi
}

# let_restart <unit>: undoes keep_stopped.
let_restart() {
  rm -f -- "$RUNTIME_UNITS/$1.d/$STAY_STOPPED"
  rmdir -- "$RUNTIME_UNITS/$1.d" 2>/dev/null || true
  systemctl daemon-reload
}

# service_kill <port>: kills all its processes, and waits until nothing listens on the port. Call keep_stopped first.
service_kill() {
  require_manageable
  if [[ -n $CONTAINER ]]; then docker kill "$CONTAINER" >/dev/null; else systemctl kill --signal=KILL --kill-whom=all "$SERVICE"; fi
  if ! wait_for 5 service_is_down "$1"; then
    fail "$SERVICE is still running after SIGKILL, or was restarted." "See its log for the cause."
  fi
}

# On SIGUSR1, the stop signal of its image, HAProxy closes its ports and waits for all sessions, which pools never end.
stop_seconds() {
  if [[ $(inspect_container "$SERVICE" '{{.Config.StopSignal}}') == *USR1 ]]; then echo 1; else echo "$CONTAINER_STOP_SECONDS"; fi
}

# control_service <start|stop|restart>
control_service() {
  if [[ $RUNTIME == systemd ]]; then
    systemctl reset-failed "$SERVICE" 2>/dev/null || true
    systemctl "$1" "$SERVICE"
  elif [[ $1 == start ]]; then
    docker_runs && docker start "$SERVICE" >/dev/null
  else
    docker_runs && docker "$1" -t "$(stop_seconds)" "$SERVICE" >/dev/null
  fi || fail_service "$1"
}

service_stop() {
  require_stoppable
  control_service stop
  # Such a unit leaves processes behind on purpose, as K3s does with its containers.
  if [[ $RUNTIME == systemd && $(systemctl show -p KillMode --value "$SERVICE") == process ]]; then return 0; fi
  if ! wait_for 60 service_is_down; then fail_service stop; fi
}

service_restart() {
  require_stoppable
  abort_galera_start "$SERVICE"
  control_service restart
}

start_if_stopped() {
  if [[ $RUNTIME == docker ]]; then
    if [[ $(inspect_container "$SERVICE" '{{.State.Running}}') == true ]]; then return 0; fi
  elif unit_is "$SERVICE" active; then
    return 0
  fi
  require_startable
  change service "$SERVICE" start
  control_service start
  STARTED=$((STARTED + 1))
}

# start_again <port> <the module's own unit>...: starts what a drill keeps stopped on this host, and the services of these
# ports unless they run or are disabled. Sets STARTED to their number.
start_again() {
  local file
  STARTED=0
  for file in "$RUNTIME_UNITS"/*.d/"$STAY_STOPPED"; do
    if [[ ! -e $file ]]; then continue; fi
    file=${file%.d/*}
    RUNTIME=systemd SERVICE=${file##*/} CONTAINER=''
    let_restart "$SERVICE"
    start_if_stopped
  done
  while (($# > 0)); do
    find_service "$1" "$2"
    if [[ $RUNTIME == docker ]] || unit_is "$SERVICE" enabled; then start_if_stopped; fi
    shift 2
  done
}
