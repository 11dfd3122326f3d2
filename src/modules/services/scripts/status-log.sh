#!/usr/bin/env bash
# needs: lib.sh python.sh listing.py
#
# Purpose: print the end of a service's log. The worker redacts the secrets in it.
# Inputs: SERVICE_NAME (of a container or unit), LOG_LINES (how many)

main() {
  run_python listing.show_log "$SERVICE_NAME" "$LOG_LINES"
}

main "$@" </dev/null
