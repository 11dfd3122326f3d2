# shellcheck shell=bash
# needs: preflight.sh control.py
#
# Purpose: find the service behind a port, stop it, start it, and run its clients. service.py hides whether a service is a
#          systemd unit or a Docker container. The functions below act on the service that was found last.

# SERVICE is the service's name for people, and SERVICE_IDENTITY lets Python find the service again.
SERVICE='' SERVICE_IDENTITY=''

# use_service <identity>
use_service() {
  SERVICE_IDENTITY=$1
  # shellcheck disable=SC2034 # for the scripts that need this file
  IFS='|' read -r _ SERVICE _ <<<"$1"
}

# find_service <port> [<the module's own unit>]: finds the service that listens on the port. With a unit, it otherwise finds
# the port's adopted service, or else that unit. Without a unit, it fails if no service listens.
find_service() {
  local identity
  identity=$(run_python control.identify "$@") && use_service "$identity"
}

# ask_service <property or method> [<argument>...]: prints the result. A result of True or False becomes the exit status.
ask_service() { run_python control.call "$SERVICE_IDENTITY" "$@"; }

# tell_service <method> [<argument>...]: ends the script if the method fails or refuses.
tell_service() { ask_service "$@" || exit; }

# service_has_name <name that a person has typed>
service_has_name() { run_python control.has_name "$SERVICE_IDENTITY" "$1"; }

# require_service <port>: finds the running service of a port in order to stop it, or refuses.
require_service() { run_python control.require_service "$1" && find_service "$1" || exit; }

# require_ports <unit> <port>...: refuses unless each port is in use by that unit, or is free and not meant for another service.
require_ports() { run_python control.require_ports "$@" || exit; }

# service_run <seconds> <user> <program> [<argument>...]: runs a client where the service is installed. The user is a name,
# `UID:GID`, or empty for the default. Secrets go on stdin. Returns 124 after a timeout, and 126 or 127 if the program is missing.
service_run() { run_python control.run_client "$SERVICE_IDENTITY" "$@"; }

# service_file <path as the service sees it>: prints the path on the host. Fails if the path is not in a mount of a container.
service_file() { ask_service host_path "$1" | grep .; }

service_stop() {
  tell_service require_startable
  tell_service stop
}

# service_kill <port>: kills all processes of the service, and waits until the port is closed. Call
# `tell_service forbid_restart` first, or systemd may restart the service.
service_kill() { run_python control.kill "$SERVICE_IDENTITY" "$1" || exit; }

# start_again <port> <the module's own unit>...: see start_again in control.py. It finds the service of the first port, and
# sets STARTED to 1 if that service was stopped, or else to 0.
# shellcheck disable=SC2034 # for the scripts that need this file
start_again() {
  find_service "$1" "$2"
  if ask_service is_up; then STARTED=0; else STARTED=1; fi
  run_python control.start_again "$@" || exit
}

# ensure_mount_dependency <unit> <data directory>...: the unit doesn't start unless their volumes are mounted. It is a drop-in of
# its own, as it never calls for a restart.
ensure_mount_dependency() {
  local before=$CHANGES
  ensure_dir "/etc/systemd/system/$1.d" 0755 root:root
  ensure_file "/etc/systemd/system/$1.d/keybuzz-volumes.conf" 0644 root:root run_python volumes.list_unit_lines "${@:2}"
  if applying && ((CHANGES > before)); then systemctl daemon-reload; fi
}
