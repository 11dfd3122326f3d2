#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh list.sh patroni.sh
#
# Purpose: restart a service, or start it if it is stopped, and report whether it stays up.
# Inputs: SERVICE_NAME (of a container or unit)
# Changes: the service; no file.

# Most services that can't start crash within this time.
WATCH_SECONDS=3

# Prints the service's main process, 0 without one.
main_pid() {
  if [[ $RUNTIME == docker ]]; then inspect_container "$SERVICE" '{{.State.Pid}}'; else systemctl show -p MainPID --value "$SERVICE"; fi
}

is_oneshot() { [[ $RUNTIME == systemd && $(systemctl show -p Type --value "$SERVICE") == oneshot ]]; }

# has_crashed <its main process after the start>
has_crashed() {
  if [[ $(main_pid) != "$1" ]]; then return 0; fi
  if [[ $RUNTIME == docker ]]; then [[ $1 == 0 ]]; else ! unit_is "$SERVICE" active; fi
}

# Whether such a node may start depends on its cluster, and it has no port yet that shows what it is.
report_starting_node() {
  local port
  if [[ -n $(galera_settings) ]]; then
    port=4567
  elif [[ $SERVICE == rabbitmq-server.service || $(adopted_service 5672) == "$RUNTIME $SERVICE" ]]; then
    port=5672
  elif [[ $SERVICE == redis-server.service || $(adopted_service 6379) == "$RUNTIME $SERVICE" ]]; then
    # One that hangs still listens, and has missed as much as one that is stopped.
    fact starts 6379
    return 0
  elif [[ $SERVICE == redis-sentinel.service || $(adopted_service 26379) == "$RUNTIME $SERVICE" ]]; then
    port=26379
  else
    return 0
  fi
  if ! listens "$port"; then fact starts "$port"; fi
}

# restart_safely <,port...>
restart_safely() {
  stop_raft_node "$1"
  service_restart
}

main() {
  local listed ports action=restart
  use_named "$SERVICE_NAME"
  require_stoppable
  listed=$(list_services | awk -v name="$SERVICE" '$1 == name')
  # Such units set up the network or the firewall, or stop other services with them.
  if [[ -z $listed ]] && { is_oneshot || ! unit_is "$SERVICE" enabled; }; then
    refuse "$SERVICE is not an enabled daemon." "If it has to be, restart it on the host."
  fi
  # It has no ports, so nothing would show that it stops a node of a cluster.
  if [[ $RUNTIME == systemd ]] && is_detached "$SERVICE"; then
    refuse "$SERVICE starts a container that it doesn't supervise." \
      "Restart the container by its own name. If it no longer exists, start the unit on the host."
  fi
  ports=$(cut -d ' ' -f 7 <<<"$listed")
  if service_is_down; then action=start; else fact_if_set interrupts "$ports"; fi
  if ! applying; then report_starting_node; fi
  change service "$SERVICE" "$action"
  if ! applying; then return 0; fi
  # A service that is still broken is a result: a failure would pause the run, which keeps its locks.
  if (restart_safely "$ports") >/dev/null && { is_oneshot || ! wait_for "$WATCH_SECONDS" has_crashed "$(main_pid)"; }; then
    check started pass yes "$SERVICE has started"
  else
    check started fail no "$SERVICE did not stay up. See its log for the cause"
  fi
}

main "$@" </dev/null
