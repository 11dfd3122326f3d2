# shellcheck shell=bash
# Purpose: find the process behind a port, to read files as it sees them: a container may see others than its host.

# find_process <port>: sets PROCESS to the PID of the listener, and PROCESS_MAIN to that of its parent if it is a worker: those
# of HAProxy may be in a chroot. Fails for a free port.
# shellcheck disable=SC2034 # PROCESS_MAIN is used by other scripts
find_process() {
  local program parent
  read -r program PROCESS < <(list_listeners "$1") || return 1
  if [[ $program == docker-proxy ]]; then
    find_listener "$1" || return 1
    parent=$(inspect_container "$CONTAINER" '{{.State.Pid}}') || return 1
    PROCESS=$(pgrep --newest --parent "$parent") || PROCESS=$parent
  fi
  read -r _ _ _ parent _ <"/proc/$PROCESS/stat" || return 1
  PROCESS_MAIN=$PROCESS
  if [[ /proc/$parent/exe -ef /proc/$PROCESS/exe ]]; then PROCESS_MAIN=$parent; fi
}
