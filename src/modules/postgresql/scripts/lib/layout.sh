# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# needs: patroni_settings.py
#
# Purpose: find how this host's part of the cluster is set up, whoever installed it.

# patroni_python <Python file> <argument>...: runs it with the interpreter that has Patroni's libraries. After read_patroni_file.
# The time limit is for starting it, which takes seconds on a busy host. Requests have their own, shorter limits.
patroni_python() { service_run 10 "${PATRONI_PYTHON[@]}" -c "${PYTHON_FILES[$1]}" "${@:2}" 2>/dev/null; }

# read_patroni_file: makes Patroni the service, and sets the variables below from the file that it was started with. Fails
# when Patroni is not running, or the file can't be read.
read_patroni_file() {
  local pid command values port
  find_service "$PATRONI_PORT" "$PATRONI_UNIT"
  read -r _ pid < <(list_listeners "$PATRONI_PORT") || return 1
  mapfile -d '' command <"/proc/$pid/cmdline" || return 1
  if [[ ${command[0]:-} != *python* ]]; then return 1; fi
  PATRONI_COMMAND=("${command[@]}") PATRONI_PYTHON=("${command[0]}")
  # A process chooses its own command line, so that runs only where the process runs, and as its user. It may be root in a
  # container that we don't know as one, such as a pod.
  if [[ -z $CONTAINER ]]; then
    if [[ ! /proc/$pid/root -ef / ]]; then return 1; fi
    PATRONI_PYTHON=(--user "$(ps -o user:32= -p "$pid")" "${command[0]}")
  fi
  mapfile -t values < <(patroni_python patroni_settings.py "${command[-1]}" postgresql.{data_dir,authentication.superuser.username} \
    restapi.authentication.{username,password} raft.{self_addr,password})
  if ((${#values[@]} != 7)); then return 1; fi
  RUNNING_STORE=${values[0]} DIRECTORY=${values[1]} SUPERUSER=${values[2]:-$SUPERUSER}
  PATRONI_USER=${values[3]} PATRONI_PASSWORD=${values[4]} RAFT_PASSWORD=${values[6]}
  SECRET_NAMES+=(PATRONI_PASSWORD RAFT_PASSWORD)
  if port=$(number "${values[5]##*:}"); then RAFT_PORT=$port; fi
}

# lacks_endpoint <port>: someone else set up this proxy, without that port. False for one that is only stopped.
lacks_endpoint() {
  if [[ -e /etc/haproxy/conf.d/$FRAGMENT || -n $(adopted_service "$1") ]] || listens "$1"; then return 1; fi
  if [[ $1 == "$POOLER_PORT" ]] && compgen -G '/etc/systemd/system/*.wants/pgbouncer*.service' >/dev/null; then return 1; fi
  [[ -n $(adopted_service "$POSTGRES_PORT") ]] || listens "$POSTGRES_PORT"
}
