#!/usr/bin/env bash
# needs: lib.sh
#
# Purpose: fail while a reboot by reboot-host.sh is pending, or the host is still starting its services.
# Inputs: REBOOT_FILE.

main() {
  local fix='Run systemctl list-jobs on the host to see what blocks it. Resume the run to keep waiting.'
  if [[ -e $REBOOT_FILE ]]; then fail "$HOST has not rebooted." "$fix"; fi
  if [[ ! $(systemctl is-system-running || true) =~ ^(running|degraded)$ ]]; then fail "$HOST is still booting." "$fix"; fi
}

main "$@" </dev/null
