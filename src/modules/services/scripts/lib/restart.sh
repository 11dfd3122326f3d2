# shellcheck shell=bash
# needs: system.sh services.sh patroni.sh
#
# Purpose: restart a service, and tell whether it stays up.

# Most services that can't start crash within this time.
# shellcheck disable=SC2034 # for its scripts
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

# stop_raft_node <,port...>: stops the service if it is a Patroni with RAFT, which must not be back too soon.
stop_raft_node() { if [[ $1, == *,8008,* && $1, == *,7000,* ]]; then stop_patroni 8008 7000; fi; }
