#!/usr/bin/env bash
# shellcheck disable=SC2034 # sshd.sh reads our connection
# needs: lib.sh system.sh preflight.sh services.sh sshd.sh
#
# Purpose: report the host's boot ID and uptime, so that the worker can tell whether it was rebooted, and what
#          makes a reboot harmful: new settings of sshd, or an adopted service whose volume is missing.
# Changes: nothing
# Exit codes: 0 done, 64 wrong use, 1 failed.
# Safe to repeat: yes.

# Docker is not asked where its containers have their data: it may hang, which is a reason to reboot.
report_adopted_volumes() {
  local -a paths
  if [[ ! -s $ADOPTED_SERVICES ]]; then return 0; fi
  mapfile -t paths < <(boot_volumes)
  report_volumes "${paths[@]}"
}

main() {
  local uptime
  fact boot "$(cat /proc/sys/kernel/random/boot_id)"
  read -r uptime _ </proc/uptime
  fact uptime "${uptime%.*}"
  read -r PEER _ LOCAL_ADDRESS LOCAL_PORT <<<"${SSH_CONNECTION:-}"
  if read_sshd "$SSHD_DIRECTORY" 2>/dev/null; then report_closed_port; fi
  report_changed_sshd
  report_adopted_volumes
}

main "$@" </dev/null
