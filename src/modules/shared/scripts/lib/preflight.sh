# shellcheck shell=bash
# needs: python.sh volumes.py
#
# Purpose: find what would make a deploy fail, and refuse before any change.

# require_host <private address>: we are root on Debian or Ubuntu with systemd, and the host has this address.
require_host() {
  local id
  if ((EUID != 0)); then refuse "KeyBuzz logs in as $(id -un), not as root." "Set USER_SSH to root in the inventory."; fi
  # shellcheck source=/dev/null # the host's own file
  id=$(. /etc/os-release && printf '%s' "$ID")
  case $id in
    debian | ubuntu) ;;
    *) refuse "The host runs ${id:-an unknown system}, not Debian or Ubuntu." "Reinstall it with one of them." ;;
  esac
  if [[ ! -d /run/systemd/system ]]; then refuse "systemd is not running." "Reinstall the host with systemd."; fi
  if [[ -z $(ip -o address show to "$1") ]]; then
    refuse "The host does not have the address $1." "Correct IP_PRIVEE in the inventory, or the host's network."
  fi
}

# listens <port>: succeeds if a process listens on the TCP port, unless an ordinary user has started that process.
listens() { run_python system.listens "$1"; }

# port_state <address> <port>: prints open, closed (connection refused) or silent.
port_state() { run_python system.read_port_state "$@"; }

# is_ours <configuration file> [<regular expression>]: see is_ours in system.py.
is_ours() { run_python system.is_ours "$@"; }

# read_file_state <file> <package> [<regular expression>]: prints absent, ours, untouched (as packaged) or foreign.
read_file_state() {
  local packaged
  if [[ ! -f $1 ]]; then
    printf absent
  elif is_ours "$1" "${@:3}"; then
    printf ours
  else
    # shellcheck disable=SC2016 # dpkg-query's own field
    packaged=$(dpkg-query -W -f '${Conffiles}\n' "$2" 2>/dev/null | awk -v path="$1" '$1 == path { print $2 }') || packaged=''
    if [[ $packaged == "$(md5sum "$1" | cut -d ' ' -f 1)" ]]; then printf untouched; else printf foreign; fi
  fi
}

# require_plain <name of a secret>...: the secret needs no quotes in any of the services' configuration files.
require_plain() {
  local name
  for name; do
    if [[ ! ${!name} =~ ^[A-Za-z0-9._~+/=-]+$ ]]; then
      refuse "$name contains characters other than letters, digits and ._~+/=-." \
        "Change it in the service and in the module's credentials file."
    fi
  done
}

# require_unit <unit>: it is not masked, which links it to /dev/null.
require_unit() {
  if [[ /etc/systemd/system/$1 -ef /dev/null || /run/systemd/system/$1 -ef /dev/null ]]; then
    refuse "$1 is masked: someone stopped it on purpose." "Run systemctl unmask $1, then try again."
  fi
}

# require_space <path> <MiB>: refuses unless that much, and at least 5%, is free on the path's file system.
require_space() { run_python volumes.require_space "$1" "$(($2 * 1048576))" || exit; }

# require_volumes <path>...: refuses unless the volumes of these paths are mounted.
require_volumes() { run_python volumes.require_mounted "$@" || exit; }

# require_mount <data directory>: also refuses a file system that is read-only, is in memory, or has the data of a removed service.
require_mount() { run_python volumes.require_durable "$1" || exit; }

# report_data_disks <path>...: reports whether the volumes of these paths are mounted, how full they are, and whether they take writes.
report_data_disks() { run_python volumes.report_paths "$@"; }
