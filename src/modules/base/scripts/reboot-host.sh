#!/usr/bin/env bash
# shellcheck disable=SC2034 # sshd.sh reads our connection
# needs: lib.sh system.sh preflight.sh services.sh sshd.sh
#
# Purpose: reboot this host. The plan reports what the worker must check first: new settings of sshd, and the ports whose
#          clusters have to spare the host.
# Inputs: REBOOT_FILE (in /run, so it exists until the host has rebooted).
# Changes: every service stops.
# Not safe to repeat: it reboots each time.

# Time for the worker to read this script's result.
DELAY_SECONDS=2

# An adopted service would take the empty mount point for a new installation. Docker is not asked where its containers have
# their data: it may hang, which is a reason to reboot.
require_adopted_volumes() {
  local point
  if [[ ! -s $ADOPTED_SERVICES ]]; then return 0; fi
  while read -r point; do
    # The boot mounts a volume that has been attached again.
    if [[ ! -b $(systemctl show -p What --value "$point") ]]; then require_volumes "$point"; fi
  done < <(boot_volumes)
}

report_next_sshd() {
  read -r PEER _ LOCAL_ADDRESS LOCAL_PORT <<<"${SSH_CONNECTION:-}"
  if read_sshd "$SSHD_DIRECTORY" 2>/dev/null; then report_closed_port; fi
  report_changed_sshd
}

main() {
  require_adopted_volumes
  change host "$HOST" rebooted
  if ! applying; then
    report_next_sshd
    fact interrupts "$(list_open_ports)"
    return 0
  fi
  abort_galera_start mariadb.service
  systemd-run --quiet --collect --on-active="$DELAY_SECONDS" --timer-property=AccuracySec=100ms systemctl reboot
  : >"$REBOOT_FILE"
}

main "$@" </dev/null
