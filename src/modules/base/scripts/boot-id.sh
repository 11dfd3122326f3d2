#!/usr/bin/env bash
# needs: lib.sh sshd.sh
#
# Purpose: report the host's boot ID and uptime, so that the worker can tell whether it was rebooted, and settings of
#          sshd that a reboot would put into effect.
# Arguments: none
# Secrets: none
# Changes: nothing
# Exit codes: 0 done, 64 wrong use, 1 failed.
# Safe to repeat: yes.

main() {
  local uptime
  fact boot "$(cat /proc/sys/kernel/random/boot_id)"
  read -r uptime _ </proc/uptime
  fact uptime "${uptime%.*}"
  report_changed_sshd
}

main "$@" </dev/null
