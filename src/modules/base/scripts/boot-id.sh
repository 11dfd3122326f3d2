#!/usr/bin/env bash
# needs: lib.sh
#
# Purpose: report the host's boot ID and uptime, so that the worker can tell whether it was reset.

main() {
  local uptime
  fact boot "$(cat /proc/sys/kernel/random/boot_id)"
  read -r uptime _ </proc/uptime
  fact uptime "${uptime%.*}"
}

main "$@" </dev/null
