#!/usr/bin/env bash
# needs: lib.sh python.sh adoption.py
#
# Purpose: show which service is behind each port, and record it, so that it is found when it is stopped.
# Inputs: ACTION (adopt or undo), PORTS (each with ? after it if a cluster may lack that service)
# Changes: /var/lib/keybuzz/services; no service.

main() {
  run_python adoption.record "$ACTION" "${PORTS[@]}"
}

main "$@" </dev/null
