#!/usr/bin/env bash
# shellcheck disable=SC2034 # sshd.sh reads our connection
# needs: lib.sh system.sh preflight.sh services.sh sshd.sh
#
# Purpose: report the host's boot ID and uptime, so that the worker can tell whether it was rebooted, and what
#          makes a reboot harmful: new settings of sshd, or an adopted service whose volume is missing.
# Arguments: none
# Secrets: none
# Changes: nothing
# Exit codes: 0 done, 64 wrong use, 1 failed.
# Safe to repeat: yes.

report_adopted_volumes() {
  local port
  local -a paths
  if [[ ! -f $ADOPTED_SERVICES ]]; then return 0; fi
  for port in $(cut -d ' ' -f 1 "$ADOPTED_SERVICES" | grep -xE '[0-9]+'); do
    find_service "$port" -
    mapfile -t paths < <(service_paths)
    report_volumes "${paths[@]}"
  done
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
