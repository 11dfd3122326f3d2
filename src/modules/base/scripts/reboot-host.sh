#!/usr/bin/env bash
# shellcheck disable=SC2034 # sshd.sh reads our connection
# needs: lib.sh system.sh preflight.sh adoption.py sshd.sh
#
# Purpose: reboot this host. The plan reports what the worker must check first: new settings of sshd, and the ports whose
#          clusters have to spare the host.
# Inputs: REBOOT_FILE (in /run, so it exists until the host has rebooted).
# Changes: every service stops.
# Not safe to repeat: it reboots each time.

# Time for the worker to read this script's result.
DELAY_SECONDS=2

report_next_sshd() {
  read -r PEER _ LOCAL_ADDRESS LOCAL_PORT <<<"${SSH_CONNECTION:-}"
  if read_sshd "$SSHD_DIRECTORY" 2>/dev/null; then report_closed_port; fi
  report_changed_sshd
}

main() {
  run_python adoption.require_volumes_after_boot
  change host "$HOST" rebooted
  if ! applying; then
    report_next_sshd
    fact interrupts "$(run_python system.list_open_ports)"
    return 0
  fi
  abort_galera_start mariadb.service
  systemd-run --quiet --collect --on-active="$DELAY_SECONDS" --timer-property=AccuracySec=100ms systemctl reboot
  : >"$REBOOT_FILE"
}

main "$@" </dev/null
